#!/usr/bin/env bats
# Runs the examples in the programs' manual pages, and checks that they have the
# described effect.
# limit: 180 s
# files: in memory

# shellcheck disable=SC2030,SC2031,SC2154 # variables of bats and of common.bash
load ../../lib/shell/common
load ../../lib/shell/examples

# run_block PAGE N: runs the page's Nth example, which must succeed, and leaves its
# standard output in $output.
run_block() {
	page_block "$1" "$2" | commands >script
	[ -s script ]
	run -0 --separate-stderr bash -e script
}

@test "bk-read(1) example: -n 10 -F prints ten entries, and those of the next writer" {
	has_blocks bk-read.1 7
	seq 1 20 | bk-add -q app
	page_block bk-read.1 1 | commands >script
	start reader bash -e script
	wait_until 60 grep -qx 20 reader.out
	bk-add -m 21 app
	wait_until 60 grep -qx 21 reader.out
	[ "$(cat reader.out)" = "$(seq 11 21)" ]
}

@test "bk-read(1) example: --cursor reads only the new entries" {
	printf 'an ERROR\n  at main\nanother ERROR\n' | bk-add -q --multiline='^\S' app
	run_block bk-read.1 2
	[ "$output" = 2 ]
	bk-add -m 'a third ERROR' app
	run_block bk-read.1 2
	[ "$output" = 1 ]
}

# bats test_tags=extra
@test "bk-read(1) example: --raw restores a compressed archive" {
	echo text >file
	tar c file | zstd -q | bk-add -q --raw "backup-$(date +%F)"
	run_block bk-read.1 4
	[ "$output" = file ]
}

@test "bk-read(1) example: --since prints the recent entries with their times" {
	bk-add -q -m first setup
	with_clock -1h bk-add -m old app
	bk-add -m new app
	run_block bk-read.1 3
	[[ $output =~ ^[0-9-]{10}T[0-9:.]{12}Z\ new$ ]]
}

@test "bk-read(1) example: -F labels the lines of two logs" {
	bk-add -q -m one app
	page_block bk-read.1 5 | commands >script
	start reader bash -e script
	bk-add -m two web
	wait_until 60 grep -qx 'app: one' reader.out
	wait_until 60 grep -qx 'web: two' reader.out
}

@test "bk-ledger(1) example: status succeeds, and logs prints the log" {
	has_blocks bk-ledger.1 5
	bk-add -q -m one app
	page_block bk-ledger.1 1 | commands >script
	wait_until 60 eval 'bash -e script >printed'
	grep -q ^app printed
}

@test "bk-ledger(1) example: only logs whose writer was killed are closed" {
	local name
	for name in killed alive; do
		mkfifo "$name"
		start "$name" sh -c "exec bk-add -q -T $name <$name"
	done
	exec 7>killed 8>alive
	echo first >&7
	echo first >&8
	wait_until 60 test -s killed.out
	wait_until 60 test -s alive.out
	stop killed KILL
	run_block bk-ledger.1 3
	[ "$(bk-ledger list --names -o '%n %S\n')" = $'alive writing\nkilled ended' ]
	echo more >&8
	exec 7>&- 8>&-
	await alive
	[ "$status" -eq 0 ]
	[ "$(bk-read alive)" = $'first\nmore' ]
}

@test "bk-ledger(1) example: truncate deletes only ledgers older than 30 days" {
	echo old | bk-add -q app
	echo new | bk-add app
	run_block bk-ledger.1 2
	[ "$(bk-read app)" = $'old\nnew' ]
	mapfile -t ids < <(bk-ledger list app -o '%l\n')
	# Load a backdated dump into a second cluster. Both ledgers are then old enough,
	# but the last ledger of a log is always kept.
	bk-ledger dump | make_old >old
	export XDG_STATE_HOME=$dir/old.state
	bk-ledger load <old
	[ "$(bk-ledger list app | wc -l)" -eq 2 ]
	run_block bk-ledger.1 2
	[ "$(bk-ledger list app -o '%l\n')" = "${ids[1]}" ]
}

# make_old: filters a dump so that every ledger was created 31 days ago. The creation
# time is field 10 of the ledger metadata, directly before the custom metadata.
make_old() {
	# shellcheck disable=SC2016 # Perl variables
	perl -MMIME::Base64 -ape '
		sub varint {
			my ($n, $out) = (@_, "");
			while ($n > 127) {
				$out .= chr($n % 128 + 128);
				$n = int($n / 128);
			}
			return $out . chr $n;
		}
		if ($F[0] eq "ledger") {
			my $ago = varint((time - 31 * 86400) * 1000);
			my $record = decode_base64($F[2]);
			$record =~ s/\x50[\x80-\xff]{5}[\x00-\x7f]\x5a/\x50$ago\x5a/
			    or die "ledger metadata has no creation time";
			$_ = "ledger\t$F[1]\t" . encode_base64($record, "") . "\n";
		}'
}

