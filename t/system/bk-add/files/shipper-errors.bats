#!/usr/bin/env bats
# "bk-ledger status" and the metrics name a shipper that runs but cannot read its input.
# limit: 300 s
# files: in memory

load ../../../lib/shell/common

# ship NAME PROGRAM ARGUMENT...: starts a shipper that must obey file modes, even as root.
ship() {
	local plain=()
	((EUID)) || plain=(setpriv '--bounding-set=-dac_override,-dac_read_search')
	start "$1" "${plain[@]}" "$2" -vv --host web1 "${@:3}"
	wait_until 60 grep -qa ': registered with' "$1.log"
}

# has_lines PATTERN N: the matching logs have N lines.
has_lines() {
	[ "$(bk-read --match "$1" | wc -l)" = "$2" ]
}

# are_failing LOG...: the metrics name the shippers of exactly these logs.
are_failing() {
	bk-ledger metrics >metrics.txt || return
	[ "$(sed -n 's/^bk_cluster_shipper_dead{shipper="\([a-z]*\).*/\1/p' metrics.txt |
	    sort | xargs)" = "$*" ]
}

# The pause keeps a minute of polling cheap.
is_any_failing() {
	sleep 2
	bk-ledger metrics | grep '^bk_cluster_shipper_dead{'
}

start_healthy_shippers() {
	local name
	for name in quiet rotated deleted restarted; do
		echo line >"$name/x"
		ship "$name" bk-ship -F "$name" "$name/x"
		wait_until 60 has_lines "$name" 1
	done
	mv rotated/x rotated/x.1
	rm deleted/x restarted/x
	stop restarted
	ship restarted bk-ship -F restarted restarted/x
	echo line >emptied/x
	bk-ship --plain --host web1 'emptied.%f' 'emptied/*'
	rm emptied/x
	ship emptied bk-ship -F 'emptied.%f' 'emptied/*'
	mkdir -p excluded/{open,private}
	echo line >excluded/open/x
	chmod 0 excluded/private
	ship excluded bk-ship -F --exclude private/ 'excluded.%f' 'excluded/*/*'
	ship idle bk-listen idle "unix:$dir/idle.socket"
}

start_failing_shippers() {
	echo line | tee denied/x some/x some/$'"\n\xff' closed/x
	chmod 0 some/\"* closed
	ship denied bk-ship -F denied denied/x
	wait_until 60 has_lines denied 1
	mv denied/x denied/x.1
	(umask 777; echo more >denied/x)
	ship some bk-ship -F 'some.%f' 'some/*'
	ship closed bk-ship -F 'closed.%f' 'closed/*'
	echo line | tee older/x older/x.1 older/x.2
	touch -d yesterday older/x.?
	chmod 0 older/x.?
	ship older bk-ship -F older older/x
	ship typo bk-ship -F typo typo/x
	stop typo
	ship typo bk-ship -F typo typo/x
	ship unmatched bk-ship -F 'unmatched.%f' 'unmatched/*'
	mkdir nojournal
	ship journal bk-journal -F journal -- -D nojournal
	ship full bk-listen --max-connections 1 full "unix:$dir/full.socket"
	start first socat -u "UNIX-CONNECT:$dir/full.socket" /dev/null
	start second socat -u "UNIX-CONNECT:$dir/full.socket" /dev/null
}

# All situations share one test, because each has to last a minute.
@test "an input error is reported after a minute and until it ends, but a quiet file never" {
	local began
	mkdir -p quiet rotated deleted restarted emptied denied some closed older typo unmatched
	bk-add -m line other
	start_healthy_shippers
	began=$SECONDS
	start_failing_shippers
	wait_until 150 is_any_failing
	((SECONDS - began >= 49))
	wait_until 90 are_failing closed denied full journal older some typo unmatched
	wait_until 60 eval 'bk-ledger status -J >status.json'
	jq -e '.shippers.input_errors == 8' status.json
	jq -r '.warnings[] | select(.check == "shippers") | .problem' status.json >problems
	grep -F 'denied/x: Permission denied' problems
	grep -F 'some/"\x0a\xff: Permission denied' problems
	grep 'could not read the older file .*/x.2: Permission denied' problems
	grep -F 'typo/x: the file has never existed' problems
	grep -F 'no journal files were found' problems
	grep -F 'full@web1:listen cannot ship its input: further senders' problems

	chmod 700 denied/x some/* closed excluded/private
	chmod 600 older/x.1
	rm older/x.2
	touch typo/x unmatched/x
	stop journal
	# Either sender may have connected first, and the other stays queued until that one ends.
	stop first || :
	stop second || :
	wait_until 90 are_failing
	wait_until 60 has_lines denied 2
	has_lines older 2
}
