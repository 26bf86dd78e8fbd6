# Every program of the build. Load after lib.
# shellcheck shell=bash disable=SC2154 # variables of lib

# Each program of the build, and each command of bk-ledger, one a line.
programs() {
	local p
	for p in "$build"/bin/*; do
		echo "${p##*/}"
	done
	bk-ledger --complete -- '' | sed 's/\t.*//; s/^/bk-ledger /'
}

# each FUNCTION: calls it with the words of each line of programs.
each() {
	local words
	while read -ra words; do
		"$1" "${words[@]}" </dev/null || fail "${words[*]}"
	done < <(programs)
}
