"""The schema of a language's vocabulary for class lists."""

from typing import NamedTuple


class Headings(NamedTuple):
    """The headings of each kind of column.

    :param name: a whole name, or a first name.
    :param surname_first: a whole name that begins with the surname, perhaps without a comma.
    :param user: the plain word for a user name, which takes precedence over those in ``login``.
    :param status_or_other: a status, unless the table has another and no cell here is a known one.
    :param free_text: never guessed to be a status.
    :param remarks: holds no name, but may say who has left.
    :param descriptive: only describes a person, and so is allowed even in a list of people to erase.
    :param incidental: says nothing about who belongs to a class, but might select people to erase.
    """

    name: str = ""
    surname_first: str = ""
    middle_name: str = ""
    surname: str = ""
    second_surname: str = ""
    user: str = ""
    login: str = ""
    email: str = ""
    student_number: str = ""
    space: str = ""
    role: str = ""
    end: str = ""
    status: str = ""
    status_or_other: str = ""
    is_active: str = ""
    is_suspended: str = ""
    operation: str = ""
    free_text: str = ""
    remarks: str = ""
    descriptive: str = ""
    incidental: str = ""


class Hints(NamedTuple):
    """Patterns that are searched for within a heading.

    :param status: the column may be a status.
    :param class_status: this status concerns one class.
    :param school_status: this status concerns the whole school, or a degree.
    :param classes: the column names classes, so that a plain status beside it may concern only one.
    """

    status: str = ""
    class_status: str = ""
    school_status: str = ""
    classes: str = ""


class Statuses(NamedTuple):
    """The words that say whether somebody is still enrolled.

    :param prefix: may precede any of them, as "enrolment" would.
    :param grade: a result, which leaves a person enrolled.
    :param left_class: has left one class, or has left for a while.
    :param left_class_or_school: means the school only under a heading that says so.
    :param usually_left_school: means the school unless the table is about classes.
    :param everyday: those of the others that also describe homework, fees or kinds of courses.
    """

    prefix: str = ""
    grade: str = ""
    active: str = ""
    pending: str = ""
    left_class: str = ""
    left_class_or_school: str = ""
    usually_left_school: str = ""
    left_school: str = ""
    everyday: str = ""
    yes: str = ""
    no: str = ""


class Roles(NamedTuple):
    """The words for roles.

    :param outsider: somebody who is not in the class.
    :param job_title: an outsider in a school, but a member in a team.
    :param of_any_group: those of the others that teams have too. Any other shows that a table is a school's.
    """

    owner: str = ""
    moderator: str = ""
    member: str = ""
    outsider: str = ""
    job_title: str = ""
    of_any_group: str = ""


class Renaming(NamedTuple):
    """The single words of the headings in an import's file of names. ``new`` marks the new names' column."""

    new: str = ""
    other: str = ""


class Vocabulary(NamedTuple):
    """One language's words. Each is a regular expression for a cell's `keyword`, and may be left empty."""

    headings: Headings
    hints: Hints
    statuses: Statuses
    roles: Roles
    renaming: Renaming
