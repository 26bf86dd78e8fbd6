#!/usr/bin/env bats
# bk-server gives each further bookie of a single server a port on which it can listen.
# stores: local

# shellcheck disable=SC2154 # variables of common.bash
load ../../lib/shell/common

# bats test_tags=root
@test "a bookie's numeric name is its port only if that is an unprivileged port" {
	mkdir -p lib/bk-bookied-{2,1023,1024,70000}
	run -0 unshare -m bash -c 'mount --bind lib /var/lib && . "$1" &&
	    keys=. gate=logs:3180 own_host=logs further_bookie_lines /store' \
	    - "$top/bk-ledger/bk-server/single-server.sh"
	[ "$(grep 'listen [0-9]' <<<"$output")" = "$(printf 'bk-bookied@%s.listen %s\n' \
	    1023 3182 1024 1024 2 3183 70000 3184)" ]
}
