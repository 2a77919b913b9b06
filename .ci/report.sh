# shellcheck shell=bash

# Counts the results of a run, and records where its time goes. `.ci/run` sets $USHER_TIMES to collect the records
# of several runs in one file. Each line has the kind (phase or test), the seconds and the name.
PASSED=0 FAILED=0 PHASE= PHASE_START=0 TIMES= RESULTS=

record_output() { RESULTS+=$(cat)$'\n== end\n'; } # Keeps its input for failures.awk. It must not be a pipeline's.
fail() { FAILED=$((FAILED + 1)); printf 'FAILED: %s\n' "$1" >&2; record_output <<<"FAILED: $1"; }
step() { if "${@:2}"; then PASSED=$((PASSED + 1)); else fail "$1"; fi; } # step NAME COMMAND...: runs and counts a check.
prepare() { "$@" || fail "$*"; } # prepare COMMAND...: a build is no check, so only its failure counts.

record_times() { TIMES+=$(cat)$'\n'; } # Reads the lines from its input, which must not be a pipeline's.

end_phase() {
    [ -z "$PHASE" ] || record_times <<<"phase $((SECONDS - PHASE_START)) $PHASE"
    PHASE=
}
phase() { # phase NAME: announces the next part of the run.
    end_phase
    PHASE=${PHASE_PREFIX:-}$1 PHASE_START=$SECONDS
    say "$1"
}

print_times() { # Reads the records from its input.
    local records; records=$(cat)
    times_of() { awk -v kind="$1" '$1 == kind { s = $2; $1 = $2 = ""; printf "%4d:%02d%s\n", s / 60, s % 60, $0 }'; }
    printf 'Phases:\n'
    times_of phase <<<"$records"
    ! grep -q '^test ' <<<"$records" || printf 'Slowest tests:\n'
    sort -k2,2nr <<<"$records" | times_of test | sed -n 1,10p
}

closing() {
    end_phase
    if [ -n "${USHER_TIMES:-}" ]; then
        printf '%s' "$TIMES" >>"$USHER_TIMES"
    else
        [ -z "$TIMES" ] || print_times <<<"$TIMES" >&2
        [ "$FAILED" = 0 ] || LC_ALL=C awk -f .ci/failures.awk <<<"$RESULTS" >&2
    fi
    printf '%d passed, %d failed\n' "$PASSED" "$FAILED"
    [ "$FAILED" = 0 ]
}

# start_background FUNCTION: runs the function's steps on the CPU time that the tests leave unused. finish_background
# waits for all such functions, prints their output and counts their results.
BACKGROUND_LOGS=() BACKGROUND_PIDS=()
start_background() {
    mkdir -p build
    : >"build/$1.times"
    USHER_TIMES=build/$1.times setsid ./dev --background "$1" </dev/null >"build/$1.log" 2>&1 &
    BACKGROUND_LOGS+=("build/$1.log") BACKGROUND_PIDS+=($!)
    trap 'kill -- "${BACKGROUND_PIDS[@]/#/-}" 2>/dev/null || true' EXIT
}
run_in_background() {
    # Linux may share the CPU equally between sessions, whatever the priority of their processes is.
    echo 19 2>/dev/null >/proc/self/autogroup || true
    renice -n 19 -p $$ >/dev/null
    PHASE_PREFIX="meanwhile: "
    "$1"
    closing
}
finish_background() {
    local log
    wait "${BACKGROUND_PIDS[@]}" || true
    trap - EXIT
    for log in "${BACKGROUND_LOGS[@]}"; do
        record_times <"${log%.log}.times"
        sed -E '/^ +[0-9]+ %$/d; /^[0-9]+ passed, [0-9]+ failed$/d; s/^== /-- /' "$log" >&2
        record_output <"$log"
        if [[ $(tail -n 1 "$log") =~ ^([0-9]+)\ passed,\ ([0-9]+)\ failed$ ]]; then
            PASSED=$((PASSED + BASH_REMATCH[1])) FAILED=$((FAILED + BASH_REMATCH[2]))
        else
            fail "the checks in the background ended early, see $log"
        fi
    done
}
