"""What must hold between the settings, the streams and the posts, in whatever order requests arrive.

An invariant yields a sentence for each violation. The first ones follow from the declarations, and so cover
new settings too.
"""

from bulletin.core.board.model import split_post_key
from bulletin.core.board.personal_data import values_naming
from bulletin.core.board.setting_rules import Ends, Erasure, Key, Place, Scope, Writer
from bulletin.core.board.settings import (
    ACCEPTED_BY,
    FILE,
    LEFTOVERS,
    POLL,
    PRIVATE,
    PROFILE,
    PUSH,
    RATE_EXEMPT,
    REACTION,
    REPORT,
    RESOLVED,
    RULES,
    SPACE,
    TERMINAL_TOKEN,
    TOKEN,
    USAGE,
    VOTE,
    WAITING,
)

INVARIANTS = []


def invariant(function):
    INVARIANTS.append(function)
    return function


def find_violations(board):
    return (violation for check in INVARIANTS for violation in check(board, board.state.settings))


def stored_values(settings, setting):
    """Return the subject, the key and the value of everything that a setting holds."""
    subjects = settings.by_subject(setting).items()
    return [(subject, which, value) for subject, values in subjects for which, value in values.items()]


def _values_ending(settings, event):
    for setting, rule in RULES.items():
        if event in rule.ends:
            for subject, which, _ in stored_values(settings, setting):
                yield f"{setting}[{subject}][{which}]", rule, subject, which


def _exists(board, stream, seq):
    post = board.post(stream, seq)
    return post is not None and not post.deleted


@invariant
def values_end_with_their_post(board, settings):
    for name, rule, subject, which in _values_ending(settings, Ends.WITH_POST):
        if rule.key is Key.SEQ:
            post = subject, int(which)
        else:
            post = split_post_key(subject if rule.scope is Scope.POST else which)
        is_leftover = rule in (RULES[REACTION], RULES[VOTE]) and settings.get(LEFTOVERS, "", subject)
        if not (is_leftover or _exists(board, *post)):
            yield f"{name} has outlasted its post"


@invariant
def values_end_with_their_channel(_board, settings):
    for name, rule, subject, which in _values_ending(settings, Ends.WITH_CHANNEL):
        channel = subject if rule.of_channel else which
        if settings.channels.is_deleted(channel):
            yield f"{name} has outlasted its channel"


@invariant
def values_end_with_their_users_removal(_board, settings):
    for name, rule, subject, which in _values_ending(settings, Ends.WITH_REMOVAL):
        # An administrator may exempt any name from the rate limit, which gives a removed user nothing.
        if rule is not RULES[RATE_EXEMPT] and settings.users.is_banned(subject if rule.of_user else which):
            yield f"{name} belongs to a removed user"


@invariant
def permissions_end_with_their_users_password(_board, settings):
    for name, rule, subject, which in _values_ending(settings, Ends.WITH_PASSWORD):
        needs_password = rule.restricts or rule.writer is Writer.SELF
        if needs_password and not settings.users.has_password(subject if rule.of_user else which):
            yield f"{name} belongs to a name that anybody can claim"


@invariant
def erased_users_leave_no_values(board, settings):
    for setting, rule in RULES.items():
        for personal in rule.personal_data:
            # A client may later choose any text as such a key, as for a read position.
            is_free_text = personal.place is Place.KEY and rule.key is Key.OTHER
            if personal.erasure is Erasure.REMOVES and not is_free_text:
                for address in values_naming(settings, setting, personal.place, board.erased):
                    yield f"{address} names an erased user"


@invariant
def accepted_answers_exist(board, settings):
    for channel, root, _ in stored_values(settings, RESOLVED):
        answer = settings.posts.accepted_answer(channel, int(root))
        if answer and not _exists(board, channel, answer):
            yield f"the accepted answer {answer} in {channel} is deleted"


@invariant
def questions_have_one_state(_board, settings):
    for channel, root, _ in stored_values(settings, WAITING):
        if settings.posts.is_resolved(channel, int(root)):
            yield f"the question {root} in {channel} is both resolved and waiting"
    for channel, root, _ in stored_values(settings, ACCEPTED_BY):
        if not settings.posts.accepted_answer(channel, int(root)):
            yield f"the question {root} in {channel} has an acceptance without an answer"


@invariant
def votes_fit_their_poll(_board, settings):
    for post, user, choices in stored_values(settings, VOTE):
        if settings.get(LEFTOVERS, "", post):
            continue
        poll = settings.get(POLL, post)
        if poll is None or max(choices) > poll.options or (len(choices) > 1 and not poll.multiple):
            yield f"the vote of {user} doesn't fit {post}"


@invariant
def attachments_have_a_post_or_a_report(board, settings):
    for id_, _, file in stored_values(settings, FILE):
        if file.is_held and not settings.reports.open_and_kept(*file.post):
            yield f"the file {id_} is held without a report"
        if file.stream and not (file.is_held or file.is_photo) and not _exists(board, *file.post):
            yield f"the file {id_} has outlasted its post"


@invariant
def photos_and_profiles_name_each_other(_board, settings):
    files = {(file.owner, id_) for id_, _, file in stored_values(settings, FILE) if file.is_photo}
    named = {(user, each.photo) for user, _, each in stored_values(settings, PROFILE) if each.photo}
    for user, id_ in sorted(files ^ named):
        yield f"the photo {id_} of {user} lacks its file or its profile"


@invariant
def reports_know_of_deletions(board, settings):
    for _, key, report in stored_values(settings, REPORT):
        post = board.post(report.stream, report.seq)
        if post is not None and post.deleted != report.is_deleted:
            yield f"the report {key!r} is wrong about its post's deletion"


@invariant
def subscriptions_and_terminal_tokens_have_a_login(_board, settings):
    for setting in PUSH, TERMINAL_TOKEN:
        for user, token, _ in stored_values(settings, setting):
            if settings.get(TOKEN, user, token) is None:
                yield f"{setting}[{user}][{token}] has outlasted its login"


@invariant
def channels_of_spaces_are_private(_board, settings):
    for channel, _, space in stored_values(settings, SPACE):
        if settings.get(SPACE, space) != space or not settings.get(PRIVATE, channel):
            yield f"{channel} is public, or has outlasted its space"


@invariant
def usage_is_never_negative(_board, settings):
    return (f"the usage {key} is negative" for key, used in settings.get_all(USAGE).items() if used < 0)
