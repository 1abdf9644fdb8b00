#!/usr/bin/env bash
# Usage: worker.sh COMMAND [ARGUMENT...]
# The copy that holds the lock runs COMMAND with each new value of /app/config as its input, and
# stores the output in /app/result. docs/guides/any-language.md explains the rules.
set -u
: "${1:?usage: worker.sh COMMAND [ARGUMENT...]}"
IFS=', ' read -ra nodes <<<"${AVIARY_ENDPOINTS:-127.0.0.1:7181}"
ca=${AVIARY_CACERT:-} lock=/app/jobs/deploy session='' worker='' refusals=0

fail() { echo "$1" >&2; exit 77; }
# The time in $1 seconds. Unlike $SECONDS, this clock cannot be set back.
clock() { local uptime; read -r uptime _ </proc/uptime; echo $((${uptime%.*} + ${1:-0})); }

# request DEADLINE METHOD PATH BODY [HEADER...]
# Tries one node after another. Sets status, etag, body and sent, or fails at the deadline.
request() {
    local url token limit=2 response code responder
    [[ $3 == *wait=5s* ]] && limit=7
    while sent=$(clock); ((sent < $1)); do
        url=${nodes[0]%/} token=${AVIARY_TOKEN:-}
        [[ $token != @* ]] || token=$(sed $'s/^\xEF\xBB\xBF//' "${token#@}") || fail "cannot read the token"
        [[ $url =~ ://|:[0-9]+$ ]] || url+=:7181
        [[ ! $ca && $url =~ ^(127\.[0-9.]+|localhost|\[::1\]): ]] && url=http://$url
        # Headers and body go through pipes, because other users can see arguments.
        response=$(curl -sSg --max-time $limit --proto-default https ${ca:+--cacert "$ca"} \
            -X "$2" "${url%/v1}/v1$3" --data-binary @<(printf %s "$4") \
            -H @<(printf '%s\n' ${token:+"Authorization: Bearer $token"} "${@:5}") \
            -w '\n%{http_code}|%header{aviary-node}|%header{etag}')
        code=$? body=${response%$'\n'*}
        IFS='|' read -r status responder etag <<<"${response##*$'\n'}"
        case $code:${responder:+$status} in # Without Aviary-Node, the response is a proxy's.
        0:2?? | 0:304 | 0:404 | 0:410 | 0:412) refusals=0; return 0 ;;
        0:413) fail "the job's output is too large. $body" ;;
        0:40[013] | 60:* | 77:*) ((++refusals < ${#nodes[@]})) ||
            fail "giving up: check the token and the CA certificate. $body" ;;
        esac
        echo "$url failed: $status $body" >&2
        nodes=("${nodes[@]:1}" "${nodes[0]}")
        sleep 0.3
    done
    return 1
}

# Waits for the lock, and sets entry. Fails if the session has ended, or no node answers.
take_lock() {
    while request "$(clock 60)" POST "/locks$lock" '' "$session" && [[ $status == 20[12] ]]; do
        entry=$(jq -r .token <<<"$body")
        [[ $status == 201 ]] && return 0
        # Each POST is a write, so wait with GET, which also renews the session. Then confirm the
        # turn with a POST, because `request` may have lost the response to an earlier one.
        while [[ $status == 20[02] && $(jq .position <<<"$body") != null ]]; do
            request "$(clock 60)" GET "/locks$lock/$entry?wait=5s" '' "$session" || return
        done
    done
    return 1
}

# Follows the configuration and runs the job, until a write fails or the main process is gone.
work() {
    local tag='"0"' config='/znodes/app/config?raw&wait=5s' result
    while request "$(clock 30)" GET "$config" '' "If-None-Match: $tag" && kill -0 $$; do
        tag=$etag
        [[ $status == 200 ]] || continue
        result=$(JOB_SESSION=$id "$@" <<<"$body") || { echo "the job failed" >&2; continue; }
        request "$(clock 300)" PUT /znodes/app/result "$result" "Aviary-Fence: $lock;$entry" \
            "Idempotency-Key: $(</proc/sys/kernel/random/uuid)" || return
        [[ $status == 2?? ]] || return
        echo "stored $result"
    done
}

# Signals the worker and its job. The variable also finds children with their own process group.
signal() {
    local marked
    mapfile -t marked < <(grep -slzx "JOB_SESSION=$id" /proc/[0-9]*/environ | tr -dc '0-9\n')
    kill -s "$1" -- "-$worker" "${marked[@]}"
}

# Stops the job and its children first. Then tries for $1 seconds to close the session.
step_down() {
    local ended=0
    if [[ $worker ]]; then
        { signal TERM && sleep 2; signal KILL; wait "$worker"; } 2>/dev/null
        ended=$? worker=''
        echo "stepped down"
    fi
    [[ $session ]] && request "$(clock "$1")" DELETE "/sessions/$id" '' "$session"
    session=''
    ((ended != 77)) || exit 77
}
trap 'step_down 5' EXIT # SIGTERM and SIGHUP run it too.
trap 'exit 130' INT

while true; do
    request "$(clock 60)" POST /sessions '{"timeout":"20s"}' || continue
    (($(jq .timeoutMs <<<"$body") >= 20000)) || fail "the ensemble grants no session of 20 s"
    id=$(jq -r .id <<<"$body") session="Aviary-Session: $(jq -r .token <<<"$body")"
    if take_lock; then
        deadline=$(clock 12)
        while request "$deadline" POST "/sessions/$id/keepalive" '' "$session" &&
            [[ $status == 200 ]]; do
            # The session lasts 20 s from `sent`. Noticing the deadline and stopping take up to 7 s.
            deadline=$((sent + 12))
            request "$deadline" GET "/locks$lock/$entry" '' || break
            [[ $status == 200 ]] || break # An administrator can break the lock.
            if [[ ! $worker ]]; then
                echo "holding the lock"
                set -m; work "$@" </dev/null & worker=$!; set +m # -m gives it a process group.
            fi
            sleep 2
            kill -0 "$worker" 2>/dev/null || break
        done
    fi
    step_down 60
done
