"""Removes greetings and thanks, in Portuguese and English, because they say nothing of a question's topic."""

import re
from typing import Final

from bulletin.core.board.reading.search import split_words

_ADDRESSEE: Final = "prof[ae]?|professora?|sora?|pessoal|gente|galera|a todos|teacher|everyone|guys|folks"
_COURTESY: Final = (
    "oi+e?|ola+|opa|ea[ei]|prezad[oa]s?|bom dia+|boa tarde+|boa noite+|blz"
    "|(?:tudo|td) (?:bem|bom|certo)(?: com (?:voce|vc)s?)?|espero que estejam? bem"
    "|com licenca|desculp[ae](?: incomodar| o incomodo)?|por favor|pfvr?|por gentileza"
    "|(?:muito |mto? )?(?:o?brigad[oa]+|obgd?|grat[oa])|agradeco|pela atencao|desde ja"
    "|valeu|vlw|abracos?|atenciosamente|att"
    "|(?:alguem|algm) (?:sabe|pode(?:ria)? (?:me )?ajudar)|(?:gostaria de|queria) saber|(?:tenho )?uma duvida"
    "|hi|hello|hey|dear|good (?:morning|afternoon|evening)|sorry(?: to bother you)?|please"
    "|(?:thanks|thank you)(?: in advance| a lot)?|(?:best |kind )?regards|(?:does )?anyone know"
)
# Anywhere else, an addressee may be the topic: "e-mail do professor".
_GREETING: Final = re.compile(f"(?:^ (?:{_ADDRESSEE})| (?:{_COURTESY})(?: (?:{_ADDRESSEE}))?)(?= |$)")


def topic_words(text: str) -> list[str]:
    """Return a text's normalised words without greetings."""
    return _GREETING.sub("", f" {' '.join(split_words(text))}").split()
