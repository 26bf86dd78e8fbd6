#!/usr/bin/env bats
# Runs the script of "make demo".
# suite: ops

# shellcheck disable=SC2154 # variables of bats and of common.bash
load ../lib/shell/common

# without_reaper COMMAND...: runs the command below a process 1 that waits only for it, so
# every daemon that exits remains a zombie.
without_reaper() {
	unshare --pid --fork --kill-child --mount-proc perl -e 'exit(system(@ARGV) != 0)' "$@"
}

# bats test_tags=root
@test "the demo shows logs and a queue, even if process 1 reaps no children" {
	seq 100 >sample
	DEMO_LOG=$dir/sample TMPDIR=$dir run -0 without_reaper "$top/.ci/demo"
	grep -x 'The output is identical to the log.' <<<"$output"
	[ "$(awk '/^    2025-..-.. / { print $2 }' <<<"$output" | xargs)" = '02:05:00 23:50:00 02:05:00' ]
	[ "$(grep -c 'at Cart.pay' <<<"$output")" = 2 ]
	[ "$(awk '/^    2025-..-..T/ { print $2, length($3) }' <<<"$output" | xargs)" = \
	    '1 2 9 15 24 40 0 0 0 0 5 8' ]
	grep -E '^    30  /pay   #+$' <<<"$output"
	[ "$(sed -n 's/^    sent //p' <<<"$output" | xargs)" = 'welcome reminder invoice' ]
	[[ ${lines[-1]} = *'Nothing is left running.' ]]
}

# bats test_tags=root
@test "a hub and bookies that are zombies are replaced" {
	{ declare -p idle_pipe; declare -f wait_until fail has_ended; } >script
	cat >>script <<-'END'
		hub-sub -s mailer -c 0 mail
		hub-pub -m before mail
		for server in $(hub-relay --list hubs | cut -f 3) \
		    $(bk-ledger bookies -o '%p\n' | grep -x '[1-9][0-9]*'); do
			kill -KILL "$server"
			wait_until 60 has_ended "$server"
		done
		grep -qs '^State:.Z' /proc/[0-9]*/status
		hub-pub -m after mail
		hub-sub -s mailer --drain mail
	END
	run -0 --separate-stderr without_reaper bash -e script
	[ "$output" = $'before\nafter' ]
}
