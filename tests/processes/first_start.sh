#!/usr/bin/env bash
# Follow a new user's first steps in a fresh clone: run README's start command, open the link, post, kill a server,
# stop the board and start it again. Usage: first_start.sh 'START COMMAND'
set -euo pipefail
line=$1
out=first_start.log
client() { .venv/bin/twistd bulletin-client --user ana "$@"; }

fail() {
    echo "first start: $1" >&2
    cat "$out" >&2
    tail -n 40 bulletin-data/logs/*.log >&2 || true
    exit 1
}

# Usage: until_true SECONDS COMMAND... Retries the command until it succeeds or the time is up.
until_true() {
    local limit=$(($(date +%s) + $1))
    shift
    until "$@"; do
        [ "$(date +%s)" -le "$limit" ] || return 1
        sleep 0.1
    done
}

for port in 5555 5556 5557 5558 5559 5560 5561 5562 5563; do
    # The connection succeeds only if another process listens on the port.
    if (: < "/dev/tcp/127.0.0.1/$port") 2> /dev/null; then
        echo "first start: port $port, one of README's, is taken by another process; stop it first" >&2
        exit 1
    fi
done

# Succeeds if the URL serves the web page with its script.
opens() {
    .venv/bin/python -c 'import sys; from urllib.request import urlopen; sys.exit(b"<script" not in urlopen(sys.argv[1]).read())' \
        "$1" 2> /dev/null
}

board=
trap '[ -z "$board" ] || kill -9 -- "-$board" 2>/dev/null || true' EXIT

ready_or_exited() { grep -q 'bulletin connect' "$out" || ! kill -0 "$board" 2> /dev/null; }

start() {
    : > "$out"
    # Job control gives the subshell its own process group, which can receive SIGINT as from a terminal.
    set -m
    (trap - INT; exec bash -c "$line") > "$out" 2>&1 &
    board=$!
    set +m
    until_true 240 ready_or_exited || fail "the board did not say what to type next within 240 s"
    grep -q 'bulletin connect' "$out" || fail "the board ended before it said what to type next"
}

stop() {
    kill -INT -- "-$board"
    wait "$board" && status=0 || status=$?
    [ "$status" = 0 ] || fail "Ctrl-C ended with status $status"
    board=
}

# Stale files from an earlier build must not be installed.
mkdir -p build/lib/bulletin && echo > build/lib/bulletin/of_yesterday.py
start
installed=$(cd / && "$OLDPWD"/.venv/bin/twistd --help | grep -c 'bulletin-')
listed=$(grep -c '^    "bulletin-' twisted/plugins/bulletin_plugins.py)
[ "$installed" = "$listed" ] || fail "the installed package has $installed of $listed commands"
(cd / && "$OLDPWD"/.venv/bin/python - <<'END') || fail "a module is missing from the installed package"
import gettext, importlib.resources, importlib.util, pkgutil, bulletin
for module in pkgutil.walk_packages(bulletin.__path__, "bulletin."):
    importlib.import_module(module.name)
assert "site-packages" in bulletin.__file__, bulletin.__file__
assert importlib.util.find_spec("bulletin.of_yesterday") is None, "build/ was installed"
assert gettext.translation("bulletin", importlib.resources.files("bulletin") / "locale", ["pt_BR"])
END

link=$(grep -o 'http://[^ ]*/$' "$out" | head -n 1)
[ "$link" = http://127.0.0.1:5559/ ] || fail "the first link is '$link'"
until_true 60 opens "$link" || fail "the link does not lead to the page"
client create geral > /dev/null || fail "no channel"
client publish geral 'bom dia' > /dev/null || fail "no post"
# Take the pid from this board's output, because another board on the machine may also have a server2.
server2=$(awk '$1 == "server2" && $2 ~ /^[0-9]+$/ { print $2; exit }' "$out")
[ -n "$server2" ] && kill -9 "$server2" || fail "no server2"
client publish geral 'boa tarde' > /dev/null || fail "no post after the death of a server"
stop
line=${line##*&& }  # README: the last command alone starts the board again
start
[ "$(client history geral | grep -c -e 'bom dia' -e 'boa tarde')" = 2 ] || fail "a post was lost"
stop
echo "first start: passed"