@test "bk-ledger(1) example: the commands of the crontab succeed" {
	echo one | bk-add -q t
	page_block bk-ledger.1 4 | commands | sed "s/^[0-9][0-9* ]*//; s,/usr/local/bin,$build/bin," >script
	[ "$(tail -n 2 script)" = $'bk-ledger compact --recompress=30m\nbk-ledger index --match \'*\'' ]
	run -0 bash -e script
}

@test "bk-ledger(1) example: jq extracts all ledger ids" {
	echo one | bk-add -q t
	echo two | bk-add t
	run_block bk-ledger.1 5
	[ "$output" = "$(bk-ledger list -o '%l\n')" ]
}

@test "bk-add(1) examples: lines are stored, and -o prints their ids" {
	has_blocks bk-add.1 5
	run_block bk-add.1 1
	[ "$(bk-read numbers)" = "$(seq 1 1000)" ]
	run_block bk-add.1 2
	[ "$(bk-read events)" = 'deploy finished' ]
	run_block bk-add.1 3
	[[ ${lines[0]} =~ ^[0-9]+:0\ a$ ]]
	[ "${lines[1]}" = "${lines[0]/0 a/1 b}" ]
}

@test "bk-add(1) example: -0 and --raw preserve file names and archives" {
	mkdir -p work/sub
	cd work
	touch 'a file' $'a\nline' sub/x
	run_block bk-add.1 4
	cmp <(bk-read -0 paths | sort -z) <(find . -print0 | sort -z)
	bk-read --raw "backup-$(date +%F)" | tar t | grep -qx './a file'
}

@test "bk-add(1) example: a successful run leaves the --unacked file empty" {
	run_block bk-add.1 5
	[ "$(bk-read export)" = "$(seq 1 9)" ]
	[ ! -s rest ]
}

@test "bk-ship(1) example: each line is stored once" {
	has_blocks bk-ship.1 3
	seq 1 9 >app.log
	run_block bk-ship.1 1
	seq 10 19 >>app.log
	run_block bk-ship.1 1
	bk-read app | cmp - app.log
}

@test "bk-ship(1) example: -F ships a file that appears later" {
	mkdir logs
	page_block bk-ship.1 2 | commands | sed 's/^/exec /' >script
	start shipper bash -e script
	echo first >logs/access.log
	run -0 --separate-stderr bk-read --wait=60 -F -c 1 --match 'web.*.access.log'
	[ "$output" = first ]
}

@test "bk-ship(1) example: rotated versions are found in another directory" {
	mkdir old
	echo rotated >old/app.log.1
	touch -d yesterday old/app.log.1
	echo current >app.log
	run_block bk-ship.1 3
	[ "$(bk-read app)" = $'rotated\ncurrent' ]
	[ "$(bk-ledger logs -o %a app)" = $((30 * 86400000)) ]
}

@test "bk(7) example: an order is processed" {
	has_blocks bk.7 1
	printf '#!/bin/sh\ncat >>charged\n' >charge
	chmod +x charge
	page_block bk.7 1 | commands >script
	start orders bash -e script
	wait_until 60 grep -qx '{"id":1}' charged
}

three_up() {
	[ "$(bk-ledger bookies -o '%s\n' | grep -cx up)" -eq 3 ]
}

@test "bk-bookied(8) example: --local 3 starts three working bookies" {
	has_blocks bk-bookied.8 4
	page_block bk-bookied.8 1 | commands | sed 's/^/exec /' >script
	start local bash -e script
	wait_until 60 three_up
	echo hi | bk-add t
	[ "$(bk-read t)" = hi ]
	stop local
	[ "$status" -eq 0 ]
}

@test "bk-bookied(8) example: journal and data use separate directories" {
	start_zookeeper
	echo 'listen 127.0.0.1:0' >config
	export BK_CLUSTER=zk://$ZK/ledgers BK_CONFIG=$dir/config
	bk-ledger cluster init
	mkdir nvme srv
	page_block bk-bookied.8 2 | commands | sed "s/^bk-bookied/exec &/
	    s,zk1\,zk2\,zk3,$ZK,; s, /nvme/, $dir/nvme/,; s, /srv/, $dir/srv/," \
	    >script
	start bookie bash -e script
	wait_until 60 grep -q serving bookie.log
	echo hi | bk-add -E 1 -W 1 -A 1 t
	[ -n "$(ls nvme/bk/current/journal.*)" ]
	stop bookie
	[ "$status" -eq 0 ]
	[ -n "$(ls srv/bk/current)" ]
}

