"""Spanish words, from Spain and Latin America.

The headings cover Séneca and Racima (Spain), SIGE (Chile), and Mexican registers. The statuses also cover
SIMAT (Colombia). A "curso" is a class or a year, and a "tutor" may be a teacher, but is as often a guardian.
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

_GENDER: Final = "(o|a|oa|ao)"
_OF: Final = "(de|del|dela|enel|enla)?"
_STUDENT: Final = f"(alumn{_GENDER}s?|alumnado|estudiantes?)"
_OF_STUDENT: Final = f"({_OF}{_STUDENT})?"
_NUMBER: Final = "(n|no|nro|num|numero)"
_GUARDIAN: Final = (
    f"((madre|padre|mama|papa|tutora?|apoderad{_GENDER}|acudiente|representante|responsable|encargad{_GENDER}"
    "|progenitora?)(s|es)?(legal|legales|defamilia|titular|suplente)?(o|y)?)+"
)
_CLASS: Final = (
    "(curso|clase|grupo|grado|unidad|seccion|aula|nivel|etapa|ciclo|paralelo|division|comision|asignatura|materia"
    "|carrera|programa|jornada|turno|sede|centro|colegio|escuela|plantel|institucion|facultad|departamento)"
)
_PLACE: Final = "(direccion|domicilio|localidad|ciudad|municipio|provincia|comuna|colonia|barrio|distrito|region|pais|lugar)"
_LEAVE: Final = f"(dad{_GENDER})?(de)?baja"

SPANISH: Final = Vocabulary(
    Headings(
        name=f"(primer)?nombres?(1|completos?|depila|y?apellidos?)?{_OF_STUDENT}|{_STUDENT}|participantes?",
        surname_first=f"{_STUDENT}?apellidos?y?nombres?(completos?)?{_OF_STUDENT}",
        middle_name=f"(segundonombre|nombre2|otrosnombres){_OF_STUDENT}",
        surname=f"((primer|1er|1o?)?apellidos?(1o?)?|(apellido|ape?|a)?paterno){_OF_STUDENT}",
        second_surname=f"((segundo|2do|2o?)apellido|apellido2o?|(apellido|ape?|a)?materno){_OF_STUDENT}",
        user="usuario",
        login=f"(nombre(de)?)?usuari{_GENDER}{_OF_STUDENT}",
        email=f"(direccionde)?correoe?(electronico)?(institucional|personal)?{_OF_STUDENT}|email{_OF_STUDENT}",
        student_number=(
            f"({_NUMBER}(de)?)?(matricula|legajo|nia|nre|idescolar|carnet?){_OF_STUDENT}"
            f"|{_NUMBER}(de)?(control|cuenta|id)|(id|codigo|{_NUMBER}){_OF}{_STUDENT}"
        ),
        space="espacio",
        role="rol|roles|tipo(de)?usuario",
        end="(fecha|fec|f)(de)?(baja|retiro|egreso|salida|traslado|fin|finalizacion)",
        status=(
            f"(estado|estatus|situacion|condicion){_OF}(matricula|inscripcion|academic[oa]|escolar|actual"
            f"|{_STUDENT}|curso|asignatura|materia|grupo|centro|colegio|escuela|carrera)|estatus|situacion"
        ),
        status_or_other="estado|condicion",
        is_active="activ(o|a|oa)|vigente",
        is_suspended=f"baja|retirad{_GENDER}",
        free_text="nombre.*|ultimoespacio|asignatura|materia|calificacion.*",
        remarks="(observacion|comentario|motivo|causa).*|estado",
        descriptive=(
            f"{_NUMBER}(de)?(lista|orden)?|({_NUMBER}(de|del)?)?(expediente|documento|identificacion|cedula)(del?centro)?"
            "|(dni|nie|nif|pasaporte)+|ru[tn]|dv|digitover(ificador)?|curp|cui[lt]?|ci|doc|tipo(de)?doc(umento)?"
            f"|(fecha|fec|f|ano)(de)?nac(imiento)?|sexo|genero|nacionalidad|codigopostal|cp|ultimoespacio"
            f"|(codigo)?({_PLACE}(de)?(residencia|nacimiento)?|estadode(residencia|nacimiento))"
            f"|(telefono|tel|tfno|tlfno|movil|celular)+(fijo|personal|(de)?(contacto|urgencias?))?{_OF_STUDENT}"
            f"|((nombre|codigo|cod|desc|letra){_OF})?{_CLASS}+|.*(primer|segundo)tutor"
            f"|((nombres?(completo|yapellidos)?|apellidos?|correo(electronico)?|email|telefono|dni){_OF})?{_GUARDIAN}[12]?"
        ),
        incidental=(
            f"(ano|anio|periodo|semestre|cuatrimestre|ciclo|curso)(escolar|lectivo|academico|{_OF}matricula)?|edad"
            "|(fecha|fec|f)(de)?(alta|ingreso|inicio|matricula|inscripcion|incorporacion(curso)?)|fechaini"
            "|(calificacion|promedio)(final)?|asistenci?a|faltas|creditos|repite|repetidora?|beca|comedor|transporte"
            f"|optativas?|estrato|rbd|codigoetnia|codtipoensenanza|ensenanza|{_NUMBER}dematriculasenestecurso"
            f"|ultimoacceso(alcurso)?|ultimadescargadeestecurso"
        ),
    ),
    Hints(
        status="estado|estatus|situac",
        class_status="asignatura|materia|grupo|(estado|estatus|situacion|condicion).*curso",
        school_status="centro|colegio|escuela|carrera",
        classes="asignatura|materia$|^clase$",
    ),
    Statuses(
        prefix=f"(matricula|inscripcion|alumn{_GENDER})",
        grade=f"(aprobad|reprobad|desaprobad|promovid){_GENDER}|(no)?promociona",
        active=(
            f"(de)?alta|(activ|matriculad|inscrit|inscript|reinscrit|confirmad|nuev|definitiv){_GENDER}|vigente"
            "|cursando|encurso|regular|irregular|nuevoingreso|reingreso|ingresante|reentrante|repite|repitente"
            "|repetidora?"
        ),
        pending=(
            f"pendiente(de(pago|matricula|documentacion))?|(en)?(lista(de)?)?espera|en(tramite|proceso)|libre"
            f"|(pre(inscrit|inscript|matriculad)|admitid|asignad|promocionad|no(matriculad|inscrit)){_GENDER}"
            "|preinscripcion|prematricula|sincontinuidad|(en|con)?licencia|bajamedica|bajaporenfermedad"
        ),
        left_class=(
            f"(inactiv|noactiv|suspendid|congelad|postergad|finalizad|convalidad|expulsad){_GENDER}"
            f"|{_LEAVE}temporal|retirotemporal|cambiode(grupo|curso|clase)"
        ),
        left_class_or_school=(
            f"{_LEAVE}(voluntaria|deoficio|(por)?(traslado|abandono|impago|cambiodecentro))?|retiro|anulacion|renuncia"
            f"|(retirad|anulad|trasladad|eliminad){_GENDER}|traslado(decentro|aotrocentro)?|cambiodecentro"
            "|desertora?|desercion"
        ),
        left_school=f"(egresad|graduad|titulad|fallecid){_GENDER}|{_LEAVE}definitiva|retirodefinitivo",
        everyday=(
            f"alta|irregular|pendiente|libre|en(tramite|proceso)|repite|repetidora?"
            f"|(nuev|definitiv|confirmad|asignad|finalizad|convalidad){_GENDER}"
        ),
        yes="si|verdadero",
        no="no|falso",
    ),
    Roles(
        owner=f"propietari{_GENDER}|profesor(a|es|as|ado)?(tutora?|jefe|titular)?|docentes|maestr{_GENDER}",
        moderator="ayudante|profesora?(ayudante|sinpermisodeedicion)",
        member=f"miembro|{_STUDENT}|delegad{_GENDER}",
        outsider=(
            f"{_GUARDIAN}([12]|de.+)?|(abuel|ti|herman|invitad|exalumn|antigu[oa]alumn){_GENDER}|familia(r|s|res)?"
            "|madrastra|padrastro|oyente"
        ),
        job_title=(
            f"(administrador|gestor|director|coordinador|orientador)a?|(administrativ|secretari){_GENDER}|personal"
        ),
        of_any_group=f"propietari{_GENDER}|miembro|ayudante|invitad{_GENDER}|responsable|representante|encargad{_GENDER}|delegad{_GENDER}",
    ),
    Renaming(
        new="nuevo|nueva|despues|tablero|destino",
        other="antiguo|anterior|viejo|actual|antes|origen|de|del|en|el|nombre|usuario|cuenta|autor|contacto|telefono",
    ),
)
