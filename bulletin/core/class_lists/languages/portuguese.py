"""Portuguese words.

The statuses cover SIGAA's of students and of enrolments (also abbreviated, as in TRANC), and SUAP's of the
course and of the class ("diário"). A "curso" is a whole degree.
"""

from typing import Final

from bulletin.core.class_lists.languages.vocabulary import (
    Headings,
    Hints,
    Renaming,
    Roles,
    Statuses,
    Vocabulary,
)

_GENDER: Final = "(o|a|oa)"
_STUDENT: Final = "(alun[oa]|estudante|discente|educand[oa])"
_OF_STUDENT: Final = f"(d[aeo]a?({_STUDENT}|membro))?a?"
_GUARDIAN: Final = "((mae|pai)s?|responsave(l|is)(legal|legais)?|encarregad[oa]s?deeducacao)"
_CLASS: Final = "curso|turmas?|disciplina|componente(curricular)?|grupos?|serie|turno|escola|polo|departamento|instituicao"

PORTUGUESE: Final = Vocabulary(
    Headings(
        name=f"(primeiro)?(nome|{_STUDENT})s?(completo|proprio)?(sobrenome|apelido)?{_OF_STUDENT}",
        middle_name="nomed[eo]meio.*",
        surname="(sobrenome|apelido|ultimonome|nomed[eo]familia).*",
        user="usuario",
        login="((nome|identificacao)d[eo])?(usuario|utilizador)s?a?",
        email=f"(enderecode)?email{_OF_STUDENT}",
        student_number=(
            f"numerodeidentificacao(id)?|matricula{_OF_STUDENT}|ra"
            f"|(id|codigo|numero)d[aeo]({_STUDENT}|matricula|usuario)"
        ),
        space="espaco",
        role="papel",
        end="datad[aeo](saida|transferencia|desligamento|cancelamento|termino|fim)",
        status=(
            f"(situacao|status)([dn][aeo]a?)?(matricula|{_STUDENT}a?)?"
            "([dn][aeo])?(turma|disciplina|componente|diario|periodo|curso)?"
        ),
        is_active="ativo",
        operation="operacao",
        free_text="(nome|titulo).*|ultimoespaco|curso|disciplina|componente(curricular)?|turma|grupo",
        remarks="obs|observac(ao|oes)|comentarios?|motivo",
        descriptive=(
            f"numero|codigo|cpf|rg|nome(social|civil|deexibicao)|(nomed[ao])?({_GUARDIAN}(ou)?)+"
            "|(datade)?nascimento|sexo|genero|endereco|bairro|cidade|uf|cep|telefone|celular"
            f"|email(academico|institucional|pessoal)|ultimoespaco|((nome|codigo)(d[ao])?)?({_CLASS})"
        ),
        incidental=(
            r"(ano|periodo|semestre)+(letivo|atual|(de)?(ingresso|referencia))?|(nota|media|unidade)(final|\d*)"
            "|(totalde)?faltas|frequencia|modalidade|nivel(deensino)?|matriz(curricular)?|curriculo|sigla"
            "|(forma|tipo|data)d[ae](ingresso|matricula)|tipodereserva|descricaodocurso|cargahoraria|ch"
            "|horario|local|sala|diretoria|municipio|idade|ira|(email|telefone)d[ao](mae|pai|responsavel)"
        ),
    ),
    Hints(
        status="situac|^sit$",
        class_status="turma|disciplina|componente|diario|periodo",
        school_status="curso",
        classes="turma|disciplina|componente|materia$",
    ),
    Statuses(
        prefix="matricula",
        grade=(
            f"(aprovad|reprovad){_GENDER}((por|com|cdep|pelo|reprovado).*)?|rep(por)?(falta|media|nota).*"
            "|(em)?(provafinal|recuperacao)|aprn?|rep[mn]?f?|rec"
        ),
        active=(
            f"cursando|emcurso|regular|dependencia|matr|(ativ|matriculad|inscrit|formand|graduand|vinculad){_GENDER}"
            "|ativo(formando|graduando|dependencia)|vinculoinstitucional|(estagiario)?concludente"
            "|aguardando(colacaodegrau|enade|seminario)"
            f"|frequente|frequentando|repetente|(novat|veteran|rematriculad){_GENDER}"
        ),
        pending=(
            "emespera|listadeespera|pendente(decadastro)?|intercambio|emhomologacao|(em|de)licenca"
            f"|(afastad|(nao)?cadastrad|naoconcluid|defendid|prematriculad){_GENDER}"
        ),
        left_class=(
            f"cumpriu|(inativ|suspens|dispensad|indeferid){_GENDER}|trancad{_GENDER}(voluntariamente)?"
            f"|trancamento|transferid{_GENDER}intern(o|a|amente)|cancelamentoporduplicidade"
            "|aproveitamento(de)?estudos?|certificacao(de)?conhecimentos?|tranc|canc|disp|cump|incorp"
            f"|(remanejad|expuls){_GENDER}|mudoudeturma"
        ),
        left_class_or_school=(
            f"desistente|desistencia|abandono|cancelamento|(cancelad|transferid|excluid){_GENDER}"
            f"|saiu|desistiu|abandonou|transferencia|mudoudeescola|saiudaescola|ex{_STUDENT}"
        ),
        usually_left_school=f"evasao|(removid|concluid|evadid){_GENDER}",
        left_school=(
            f"(formad|desligad|jubilad|egress|falecid){_GENDER}|transferid{_GENDER}extern(o|a|amente)"
            f"|cancelamento(compulsorio|pordesligamento)|cancelad{_GENDER}(compulsoria|voluntaria)mente"
        ),
        everyday=(
            "pendente|intercambio|cumpriu|frequente|repetente|saiu|transferencia"
            f"|((nao)?(concluid|cadastrad)|dispensad|indeferid|novat|veteran){_GENDER}"
        ),
        yes="s|sim|verdadeiro",
        no="n|nao|falso",
    ),
    Roles(
        owner="don[oa]|professor(a|es|as)?|docente(externo)?",
        moderator="moderadora?|monitora?|docenciaassistida",
        member=f"membro|alunoa|{_STUDENT}",
        outsider=(
            f"({_GUARDIAN}(ou)?)+[12]?|(mae|pai)d[aeo].+|avo|ti[oa]|irmao?|madrasta|padrasto|familiar"
            "|observadora?|visitante|ouvinte"
        ),
        of_any_group="don[oa]|moderadora?|membro|visitante|observadora?",
    ),
    Renaming(
        new="novo|para|depois|mural",
        other="antigo|de|antes|no|do|nome|usuario|conta|autor|contato|telefone",
    ),
)