@test "bk-bookied(8) example: SIGUSR2 makes the bookie read-only" {
	new_cluster
	start_bookie b1
	page_block bk-bookied.8 3 | commands |
	    sed "s,^systemctl \(kill .*\) bk-bookied\$,\1 ${pid[b1]}," >script
	bash -e script
	is_read_only() {
		[ "$(bk-ledger bookies -o '%m\n')" = read-only ]
	}
	wait_until 60 is_read_only
}

@test "bk-bookied(8) example: --inspect prints the journal as JSON" {
	new_cluster
	start_bookie b1
	echo hi | bk-add -E 1 -W 1 -A 1 t
	# A clean exit would leave the journal empty.
	stop b1 KILL
	page_block bk-bookied.8 4 | commands |
	    sed "s,/srv/bk/current/journal,$dir/b1/journal/current/journal,
	    s,/srv/bk,$dir/b1/data," >script
	run -0 bash -e script
	jq -es 'any(.kind == "entry")' <<<"$output"
}

# subscribed TOPIC: creates the subscription "x" on TOPIC.
subscribed() {
	hub-sub -s x -c 0 "$1"
}

@test "hub-pub(1) examples: plain publishing, -i, --probe and --unacked work" {
	has_blocks hub-pub.1 4
	subscribed orders
	run_block hub-pub.1 1
	[ "$(hub-sub -s x -c 1 orders | cat)" = '{"id":1}' ]
	subscribed eu
	subscribed us
	run_block hub-pub.1 2
	[[ ${lines[0]} =~ ^eu\ [0-9]+$ && ${lines[1]} =~ ^us\ [0-9]+$ ]]
	run_block hub-pub.1 3
	[[ $output =~ ^[0-9]+\.[0-9]+$ ]]
	subscribed export
	run_block hub-pub.1 4
	[ "$(hub-sub -s x -c 9 export | cat)" = "$(seq 1 9)" ]
}

@test "hub-pub(1) examples: a delayed message is listed, and a field ends at its first separator" {
	subscribed calls
	subscribed eu
	display hub-pub.1 'Delayed messages' >script
	[ "$(bash -e script | cut -f 3)" = 'call back' ]
	[ "$(echo eu:a:b | hub-pub -i %t:%s -o '%t %s')" = 'eu a:b' ]
}

# run_queue_example TITLE [N]: like run_block, for the Nth display under a heading of
# bk-queues(7).
run_queue_example() {
	display bk-queues.7 "$@" >script
	[ -s script ]
	run -0 --separate-stderr bash -e script
}

# run_until N CONDITION...: starts the Nth example of hub-sub(1), which does not exit
# by itself, and waits until CONDITION succeeds.
run_until() {
	page_block hub-sub.1 "$1" | commands >script
	shift
	start forever bash -e script
	wait_until 60 "$@"
}

@test "hub-sub(1) examples: a command, -j, a pipe, --lag and --match work" {
	has_blocks hub-sub.1 9
	hub-sub -s billing -c 0 orders
	hub-sub -s index -c 0 docs
	hub-sub -s copy -c 0 orders
	seq 1 3 | hub-pub orders
	seq 1 8 | hub-pub docs
	run_block hub-sub.1 4
	[ "$output" = 3 ]
	printf '#!/bin/sh\ncat >>charged\n' >charge
	chmod +x charge
	seq 1 3 >all
	run_until 1 cmp -s charged all
	mkdir out
	# shellcheck disable=SC2016 # for the inner shell
	run_until 2 sh -c '[ "$(cat out/* | wc -c)" -eq 8 ]'
	run_until 3 grep -qx 3 forever.out
	run_block hub-sub.1 5
	hub-pub -m first orders.new
	[ "$(hub-sub -s audit --lag orders.new)" = 1 ]
	run_queue_example Patterns
	run -66 hub-sub -s audit --lag orders.new
}

