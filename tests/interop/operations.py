"""Checks for each operation of the protocol, covering all aliases of its name and fields.

Each check raises AssertionError if a reply violates the protocol.
"""

import itertools
import traceback
from collections.abc import Callable, Iterator
from pathlib import Path

import attrs

from tests.interop.plain_client import PlainClient, Reply, UnansweredError, unique_name
from tests.interop.reply_checks import check_post, check_receipt, check_success

PUBLISH = "publish"
CREATE = "cadastrar canal"
LOGIN = "login"
MESSAGE = "message"


@attrs.frozen
class Operation:
    """An operation of the protocol and its check.

    :param title: the label in the result table.
    :param names: every name that the board accepts for the operation.
    :param exercise: the check, called with a client and one of the names.
    """

    title: str
    names: tuple[str, ...]
    exercise: Callable[[PlainClient, str], None]


def run_check(operation: Operation, client: PlainClient, name: str) -> str | None:
    """Run an operation's check. Return a description of the failure, or None if it passed."""
    try:
        operation.exercise(client, name)
    except (AssertionError, UnansweredError) as error:
        frame = traceback.extract_tb(error.__traceback__)[-1]
        reason = str(error) or frame.line
        return f"{client.wire_format}: {operation.title}, {name!r}: {reason} ({Path(frame.filename).name}, line {frame.lineno})"
    return None


def call_and_check(client: PlainClient, name: str, request: dict, fields: set[str]) -> Reply:
    """Send a request with an id, and assert that it succeeds with exactly these reply fields."""
    id_ = unique_name("id")
    reply = client.call(name, {**request, "id": id_, "timestamp": 1764000000.5, "clock": 7})
    check_success(reply, client.wire_format, name, id_, fields)
    return reply


def make_channel(client: PlainClient) -> str:
    channel = unique_name("canal")
    call_and_check(client, CREATE, {"canal": channel}, {"existente"})
    return channel


def make_user(client: PlainClient) -> str:
    user = unique_name("ana")
    call_and_check(client, LOGIN, {"user": user}, {"existente"})
    return user


def log_in(client: PlainClient, name: str) -> None:
    user = unique_name("ação")
    assert call_and_check(client, name, {"user": user}, {"existente"})["existente"] is False
    assert call_and_check(client, name, {"user": user}, {"existente"})["existente"] is True
    bare = client.call(name, {"user": user})
    check_success(bare, client.wire_format, name, None, {"existente"})


def create_channel(client: PlainClient, name: str) -> None:
    user = client.fixture("user", lambda: make_user(client))
    for field in ("canal", "channel", "name"):
        channel = unique_name("praça")
        assert call_and_check(client, name, {field: channel}, {"existente"})["existente"] is False
        assert (
            call_and_check(client, name, {field: channel, "user": user}, {"existente"})["existente"] is True
        )


def _list_fields(keys: tuple[str, ...]) -> set[str]:
    return {*keys, "mais", "more"} | ({"seqs"} if "channels" in keys else set())


def _fetch_all_names(client: PlainClient, name: str, keys: tuple[str, ...], level: dict) -> list[str]:
    """Fetch every page of a list, and assert that all of `keys` hold the same names."""
    names: list[str] = []
    more = True
    while more:
        since = {"desde": names[-1]} if names else {}
        reply = call_and_check(client, name, {**level, **since}, _list_fields(keys))
        names_on_page = reply[keys[0]]
        assert all(reply[key] == names_on_page for key in keys)
        assert reply["mais"] is reply["more"]
        names += names_on_page
        more = reply["mais"]
    assert len(set(names)) == len(names)
    return names


def _check_list(
    client: PlainClient, name: str, keys: tuple[str, ...], make: Callable[[PlainClient], str]
) -> None:
    first, second = client.fixture(make.__name__, lambda: (make(client), make(client)))
    names = _fetch_all_names(client, name, keys, {})
    assert names.index(first) < names.index(second), "a list has the order of registration"
    assert first in _fetch_all_names(client, name, keys, {"leitura": "linearizavel"})
    assert isinstance(_fetch_all_names(client, name, keys, {"leitura": "local"}), list)
    after = call_and_check(client, name, {"desde": first}, _list_fields(keys))[keys[0]]
    assert second in after
    assert first not in after


def list_users(client: PlainClient, name: str) -> None:
    _check_list(client, name, ("users", "lista"), make_user)


def list_channels(client: PlainClient, name: str) -> None:
    _check_list(client, name, ("channels", "users", "lista"), make_channel)


def publish(client: PlainClient, name: str) -> None:
    channel, user = make_channel(client), unique_name("ana")
    seq = itertools.count(1)
    for field, text in (("canal", "message"), ("channel", "content"), ("name", "message")):
        request = {"user": user, field: channel, text: "Olá, çãé – 漢字 🎈"}
        check_receipt(call_and_check(client, name, request, {"id", "seq", "recibo"}), next(seq))
    bare = client.call(name, {"user": user, "canal": channel, "message": "sem id"})
    check_success(bare, client.wire_format, name, None, {"id", "seq", "recibo"})
    check_receipt(bare, next(seq))
    int(bare["id"], 16)


def private_message(client: PlainClient, name: str) -> None:
    receiver, sender = make_user(client), unique_name("bia")
    seq = itertools.count(1)
    for field, to, text in (
        ("user", "receptor", "message"),
        ("src", "dst", "content"),
        ("from", "to", "message"),
    ):
        request = {field: sender, to: receiver, text: "Oi"}
        check_receipt(call_and_check(client, name, request, {"id", "seq", "recibo"}), next(seq))


