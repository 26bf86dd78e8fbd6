#!/usr/bin/env bats
# Runs the examples that examples.bats cannot type, and gives others the harder cases that a
# new account lacks, such as a killed writer.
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

@test "bk-ship(1) example: each line is stored once" {
	seq 1 9 >app.log
	run_block bk-ship.1 1
	seq 10 19 >>app.log
	run_block bk-ship.1 1
	bk-read app | cmp - app.log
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

# on_zookeeper: copies the example that names ZooKeeper, with this test's server and folder.
on_zookeeper() {
	grep zk:// | sed -E "s|zk1[,a-z0-9]*/|$ZK/|; s, /srv/, $dir/,; s/^[ \$]*/exec /
	    s/--listen [0-9]+/--listen 127.0.0.1:0/"
}

@test "the examples of --help that need ZooKeeper, and the hub-relay(8) examples, work" {
	start_zookeeper
	printf '%s 1\n' ensemble write-quorum ack-quorum >config
	export BK_CLUSTER=zk://$ZK/ledgers BK_CONFIG=$dir/config
	sh -ec "$(bk-ledger cluster --help | on_zookeeper)"
	start bookie sh -c "$(bk-bookied --help | on_zookeeper)"
	wait_until 60 grep -q serving bookie.log
	start first sh -c "$(hub-relay --help | on_zookeeper)"
	wait_until 60 hub-pub --probe health
	start second sh -c "$(page_block hub-relay.8 1 | on_zookeeper)"
	wait_until 60 eval '[ "$(hub-relay --list hubs | wc -l)" = 2 ]'
	display hub-relay.8 EXAMPLES |
	    sed "s,^systemctl \(kill .*\) hub-relay;,\1 ${pid[first]};," >script
	bash -e script
	wait_until 60 eval 'hub-relay --list hubs | grep -P "\t${pid[first]}\t.*\t0$"'
	hub-pub --probe health
}

@test "the example of bk-gate --help keeps an existing key and peers file" {
	bk-gate --help | grep -e --keygen >script
	sh script
	grep -q '^server [^ ]' peers
	cp peers before
	run ! sh script
	cmp peers before
	rm key
	sh script
	head -n 1 peers | cmp - before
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

@test "hub-pub(1): a field of -i ends at its first separator" {
	subscribed eu
	[ "$(echo eu:a:b | hub-pub -i %t:%s -o '%t %s')" = 'eu a:b' ]
}

# run_queue_example TITLE [N]: like run_block, for the Nth display under a heading of
# bk-queues(7).
run_queue_example() {
	display bk-queues.7 "$@" >script
	[ -s script ]
	run -0 --separate-stderr bash -e script
}

@test "bk-queues(7) examples: dead letters are processed separately, and discarded" {
	hub-sub -s billing -c 0 orders
	seq 1 3 | hub-pub orders
	# shellcheck disable=SC2016 # for the script
	printf '#!/bin/sh\n[ -e fixed ] && [ "$HUB_ID" != 2 ] || exit 65\ncat\n' >charge
	chmod +x charge
	hub-sub -s billing --drain --dead-letter orders.dead orders -- ./charge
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
	run_queue_example 'Running dead letters again' 2
	[ "$(hub-sub -s billing --peek orders | xargs)" = '3 5' ]
	[ "$(hub-sub -s dead-letter --peek orders.dead)" = 1 ]
	run_block hub-sub.1 8
	[ "$(hub-sub -s billing --peek orders | xargs)" = '3 5 1' ]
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

@test "bk-ledger-status(1) example: the fix for a read-only bookie is printed" {
	bk-add -q -m line app
	bk-ledger bookie --read-only b3
	display bk-ledger-status.1 EXAMPLES | bash -e | grep -e '--writable b3'
}

@test "bk(7) example: the peers file is valid" {
	new_cluster
	bk-bookied --keygen key
	display bk.7 'Keys and peers' 2 >peers
	[ -s peers ]
	bk-bookied -t --data data --key-file key --peers-file peers
}

@test "bk_interrupt(3) example: the fragments compile" {
	{
		printf '#include <%s.h>\n' bk err signal
		plain bk_interrupt.3 | sed -n '/^EXAMPLES/,/^SEE ALSO/p' |
		    sed -n '/static struct/,/signal(SIGINT/ { s/^ *\.\.\.$/int main(void) {/; p; }'
		echo '}'
	} >interrupt.c
	cc -Wall -Werror -fsyntax-only -I "$top/lib/api" interrupt.c
}

@test "the structures of bk_publish(3) have the members that bk.h declares" {
	sed -n '/^struct bk_.* {/,/^};/p' "$top/man/bk_publish.3" >members
	[ -s members ]
	run -1 grep -vxFf <(sed -E 's,\s*/\*.*,,' "$top/lib/api/bk.h") members
}
