# Helpers for tests that apply to every program. Load after common.
# shellcheck shell=bash disable=SC2154 # variables of common.bash

# programs: prints each built program and each bk-ledger command, one per line.
programs() {
	local p
	for p in "$build"/bin/*; do
		echo "${p##*/}"
	done
	bk-ledger --complete -- '' | sed 's/\t.*//; s/^/bk-ledger /'
}

# each FUNCTION: calls FUNCTION once for each line that "programs" prints, with
# the words of the line as arguments.
each() {
	local words
	while read -ra words; do
		"$1" "${words[@]}" </dev/null || fail "$1 failed for ${words[*]}"
	done < <(programs)
}