def page_fields(name: str) -> set[str]:
    extra = {"publications"} if name.startswith("history_") else set()
    return {"messages", "mais", "more", *extra}


def fetch_page(client: PlainClient, name: str, request: dict) -> tuple[list[dict], bool]:
    """Return the posts of one history page and whether more pages exist."""
    reply = call_and_check(client, name, request, page_fields(name))
    assert reply["mais"] is reply["more"]
    if name.startswith("history_"):
        assert reply["publications"] == reply["messages"]
    return reply["messages"], reply["mais"]


def _seqs(items: list[dict]) -> list[int]:
    return [item["seq"] for item in items]


def _make_channel_with_seven_posts(client: PlainClient) -> tuple[str, str]:
    channel, user = make_channel(client), unique_name("ana")
    for number in range(1, 8):
        request = {"user": user, "canal": channel, "message": f"mensagem {number}"}
        call_and_check(client, PUBLISH, request, {"id", "seq", "recibo"})
    return channel, user


def history_of_channel(client: PlainClient, name: str) -> None:
    channel, user = client.fixture("channel of seven", lambda: _make_channel_with_seven_posts(client))
    for field in ("canal", "channel", "name"):
        items, more = fetch_page(client, name, {field: channel})
        assert not more
        for number, item in enumerate(items, 1):
            check_post(item, user=user, stream=channel, message=f"mensagem {number}", seq=number)
        assert len(items) == 7
    for request, numbers, more in _paging_cases():
        items, has_more = fetch_page(client, name, {"canal": channel, **request})
        assert (_seqs(items), has_more) == (numbers, more), f"{request}: {_seqs(items)}"
    items, _ = fetch_page(client, name, {"canal": channel, "user": "ninguém"})
    assert len(items) == 7, "canal wins over user"


def _paging_cases() -> Iterator[tuple[dict, list[int], bool]]:
    """Yield paging fields for a channel of seven posts, with the expected ``seq`` values and ``more`` flag."""
    for since, before, limit in (("desde", "antes", "limite"), ("since", "before", "limit")):
        yield {limit: 3}, [5, 6, 7], True
        yield {since: 2, limit: 3}, [3, 4, 5], True
        yield {since: 4, limit: 3}, [5, 6, 7], False
        yield {before: 5, limit: 3}, [2, 3, 4], True
        yield {before: 4, limit: 3}, [1, 2, 3], False
        yield {since: 2, before: 7, limit: 3}, [3, 4, 5], True
        yield {since: 3, before: 6}, [4, 5], False
        yield {since: 7}, [], False
        yield {since: 0.0, limit: 2.0}, [1, 2], True
        yield {limit: 10_000}, [1, 2, 3, 4, 5, 6, 7], False


def _make_three_users(client: PlainClient, *pairs: str) -> dict[str, str]:
    """Create users a, b and c, and send a private message for each pair: "ab" means from a to b."""
    users = {letter: make_user(client) for letter in "abc"}
    for sender, receiver in pairs:
        request = {"src": users[sender], "dst": users[receiver], "message": "Oi"}
        call_and_check(client, MESSAGE, request, {"id", "seq", "recibo"})
    return users


def history_of_inbox(client: PlainClient, name: str) -> None:
    users = client.fixture("inbox", lambda: _make_three_users(client, "ba", "ca", "ab", "ac", "ba"))
    ana, bia, caio = users.values()
    items, more = fetch_page(client, name, {"user": ana})
    assert not more
    assert [item["src"] for item in items] == [bia, caio, bia]
    for number, item in enumerate(items, 1):
        check_post(item, user=item["src"], stream=ana, message="Oi", seq=number, private=True)
    reply = client.call(name, {"user": ana, "leitura": "local", "limite": 2})
    if reply["status"] == "erro":  # this server has not applied the registration yet
        assert reply["erro"] == "usuario_inexistente", reply.inner
    else:
        assert len(reply["messages"]) <= 2


def conversation(client: PlainClient, name: str) -> None:
    users = client.fixture("conversation", lambda: _make_three_users(client, "ab", "ba", "ca", "ab"))
    ana, bia, _ = users.values()
    both = [(ana, bia), (bia, ana), (ana, bia)]
    for partner in ("com", "with"):
        items, more = fetch_page(client, name, {"user": ana, partner: bia})
        assert not more
        assert [(item["src"], item["dst"]) for item in items] == both
        assert items == fetch_page(client, name, {"user": bia, partner: ana})[0], (
            "it is the same from either end"
        )
        clocks = [item["clock"] for item in items]
        assert clocks == sorted(set(clocks)), "clock rises"
        rest, more = fetch_page(client, name, {"user": ana, partner: bia, "desde": clocks[0], "limite": 1})
        assert (rest, more) == (items[1:2], True)
        rest, more = fetch_page(client, name, {"user": ana, partner: bia, "antes": clocks[2]})
        assert (rest, more) == (items[:2], False)


HISTORY = ("listar historico", "history", "history_channel", "history_messages")

OPERATIONS = (
    Operation("log in", ("login", "register_user"), log_in),
    Operation("list users", ("listar usuarios", "users", "listar"), list_users),
    Operation("create a channel", ("cadastrar canal", "channel", "cadastrarCanal"), create_channel),
    Operation("list channels", ("listar canais", "channels", "listarCanal", "list_channels"), list_channels),
    Operation("publish", ("publicar mensagem", "publish"), publish),
    Operation("private message", ("enviar mensagens para um usuario especifico", "message"), private_message),
    Operation("history of a channel", HISTORY, history_of_channel),
    Operation("history of an inbox", HISTORY, history_of_inbox),
    Operation("history of a conversation", HISTORY, conversation),
)
