# Sourced by .ci/run and packaging/release.sh: keeps the results of the long tests, and judges them.
# The release script must also run on the bash 3.2 of macOS.

results=.ci/long-results.txt

# Prints the arguments in a form that a shell, and 'read -a' without -r, split again. Being offline changes no result.
quoted() {
    local argument text=
    for argument; do
        [[ $argument == -o ]] || printf -v text '%s %q' "$text" "$argument"
    done
    echo "${text# }"
}

# Prints HEAD, or nothing if the sources differ from it.
tested_commit() {
    [[ -n $(git status --porcelain -- . ":!$results") ]] || git rev-parse --short=12 HEAD
}

# Whether a part keeps at least its default size. Takes the part and Maven's arguments.
is_whole() {
    local argument release_sizes
    release_sizes=$(awk -F '|' -v part=" \`$1\` " '$2 == part { gsub(/`/, " ", $5); print $5 }' CONTRIBUTING.md)
    for argument in "${@:2}"; do
        [[ $argument =~ ^(-o|-Dseeds\.first=[0-9]+|-Dhosts\..*)$ || $release_sizes == *" $argument "* ]] || return 1
    done
}

# Takes a part, a state, a commit and quoted arguments. 'passed' and 'failed' replace the part's result. 'replay' adds
# the failure with these arguments, and 'fixed' removes it.
record() {
    local line part state arguments lines=()
    while read -r line; do
        read -r part state _ _ arguments <<<"$line"
        case $2 in
            passed | failed) [[ $part == "$1" && $state != replay ]] ;;
            *) [[ $part == "$1" && $state == replay && $arguments == "$4" ]] ;;
        esac || lines+=("$line")
    done <"$results"
    [[ $2 == fixed ]] || lines+=("$1 $2 $3 $(date -u +%Y-%m-%dT%H:%M:%SZ)${4:+ $4}")
    printf '%s\n' "${lines[@]}" | LC_ALL=C sort -s -k1,1 >"$results"
}

# Calls the caller's run_part, and records the result. Takes a part and Maven's arguments.
run_and_record() {
    local arguments commit failures failure words status=0
    arguments=$(quoted "${@:2}")
    commit=$(tested_commit)
    [[ -n $commit ]] || echo 'The sources have uncommitted changes, so this run will not be recorded.' >&2
    run_part "$@" || status=$?
    if [[ -z $commit || $commit != "$(tested_commit)" ]] || ((status > 128)); then
        echo "$results is unchanged, because the run was interrupted or did not test one commit." >&2
    elif ((status == 0)); then
        record "$1" fixed "$commit" "$arguments"
        if is_whole "$@"; then
            record "$1" passed "$commit" "$arguments"
        else
            echo "These arguments may restrict $1, so this run does not count as a pass of the part." >&2
        fi
    else
        failures=$(.ci/failed-tests)
        if is_whole "$@"; then
            record "$1" failed "$commit" "$arguments"
            # After a crash or a low mutation score, no test has failed, and only the same run can repeat the failure.
            [[ -n $failures ]] || record "$1" replay "$commit" "$arguments"
        fi
        while read -ra words && ((${#words[@]} > 0)); do
            failure=$(quoted "${words[@]}")
            # Maven takes the last value of a property. The arguments of a replay already end with its failure.
            [[ " $arguments" == *" $failure" ]] && failure=
            record "$1" replay "$commit" "$arguments${arguments:+${failure:+ }}$failure"
        done <<<"$failures"
    fi
    return "$status"
}

# Runs a part and records the result. A whole run first replays the part's failures, which new seeds would miss.
run_long() {
    local own
    own=$(quoted "${@:2}")
    ! is_whole "$@" || for_each_failure replay_unless_own "$1"
    run_and_record "$@"
}

replay_unless_own() {
    [[ $(quoted "${@:2}") == "$own" ]] || run_and_record "$@"
}

# Calls a function with the part and the arguments of each recorded failure. A second argument selects one part.
for_each_failure() {
    local part state arguments words
    while read -r part state _ _ arguments <&3; do
        if [[ $state == replay && $part == "${2:-$part}" ]]; then
            echo "Replaying a recorded failure: .ci/run long $part $arguments"
            # shellcheck disable=SC2162 # The backslashes quote.
            read -a words <<<"$arguments"
            "$1" "$part" "${words[@]}" 3<&-
        fi
    done 3<<<"$(cat "$results")"
}

# A part without a result is the oldest. 'hosts' is left out, because it fails on most machines.
oldest_part() {
    awk '!/^#/ && $2 != "replay" && $1 != "hosts" && (!part || $4 < time) { part = $1; time = $4 } END { print part }' \
        "$results"
}

# Prints why each part does not vouch for the given commit, with the command to run. Only the changelog and the results
# may have changed since a pass.
unfit_parts() {
    local lines part state commit arguments
    lines=$(git show "$1:$results" 2>/dev/null | grep -v '^#') || echo "$1 has no $results"
    while read -r part state commit _ arguments; do
        case $state in
            '') ;;
            passed)
                git diff --quiet "$commit" "$1" -- . ":!$results" ':!CHANGELOG.md' 2>/dev/null ||
                    echo "$part last passed at $commit, which has other sources: .ci/run long $part"
                ;;
            failed | replay) echo "$part failed at $commit: .ci/run long $part${arguments:+ $arguments}" ;;
            *) echo "$part has no result: .ci/run long $part" ;;
        esac
    done <<<"$lines"
}
