"""The numbers of the commands in the log, stated independently of the board's declarations."""

from enum import IntEnum


class CommandKind(IntEnum):
    """The value of ``Command.kind``."""

    LOGIN = 1
    CREATE_CHANNEL = 2
    PUBLISH = 3
    SEND = 4
    EDIT = 5
    SET = 6
    UPLOAD = 7
    REACT = 8
    CANCEL_UPLOAD = 9
    WEBHOOK = 10
    LINK = 11
    PIN = 12
    FOLLOW = 16
    RESOLVE = 17
    MARK_THREAD = 18
    VOTE = 19
    OPEN_GROUP = 20
    DELETE_RECENT = 21
    CREATE_SPACE = 27
    ADD_SPACE_CHANNEL = 28
    SET_ROLES = 29
    JOIN_LINK = 30
    JOIN_SPACE = 31
    REPORT = 40
    CLOSE_REPORT = 41
    SSO_LOGIN = 60
    TERMINAL_TOKEN = 61
    SET_PROVIDER = 62
    RELEASE_IDENTITY = 63
    ASK_ANONYMOUSLY = 64
    REVEAL_ASKER = 65
    ACCEPT = 66
    TRASH = 80
    RESTORE = 81
    DELETE_TRASHED = 82
    DELETE_BATCH = 84
    KEEP_WAITING = 97
    SCHEDULE = 110
    RESCHEDULE = 111
    UNSCHEDULE = 112
    SEND_SCHEDULED = 113
    DELIVER = 114
    REPORT_UNSENT = 115
    CLOSE_POLL = 118
