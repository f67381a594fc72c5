"""The phrases that WhatsApp writes into a chat without marking them as its own.

In a language that is missing here, they are imported as text.
"""

import re
from typing import Final

EXPORTER_NAMES: Final = frozenset({"You", "Você", "Tú", "Tu"})
"""What some versions call the person who exported the chat."""

DELETED: Final = re.compile(
    r"(?:This\smessage\swas\sdeleted|You\sdeleted\sthis\smessage(?:\sas\sadmin)?"
    r"|Mensagem\s(?:apagada|eliminada)|Es[st]a\smensagem\sfoi\s(?:apagada|eliminada)"
    r"|(?:Você\sapagou|Apagou|Eliminou)\ses[st]a\smensagem"
    r"|Se\seliminó\seste\smensaje|Este\smensaje\sfue\seliminado|Eliminaste\seste\smensaje|Mensaje\seliminado"
    r"|Diese\sNachricht\swurde\sgelöscht|Du\shast\sdiese\sNachricht\sgelöscht"
    r"|Ce\smessage\sa\sété\ssupprimé|Vous\savez\ssupprimé\sce\smessage"
    r"|Questo\smessaggio\sè\sstato\seliminato|Hai\seliminato\squesto\smessaggio)"
    r"(?:\s(?:by|by\san|por|por\sum|pel[oa]|por\s(?:el|un))\sadmin.{0,100})?\.?"
)

STATUS: Final = re.compile(
    r"(?:Missed\s(?:group\s)?(?:voice|video)\scall|(?:Chamada"
    r"|Ligação)\sde\s(?:voz|vídeo)\s(?:em\sgrupo\s)?perdida"
    r"|(?:Llamada|Llamada\sde\svoz|Videollamada)\sperdida"
    r"|Waiting\sfor\sthis\smessage|Aguardando\s(?:esta\s)?mensagem|Esperando\s(?:este|el)\smensaje)\.?"
)
"""Matches the notices that have an author, like a message."""

_EVENT_VERB: Final = (
    r"\b(?:added|removed|changed|created|joined|left|linked|Welcome\sto"
    r"|adicionou|adicionad[oa]|removeu|removid[oa]|mudou|alterou|criou|entrou|saiu|Boas-vindas"
    r"|añadió|añadid[oa]|añadiste|agregó|eliminó|quitó|cambió|cambiaste|creó"
    r"|creaste|unió|uniste|bienvenida)\b"
)

NOTICE_WORD: Final = re.compile(rf"{_EVENT_VERB}|encrypted|criptografia|cifrad[oa]s|\badmin")

GROUP_EVENT: Final = re.compile(
    rf"(?=.*{_EVENT_VERB})"
    r".*\b(?:group|community|subject|description|grupo|comunidade?|assunto|asunto|descrição|descripción"
    r"|settings|configurações|definições|ajustes|configuración)\b"
)
"""Matches a notice up to a colon. It takes a verb and a noun: a contact's name may have either."""

_FROM_THE_GROUP: Final = (
    r"(?:\s(?:(?:from\s)?(?:the|this)|d[oa]|del|de\sla)\s(?:group|grupo|community|comunidade?))?"
)

DEPARTURE: Final = re.compile(
    r"(.+)\s(?:left|(?:was|were)\sremoved|saiu|saíram|(?:foi|foram)\sremovid[oa]s?(?:\(a\))?|salió|salieron)"
    rf"{_FROM_THE_GROUP}"
    r"|.*\b(?:removed|[Rr]emoveu|eliminó\sa|[Ee]liminaste\sa|quitó\sa|ha\srimosso|a\sretiré)\s(.+?)"
    rf"{_FROM_THE_GROUP}"
    rf"|(Saliste|Saiu){_FROM_THE_GROUP}|.+\s(te|o)\s(?:eliminó|removeu){_FROM_THE_GROUP}"
    r"|(\+.+)\s(?:changed\sto|mudou\spara|cambió\sa)\s\+.+"
    r"|(.+)\s(?:hat\sdie\sGruppe\sverlassen|a\squitté\sle\sgroupe|est\sparti(?:\(e\)|e)?|ha\sabbandonato)"
    r"|.+\sha(?:s)?t\s(.+)\sentfernt"
)
"""Matches a notice that people have left, were removed, or gave up a number. Its last group has their names."""

_UNQUOTED: Final = '[^"“„«]'
"""Matches anything but a quotation mark. A group's new name is quoted, and could imitate a notice."""

ARRIVAL: Final = re.compile(
    rf"({_UNQUOTED}+?)\s(?:joined|was\sadded|entrou|foi\sadicionad[oa]|se\sunió)\b.*"
    rf"|{_UNQUOTED}*\b(?:added|adicionou|añadió\sa|[Aa]ñadiste\sa|agregó\sa)\s(.+)"
    r"|.+\s(te)\s(?:añadió|agregó)|(Te)\suniste\b.*"
)
"""Like `DEPARTURE`, for people who have joined or were added."""

EXPORTER_PRONOUNS: Final = frozenset({"you", "você", "tú", "tu", "te", "o", "saliste", "saiu"})
"""The words by which these notices refer to the person who exported the chat, in lowercase."""

FORWARDED: Final = re.compile(
    r"\[(?:Forwarded|Encaminhad[ao]|Reenviado)(?:\smany\stimes|\scom\sfrequência|\smuchas\sveces)?\]"
)

ATTACHED: Final = re.compile(
    r"file\sattached|(?:arquivo|ficheiro)\sanexado|archivo\sadjunto|fichier\sjoint|datei\sangehängt|file\sallegato"
    r"|bestand\sbijgevoegd",
    re.IGNORECASE,
)
"""Matches Android's words after the name of a file. They matter only if the export lacks the file."""
OMITTED: Final = re.compile(
    r"<(?=[^<>]{3,40}>)(?:"
    r"(?=.*\b(?:(?:multi)?m[eéií]d[iy][ae]|archivo|ficheiro|fichier|v[ií]deo|[aá]udio|image|voice"
    r"|sticker|figurinha|gif\b|document|contac?t|location|photo|foto|poll\b))"
    r"(?=.*\b(?:omi[st]|omess|ocult|revelad|ausgeschlossen|weggela|edilmedi|disertakan|pominięto|vynech|utel|udelad))"
    r"|(?=.*(?:без\sмед[иі]а|медіа.*пропущ|媒[体體]|メディア|미디어|وسائط|मीडिया|מדיה))"
    r"|(?=(?:album|unknown)\smessage>)"
    r")[^<>]+>",
    re.IGNORECASE,
)
"""Matches a file's placeholder: a word for media, and one for omitted: either alone is ordinary text."""
EDITED: Final = re.compile(
    r"\s(?:\u200e<[^<>:]{5,60}>|<(?=[^<>]*\s(?:was\sedited|editad|editó|bearbeitet|modifi|bewerkt))[^<>:]{5,60}>)$"
)
