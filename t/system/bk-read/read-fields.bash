# read-fields.bash: stores entries, and checks their fields and the results of conditions.
# shellcheck shell=bash disable=SC2034,SC2154

stamp=2026-03-09T14:05:07.123456789Z
access='10.0.0.1 - amy [09/Mar/2026:14:05:07 +0100]'

# store ENTRY...: stores a new log, and names it in $log.
store() {
	log=log$((++logs))
	printf '%s\0' "$@" | bk-add -q0 "$log"
}

# has ENTRY WANT KEY...: the keys have the values in WANT, which "|" separates.
has() {
	local format got
	store "$1"
	printf -v format '%%{%s}|' "${@:3}"
	got=$(bk-read "${options[@]}" -o "${format%|}" "$log")
	[ "$got" = "$2" ] || fail "$1: got '$got', want '$2'"
}

# selects WANT OPTION...: bk-read selects the entries of $log with these ids, and does not warn.
selects() {
	run -0 --separate-stderr bk-read -o '%e ' "${@:2}" "$log"
	[[ ${output% } = "$1" && -z $stderr ]] || fail "${*:2}: got '$output', want '$1'; $stderr"
}

docker_line() { jq -cn --arg log "$1" "{\$log, stream: \"stdout\", time: \"$stamp\"}"; }
