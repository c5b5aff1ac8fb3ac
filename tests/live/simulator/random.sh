#!/bin/bash
# random.sh BUILD [SEED…]: like compare.sh, with one random scenario for each seed. The default is BATON_SEED, or else
# three random seeds.
# shellcheck disable=SC2046,SC2086  # one word for each seed
[ $# -gt 1 ] || set -- "$1" ${BATON_SEED:-$(shuf -i 1-1000000 -n 3)}
# shellcheck source=tests/live/simulator/common
. "$(dirname "$0")/common"
[ $# -eq 2 ] || { echo "seeds: ${*:2}" && run_each "$@"; }
lab_enter systemd "$@"
seed=$2 file=$LAB_DIR/random.lua

# Rejects a scenario whose outcome depends on a race (its timing variants disagree), or in which no step runs. The last
# variant, 0, stays in the file.
is_comparable() { # CANDIDATE
    local variant outcome first=''
    for variant in {8..0}; do
        "$(dirname "$0")/generate" "$seed" "$1" "$variant" >"$file"
        player_simulate "$file" || return 0 # The simulator has found a bug, which player_compare reports.
        outcome=$(player_simulated_outcome)
        [[ $outcome == "${first:=$outcome}" && $outcome == server* ]] || return 1
    done
}

player_up
for ((candidate = 1; ; candidate++)); do
    ! is_comparable $candidate || break
    [ $candidate -lt 50 ] || lab_broken "the seed $seed gives no scenario without a race"
done
cat "$file"
player_compare "$file"
