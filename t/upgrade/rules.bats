#!/usr/bin/env bats
# The current programs read a masked position, a ledger with gaps, and its export.
# suite: ops

load ../lib/shell/common

@test "a log that was shipped with --omit and --mask is imported, and keeps its position" {
	local log
	tar x --zstd -f "$top/t/upgrade/rules/0.9.0.tar.zst"
	export BK_CLUSTER=local:$dir/store BK_CONFIG=$dir/config
	echo 'ensemble 1' >config
	start b1 with_ready_fd b1.ready bk-bookied --id b1 --listen 127.0.0.1:0 \
	    --journal b1 --data b1 --ready-fd 5
	await_ready b1
	bk-ledger import copy <app.export
	for log in app copy; do
		echo last | bk-add "$log"
		bk-read "$log" | tr -d '*' | cmp - <(seq -f 'line %g token=' 300; echo last)
		bk-ledger show "$(bk-ledger list -o '%l\n' "$log" | tail -n 1)" |
		    grep -E "\"3( -?[0-9]+){3} $(($(wc -c <app.log) - 1)) .* masks 1 "
	done
}
