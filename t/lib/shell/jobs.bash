# Helpers for tests of jobs, which use the subscription x and the topic t.
# Load after subs.bash.
# shellcheck shell=bash disable=SC2016,SC2034

# This command appends its message and try count to the file "ran". It then does
# what its argument says.
record=(sh -c 'm=$(cat); echo "$m $HUB_DELIVERY" >>ran; eval "$1"' sh)
await_go='until [ -e go ] || [ ! -e ran ]; do sleep 0.05; done'

lag_is() {
	[ "$(sub -s x --lag "${2:-t}")" = "$1" ]
}

has_lines() {
	[ -e "$2" ] && [ "$(wc -l <"$2")" -ge "$1" ]
}

ran_is() {
	[ "$(sort -V ran | paste -sd,)" = "$1" ] || { cat ran; false; }
}

dead_letters() {
	sub -s dead-letter --peek "${1:-dead}" | sort | paste -sd,
}
