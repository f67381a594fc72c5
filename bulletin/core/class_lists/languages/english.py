"""English words, including those in the exports of Canvas, OneRoster, Microsoft SDS, Blackboard and Moodle."""

from typing import Final

from bulletin.core.class_lists.languages.vocabulary import (
    Headings,
    Hints,
    Renaming,
    Roles,
    Statuses,
    Vocabulary,
)

_CLASS: Final = (
    "course|class|section|subject|groups?|cohort|program(me)?|school|campus|department|institution"
)
_STUDENT: Final = "(student|pupil|learner)"
_GUARDIAN: Final = "((step|grand|foster)?(parent|mother|father)|mum|mom|dad|(legal)?guardian|carer|caregiver)"
_OF_CANVAS: Final = (
    "canvas.*id|rootaccount|(user)?integrationid|(associated|temporaryenrollmentsource)userid|notify"
    "|limitsectionprivileges|createdbysis|baseroletype"
)
_OF_ONEROSTER: Final = "(school|org|course|term)(sourced|sis)ids?|datelastmodified|primary|metadata.*|ext.+id"
_OF_BLACKBOARD: Final = (
    "(new)?datasourcekey|(roster|receiveemail)ind|includedinroster|(link(name|url|desc)|enrollmentdate)\\d*"
    "|lastaccess(date)?|childcourseid"
)
_OF_MOODLE: Final = (
    r"(group|cohort|sysrole|categoryrole|category|phone|enrolperiod|enroltimestart)\d+|(start|end)time"
    "|(old)?password|oldusername|auth|lang|timezone|url|description|interests|theme|htmleditor|autosubscribe"
    "|mail(format|display|digest)|emailstop|profilefield.*|(first|last)namephonetic|alternatename"
    "|lastdownloadedfromthiscourse|lastaccesstocourse|coursetotal.*"
)

ENGLISH: Final = Vocabulary(
    Headings(
        name=(
            f"(full|first|given|display|member|{_STUDENT}s?)?(name|forename|nickname|participant|{_STUDENT})s?"
            f"(lastname|surname|of{_STUDENT})?"
        ),
        middle_name="middlename.*",
        surname="(surname|(last|family)name).*",
        user="user|username",
        login="(user(name)?|login)s?",
        email=f"(member|{_STUDENT}|primary)?email(address)?",
        student_number=f"({_STUDENT}|employee)(id|number)|(user|id)number",
        space="space",
        role="role",
        end="(end|leaving|exit|withdrawal)date|date(left|ofleaving)",
        status=f"(row|user|{_STUDENT}|enroll?ment)?status|(workflow|enroll?ment)state",
        is_active="available(ind)?|availability|enabled(user)?|active",
        is_suspended=r"suspended|enrolstatus\d*",
        operation="operation",
        free_text=".*(name|title)|latestspace|class|subject|group",
        remarks="(note|comment|remark)s?",
        descriptive=(
            "#|n|no|number|identifier|(sis|integration)(user|login)?id|(sortable|preferred|legal)name"
            "|dateofbirth|birth(date|day)|sex|gender|address|city|country|(phone|mobile)(number)?|latestspace"
            f"|({_CLASS})(name|title|code|id)?"
        ),
        incidental=(
            "(start|begin)date|(grade|year)(level|group)?|term|semester|form|homeroom|age|score"
            f"|(manager|group)s?(name|email|phone)|({_GUARDIAN}s?(or)?)+(name|email|phone)?"
            f"|{_OF_CANVAS}|{_OF_ONEROSTER}|{_OF_BLACKBOARD}|{_OF_MOODLE}"
        ),
    ),
    Hints(
        status="status",
        class_status="class|course|enrol",
        school_status="user",
        classes="subject|^(class|course|section)(name|title|code)?$",
    ),
    Statuses(
        active="active|enabled|enrolled|registered|current|add|regular|attending|onroll|transferredin|new|returning",
        pending="pending|invited|waitlisted|(on)?wait(ing)?list|applied|on(medical|sick)?leave",
        left_class=(
            "del|deletedlastcompleted|inactive|completed|concluded|disabled|suspended|dropped|unenrolled|expelled"
            "|(left(the)?|changed)(class|course|group)"
        ),
        left_class_or_school=(
            "withdrawn|withdrew|(has)?left|leaver|transferred(out)?|moved(away)?|droppedout|cancell?ed|offroll"
            f"|(former|ex){_STUDENT}"
        ),
        usually_left_school="deleted|tobedeleted|removed",
        left_school="graduated|alumn(i|us)|deceased|left(the)?school",
        everyday="add|current|regular|enabled|disabled|completed|pending|invited|new|returning|applied|left|moved|cancell?ed",
        yes="y|yes|true",
        no="n|no|false",
    ),
    Roles(
        owner="owner|(editing)?teacher|instructor|lecturer|faculty",
        moderator="moderator|(teaching|teacher)?assistant|ta|noneditingteacher|grader|aide",
        member=f"member|{_STUDENT}",
        outsider=(
            f"({_GUARDIAN}(or)?)+([12]|of.+)?|relative|aunt|uncle|sibling|brother|sister|family"
            "|observer|guest|none|coursebuilder|proctor"
        ),
        job_title="designer|administrator|manager|staff",
        of_any_group="owner|moderator|assistant|member|guest|observer|none",
    ),
    Renaming(
        new="new|to|board",
        other="old|from|original|whatsapp|slack|in|on|the|name|user|username|login|account|author|contact|phone",
    ),
)
