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
_STUDENT: Final = "(alun[oa]|estudante|discente)"
_OF_STUDENT: Final = f"(d[aeo]a?({_STUDENT}|membro))?a?"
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
        status=(
            f"(situacao|status)([dn][aeo]a?)?(matricula|{_STUDENT}a?)?"
            "([dn][aeo])?(turma|disciplina|componente|diario|periodo|curso)?"
        ),
        is_active="ativo",
        operation="operacao",
        free_text="(nome|titulo).*|ultimoespaco|curso|disciplina|componente(curricular)?|turma|grupo",
        remarks="obs|observac(ao|oes)|comentarios?|motivo",
        descriptive=(
            "numero|codigo|cpf|rg|nome(social|civil|deexibicao)|(nomed[ao])?(mae|pai|responsave(l|is))"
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
        ),
        pending=(
            "emespera|pendente(decadastro)?|intercambio|emhomologacao"
            f"|(afastad|(nao)?cadastrad|naoconcluid|defendid){_GENDER}"
        ),
        left_class=(
            f"cumpriu|(inativ|suspens|dispensad|indeferid){_GENDER}|trancad{_GENDER}(voluntariamente)?"
            f"|trancamento|transferid{_GENDER}intern(o|a|amente)|cancelamentoporduplicidade"
            "|aproveitamento(de)?estudos?|certificacao(de)?conhecimentos?|tranc|canc|disp|cump|incorp"
        ),
        left_class_or_school=(
            f"desistente|desistencia|abandono|cancelamento|(cancelad|transferid|excluid){_GENDER}"
        ),
        usually_left_school=f"evasao|(removid|concluid|evadid){_GENDER}",
        left_school=(
            f"(formad|desligad|jubilad|egress|falecid){_GENDER}|transferid{_GENDER}extern(o|a|amente)"
            f"|cancelamento(compulsorio|pordesligamento)|cancelad{_GENDER}(compulsoria|voluntaria)mente"
        ),
        everyday=f"pendente|intercambio|cumpriu|((nao)?(concluid|cadastrad)|dispensad|indeferid){_GENDER}",
        yes="s|sim|verdadeiro",
        no="n|nao|falso",
    ),
    Roles(
        owner="don[oa]|professora?|docente(externo)?",
        moderator="moderadora?|monitora?|docenciaassistida",
        member="membro|alun(o|a|oa)|estudante|discente",
        outsider="responsavel|observadora?|visitante",
        of_any_group="don[oa]|moderadora?|membro|visitante|observadora?",
    ),
    Renaming(
        new="novo|para|depois|mural",
        other="antigo|de|antes|no|do|nome|usuario|conta|autor|contato|telefone",
    ),
)
