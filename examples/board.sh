#!/usr/bin/env bash
# A client of the board: bash board.sh [USER [CHANNEL [TEXT [BROKER [PROXY]]]]]; needs bash, coreutils, sed and grep.
# It speaks JSON, and by hand what libzmq does for others: ZMTP 3.0, https://rfc.zeromq.org/spec/23/
export LC_ALL=C # lengths are bytes
trap '' PIPE     # a broken connection is opened again
user=${1:-ana} channel=${2:-geral} text=${3:-Bom dia!}
IFS=, read -ra brokers <<< "${4:-tcp://127.0.0.1:5555}"
IFS=, read -ra proxies <<< "${5:-tcp://127.0.0.1:5558}"
clock=0 # Lamport's: one more before each request, and never less than a clock that was received

open() { # ENDPOINT TYPE: connect file 3, send greeting and READY, read the other side's
    local at=${1#tcp://}
    at=/dev/tcp/${at%:*}/${at##*:}
    timeout 2 bash -c ": <> $at" 2> /dev/null && { exec 3<> "$at"; } 2> /dev/null || return # bash itself would wait for minutes
    { printf '\xff\0\0\0\0\0\0\0\1\x7f\3\0NULL'; head -c 48 /dev/zero; } >&3
    printf "\\4\\x$(printf %x $((22 + ${#2})))\\5READY\\13Socket-Type\\0\\0\\0\\00${#2}$2" >&3
    [[ $(timeout 5 head -c 64 <&3 | wc -c) == 64 ]] && receive > /dev/null
}

receive() { # print a frame: flags, a length of one byte or (flag 2) of eight, the body
    local flags size
    read -r flags size <<< "$(timeout 5 head -c 2 <&3 | od -An -tu1)"
    ((flags & 2)) && size=$((16#$(head -c 7 <&3 | od -An -tx1 | tr -d ' \n')))
    head -c "${size:-0}" <&3
}

quote() { local string=${1//\\/\\\\}; string=${string//\"/\\\"}; printf '"%s"' "${string//$'\n'/\\n}"; }

field() { sed -nE 's/.*"'"$1"'":("(([^"\\]|\\.)*)"|([0-9.]+)).*/\2\4/;T;s/\\"/"/g;p' <<< "$2"; } # NAME JSON: its last value

ask() { # SERVICE FIELDS: repeat until there is an answer; a request with the same id takes effect once
    local id body received
    id=$(od -An -tx1 -N8 /dev/urandom | tr -d ' \n')
    for (( ; ; )); do
        body="{\"service\":\"$1\",\"data\":{$2,\"id\":\"$id\",\"clock\":$((++clock)),\"timestamp\":$EPOCHREALTIME}}"
        reply=$(open "${brokers[turn % ${#brokers[@]}]}" DEALER && printf "\\2$(printf %016x ${#body} | sed 's/../\\x&/g')%s" "$body" >&3 && receive)
        received=$(field clock "$reply") && ((received > clock)) && clock=$received
        case $reply in
            '' | *'"tente_em":'*) ((turn++)); sleep 1 ;; # ask the next broker
            *'"status":"erro"'*) field description "$reply" && exit 1 ;;
            *) return ;;
        esac
    done
}

# The second topic, \0heads, has the wake-ups for posts that not everybody may read.
subscribe() { until open "${proxies[proxy++ % ${#proxies[@]}]}" SUB; do sleep 1; done; printf "\\0\\x$(printf %x $((${#channel} + 1)))\\1%s\\0\\7\\1\\0heads" "$channel" >&3; }

me="\"user\":$(quote "$user"),\"channel\":$(quote "$channel")"
subscribe
ask login "$me"
ask channel "$me"
ask publish "$me,\"message\":$(quote "$text")"
for ((last = 0; ; )); do
    ask history "$me,\"desde\":$last"
    while read -r post; do # a post a line: no text has what is cut at here, its quotes have a backslash before them
        last=$(field seq "$post") clock_of_post=$(field clock "$post")
        printf '#%s %s: %b (clock %s)\n' "$last" "$(field user "$post")" "$(field message "$post")" "$clock_of_post" || exit
    done < <(sed 's/[[,]{\("[a-z]*":\)/\n{\1/g; s/}],\("[a-z]*":\)/}\n\1/' <<< "$reply" | grep '"seq":')
    [[ $reply == *'"mais":true'* ]] && continue
    for ((since = SECONDS; SECONDS == since; )); do # what doesn't name the channel counts at most once a second
        if read -r -N 1 -t 2 -u 3; then # a bell
            [[ $(timeout 0.1 cat <&3 | tr -d '\0') == *"$channel"* ]] && break
        elif (($? == 1)); then subscribe; fi # the end
    done
done
