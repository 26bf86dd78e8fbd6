# Checks who can access the files that the programs create. Load this file after common.bash.
# shellcheck shell=bash

# The format of find(1) that has_private_files reads.
# shellcheck disable=SC2034 # for the tests
mode_format='%y %m %u:%g %p\n'

# has_private_files OWNER [EXCEPTION...]: reads a listing in $mode_format. Each file, directory
# and socket must belong to OWNER and be closed to all others, unless it matches an exception.
# OWNER and the exceptions are patterns; each exception must match a whole line.
has_private_files() {
	local type mode owner path exception found=() n=0
	local -A used=()
	while read -r type mode owner path; do
		n=$((n + 1))
		for exception in "${@:2}"; do
			# shellcheck disable=SC2053 # a pattern
			[[ "$type $mode $owner $path" != $exception ]] || { used[$exception]=1 && continue 2; }
		done
		# shellcheck disable=SC2053 # a pattern
		[[ $type = l || ($mode = ?00 && $owner = $1) ]] || found+=("$type $mode $owner $path")
	done
	((n > 0)) || fail 'the listing is empty' || return
	((${#found[@]} == 0)) || fail "$(printf 'not private: %s\n' "${found[@]}")" || return
	for exception in "${@:2}"; do
		[[ -v used[$exception] ]] || fail "no file matches: $exception" || return
	done
}