@test "hub-sub(1) examples: dead letters are stored, listed, processed and discarded" {
	hub-sub -s billing -c 0 orders
	seq 1 3 | hub-pub orders
	# shellcheck disable=SC2016 # for the script
	printf '#!/bin/sh\n[ -e fixed ] && [ "$HUB_ID" != 2 ] || exit 65\ncat\n' >charge
	chmod +x charge
	# shellcheck disable=SC2016 # for the inner shell
	run_until 6 sh -c '[ "$(hub-sub -s billing --lag orders)" = 0 ]'
	run_block hub-sub.1 7
	[ "$(jq -r .payload <<<"$output")" = "$(seq 1 3)" ]
	touch fixed
	run_queue_example 'Running dead letters separately' 2
	[ "$(hub-sub -s redo --drain orders.dead | xargs)" = '1 2 3' ]
	# Repeating the command repeats no dead letter.
	run -73 bash -e script
	run_queue_example 'Running dead letters separately' 1
	[ "${lines[*]}" = '1 3' ]
	[ "$(hub-sub -s dead-letter --peek orders.failed)" = 2 ]
	[ "$(hub-sub -s dead-letter --lag orders.dead)" = 0 ]
	hub-pub -m 4 orders.dead
	run_block hub-sub.1 9
	prints_nothing hub-sub -s dead-letter --peek orders.dead
}

@test "hub-sub(1) examples: dead letters are requeued" {
	hub-sub -s billing -c 0 orders
	hub-pub -m 1 orders
	seq 2 5 | hub-pub -H customer=ann orders
	hub-sub -s billing --skip 2,4 orders
	hub-sub -s billing --drain --dead-letter orders.dead orders -- sh -c 'exit 65'
	run_queue_example 'Running dead letters again' 1
	[ "$(hub-sub -s billing --peek orders | xargs)" = '3 5' ]
	[ "$(hub-sub -s dead-letter --peek orders.dead)" = 1 ]
	run_block hub-sub.1 8
	[ "$(hub-sub -s billing --peek orders | xargs)" = '3 5 1' ]
}

@test "bk-queues(7) example: a failed message is delivered again" {
	has_displays bk-queues.7 8
	display bk-queues.7 'The rule' >printed
	commands <printed >script
	run -0 --separate-stderr bash -e script
	[ "$output" = "$(grep -v '^\$ ' printed)" ]
}

@test "bk-queues(7) example: a command chooses the delay of its retry" {
	display bk-queues.7 'The delay before a retry' >postpone
	subscribed orders
	hub-pub -m 1 orders
	run -75 hub-sub -s x --once orders -- sh postpone
	hub-sub -s x --list -J orders | jq -es '.[0].next_try.wait_ms | . > 900000 and . <= 1800000'
}

@test "bk-queues(7) example: the limit of a pattern changes, and its jobs stay" {
	hub-sub -s accounts --shared --in-order -c 0 --match 'customer.*'
	hub-pub -m opened customer.17
	display bk-queues.7 'Order among workers' >script
	bash -e script
	[ "$(hub-sub --list -J | jq .per_topic | xargs)" = '3 3' ]
	[ "$(hub-sub -s accounts --peek customer.17)" = opened ]
}

@test "bk-queues(7) example: the urgent job overtakes an older one" {
	display bk-queues.7 Priorities >printed
	commands <printed >script
	run -0 --separate-stderr bash -e script
	[ "$output" = "$(grep -v '^\$ ' printed)" ]
	[ "${lines[*]}" = 'password reset newsletter' ]
}

@test "bk-queues(7) example: only a seek before the oldest job repeats finished ones" {
	hub-pub --keep 1d orders
	subscribed orders
	seq 9 | hub-pub orders
	hub-sub -s x --skip 1-4,6-9 orders
	hub-sub -s x --seek 5 -c 0 orders
	[ "$(hub-sub -s x --peek orders)" = 5 ]
	[ "$(hub-sub -s x --seek 4 --drain orders)" = "$(seq 4 9)" ]
}

@test "bk-queues(7) example: only the job that kills its worker uses up its tries" {
	subscribed orders
	seq 4 | hub-pub orders
	# The worker is killed whenever job 3 runs. In two rounds, the others still run too.
	cat >job <<-'END'
		[ "$1" -gt 2 ] && [ "$HUB_ID" != 3 ] || exec sleep 600
		echo "$HUB_ID:$HUB_DELIVERY" >>finished
	END
	are_running() {
		[ "$(hub-sub -s x --list -o '%i %e %w\n' orders |
		    sed -n "s/ running .*:${pid[worker]}$//p" | xargs)" = "$1" ]
	}
	round=0
	for ids in '1 2 3 4' '1 2 3 4' 3; do
		start worker hub-sub -s x --wait -j 4 orders -- sh job $((++round))
		wait_until 60 are_running "$ids"
		stop worker KILL
	done
	hub-sub -s x --wait -j 4 --drain --max-tries 1 --dead-letter dead orders -- sh job 4
	[ "$(sort -u finished | xargs)" = '1:1 2:1 4:1' ]
	[ "$(hub-sub --peek dead)" = 3 ]
}
