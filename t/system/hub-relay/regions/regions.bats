#!/usr/bin/env bats
# Replication between regions: a message that is published in one region reaches
# the subscribers in all regions.
# stores: local
# limit: 240 s
# files: in memory

load ../../../lib/shell/common
load ../../../lib/shell/hubs
load ../../../lib/shell/regions

declare -gA key

@test "subscribers receive the messages of every region, with the region's name" {
	two_regions
	start_region_hub ams h1 --peer "fra=$fra"
	start_region_hub fra h1 --peer "ams=$ams"
	in_region fra hub-sub -s desk -c 0 news
	echo hello | in_region ams hub-pub news
	echo servus | in_region fra hub-pub news
	run -0 --separate-stderr in_region fra timeout 60 \
	    hub-sub -s desk -c 2 -o '%r %s\n' news
	[ "$(sort <<<"$output")" = $'ams hello\nfra servus' ]
}

# bats test_tags=slow
@test "replication keeps all messages in order when hubs are killed and links are cut" {
	create_regions ams fra
	start_wan ams -d 25
	start_wan fra -d 100 -s 1
	for hub in h1 h2; do
		start_wan_hub ams $hub --peer "fra=${wan_hubs[fra]}"
		start_wan_hub fra $hub --peer "ams=${wan_hubs[ams]}"
	done
	begin_traffic ams fra
	await_messages_from ams fra
	await_messages_from fra ams

	stop ams-h1 KILL
	stop fra-h2 KILL
	await_messages_from ams fra
	await_messages_from fra ams
	start_wan_hub ams h1 --peer "fra=${wan_hubs[fra]}"
	start_wan_hub fra h2 --peer "ams=${wan_hubs[ams]}"

	# Suspend both links, resume them, and then reset the connections of one.
	kill -USR1 "${pid[ams-wan]}" "${pid[fra-wan]}"
	await_messages_from ams ams
	await_messages_from fra fra
	kill -USR2 "${pid[ams-wan]}" "${pid[fra-wan]}"
	kill -HUP "${pid[ams-wan]}"
	await_messages_from ams fra
	await_messages_from fra ams
	end_traffic ams fra
	wait_until 60 is_linked ams fra
	wait_until 60 is_linked fra ams
}

@test "a running hub accepts a new region and its key after SIGHUP" {
	two_regions
	for region in ams fra; do
		key[$region]=$(hub-relay --keygen $region.key)
	done
	printf '%s\n' "ams ${key[ams]}" '127.0.0.1:* plain' >fra.peers
	cp plain ams.peers
	cp config ams.config
	start_region_hub ams h1 --key-file ams.key --peers-file ams.peers -C ams.config
	start_region_hub fra h1 --key-file fra.key --peers-file fra.peers \
	    --peer "ams=tcp://127.0.0.1:${port[ams-h1]}"
	in_region fra hub-sub -s desk -c 0 news
	wait_until 60 grep -q "region ams: .* rejected this program's key" fra-h1.log

	printf '%s\n' "fra ${key[fra]}" '127.0.0.1:* plain' >ams.peers
	echo "peer fra=$fra" >>ams.config
	kill -HUP "${pid[ams-h1]}"
	wait_until 60 is_linked ams fra
	echo hello | in_region ams hub-pub news
	run -0 --separate-stderr in_region fra timeout 60 \
	    hub-sub -s desk -c 1 -o '%r %s\n' news
	[ "$output" = 'ams hello' ]
}

# is_unlinked REGION OTHER: no shard of REGION replicates from OTHER.
is_unlinked() {
	in_region "$1" hub-relay --list regions -J |
	    jq -e --arg other "$2" 'select(.region == $other).followed == 0' \
		>/dev/null
}

# bats test_tags=ci
@test "SIGHUP applies a region's new address, and disconnects a region with a wrong key" {
	two_regions
	for region in ams fra; do
		key[$region]=$(hub-relay --keygen $region.key)
	done
	printf '%s\n' "ams ${key[ams]}" '127.0.0.1:* plain' >fra.peers
	cp plain ams.peers
	cp config ams.config
	echo "peer fra=$ams" >>ams.config
	start_region_hub ams h1 --key-file ams.key --peers-file ams.peers -C ams.config
	start_region_hub fra h1 --key-file fra.key --peers-file fra.peers --peer "ams=$ams"
	wait_until 60 grep -q 'region fra: .* has another name' ams-h1.log
	printf '%s\n' "fra ${key[fra]}" '127.0.0.1:* plain' >ams.peers
	sed -i "s|^peer .*|peer fra=$fra|" ams.config
	kill -HUP "${pid[ams-h1]}"
	wait_until 60 is_linked ams fra

	sed -i "s|^fra .*|fra ${key[ams]}|" ams.peers
	echo 'peer nonsense' >>ams.config
	kill -HUP "${pid[ams-h1]}"
	wait_until 60 grep -q 'error: --peer: expected' ams-h1.log
	echo "127.0.0.1:* ${key[ams]}" >to-ams
	hub-relay --key-file fra.key --peers-file to-ams --hub "$ams" \
	    --list regions
	sed -i '$d' ams.config
	kill -HUP "${pid[ams-h1]}"
	wait_until 60 is_unlinked ams fra
	wait_until 60 grep -q 'may be impersonating the peer' ams-h1.log
}

# is_linked_except_one_shard REGION OTHER: all shards of REGION except one
# replicate from OTHER.
is_linked_except_one_shard() {
	in_region "$1" hub-relay --list regions -J | jq -e --arg other "$2" '
		select(.region == $other) | .followed == .shards - 1' >/dev/null
}

@test "replication of a shard starts when the remote hub has finished opening it" {
	two_regions
	start_region_hub fra h1 --peer "ams=$ams"
	in_region fra hub-sub -s desk -c 0 news
	# Suspend the bookie first. Otherwise it could be suspended while it
	# holds the metadata store's lock to remove the killed hub's session.
	in_region fra suspend_process fra-b
	stop fra-h1 KILL
	in_region fra launch_hub fra-h1 --region fra --peers-file plain \
	    --peer "ams=$ams"
	start_region_hub ams h1 --peer "fra=$fra"
	wait_until 60 is_linked_except_one_shard ams fra
	kill -CONT "${pid[fra-b]}"
	wait_until 60 is_linked ams fra
}

@test "an invalid --peer exits 78" {
	for peer in fra =tcp://a:1 fra= fra=a:1 fra=tcp://a:1,b ams=tcp://a:1; do
		run --separate-stderr -78 hub-relay -t --region ams --peer "$peer"
		[[ $stderr = "hub-relay: error: --peer: "* ]]
	done
	hub-relay -t --listen 4080 --region ams --peer fra=tcp://a:1,unix:b --peer lhr=tcp://a:1
}

# bats test_tags=ci
@test "a hub reports a remote region with another shard count or an unknown host" {
	two_regions
	start_region_hub ams h1 --peer "fra=$fra"
	in_region fra start_hub fra-h1 --region fra --shards 8 \
	    --peers-file plain --peer "ams=$ams"
	wait_until 60 grep -q \
	    'region fra: cannot replicate .*: the two regions assign topics' ams-h1.log
	in_region ams hub-relay --list regions | grep -q '^fra	its topics are spread'
	in_region ams start ams-h2 with-names hub-relay --region ams --shards 16 \
	    --listen "127.0.0.1:$(free_port)" --peers-file plain \
	    --peer rom=tcp://nobody.invalid:4080
	wait_until 60 grep -q 'region rom: tcp://nobody.invalid:4080: unknown host' \
	    ams-h2.log
}

# fake_apache_hub PORT: sends each client the response that an Apache Hedwig hub
# gives to an unknown request.
fake_apache_hub() {
	exec perl -MIO::Socket::INET -e '
	    my $l = IO::Socket::INET->new(LocalAddr => "127.0.0.1:$ARGV[0]",
		Listen => 5, ReuseAddr => 1) or die "$!";
	    my @all;
	    while (my $s = $l->accept) {
		syswrite $s, "\0\0\0\7\10\1\20\221\3\30\0";
		push @all, $s;
	    }' "$1"
}

# bats test_tags=ci
@test "replication switches protocol when a region replaces Apache Hedwig with hub-relay" {
	two_regions
	start apache fake_apache_hub "${port[fra-h1]}"
	start_region_hub ams h1 --peer "fra=$fra"
	in_region ams hub-sub -s desk -c 0 news
	wait_until 60 grep -q 'region fra: runs Apache Hedwig' ams-h1.log
	in_region ams hub-sub -s audit -c 0 --match 'orders.*'
	wait_until 60 grep -q 'region fra: Apache Hedwig does not support patterns' ams-h1.log
	stop apache
	start_region_hub fra h1 --peer "ams=$ams"
	wait_until 60 grep -q 'region fra: no longer runs Apache Hedwig' ams-h1.log
	wait_until 60 is_linked ams fra
	echo servus | in_region fra hub-pub news
	run -0 --separate-stderr in_region ams timeout 60 \
	    hub-sub -s desk -c 1 -o '%r %s\n' news
	[ "$output" = 'fra servus' ]
	run -66 in_region fra hub-sub -s __ams --lag news
}

# bats test_tags=slow
@test "a restored region gets lost remote messages again, and no message is duplicated" {
	two_regions
	start_ams() {
		in_region ams start_bookie ams-b
		start_region_hub ams h1 --peer "fra=$fra" "$@"
	}
	start_region_hub ams h1 --peer "fra=$fra"
	start_region_hub fra h1 --peer "ams=$ams"
	for region in ams fra; do
		in_region $region hub-sub -s x -c 0 news
	done
	for region in ams fra; do
		in_region $region hub-pub -m "old from $region" news
	done
	wait_until 60 is_caught_up ams fra
	wait_until 60 is_caught_up fra ams
	stop ams-h1
	stop ams-b
	mkdir backup
	cp -a ams ams-b backup

	start_ams
	# Lose more messages than ams will receive from fra before fra detects
	# the loss.
	printf 'lost from ams\n%.0s' 1 2 3 | in_region ams hub-pub news
	in_region fra hub-pub -m 'new from fra' news
	wait_until 60 is_caught_up ams fra
	wait_until 60 is_caught_up fra ams
	stop ams-h1 KILL
	stop ams-b KILL
	rm -r ams ams-b
	mv backup/* .

	# Publish while fra is suspended, so that new messages reuse the ids of
	# the lost ones.
	in_region fra suspend_process fra-h1
	start_ams
	printf 'next from ams\n%.0s' 1 2 3 4 5 | in_region ams hub-pub news
	kill -CONT "${pid[fra-h1]}"
	wait_until 60 grep -q \
	    'region ams: cannot replicate .*: the remote region was restored' fra-h1.log
	stop ams-h1
	stop ams-b
	start_ams --restored
	in_region ams hub-pub -m 'new from ams' news
	run -0 --separate-stderr in_region ams timeout 60 \
	    hub-sub -s x -c 9 -o '%r %s\n' news
	[ "$(sort <<<"$output")" = "ams new from ams
ams next from ams
ams next from ams
ams next from ams
ams next from ams
ams next from ams
ams old from ams
fra new from fra
fra old from fra" ]
	run -0 --separate-stderr in_region fra timeout 60 \
	    hub-sub -s x -c 12 -o '%r %s\n' news
	[ "$(sort <<<"$output")" = "ams lost from ams
ams lost from ams
ams lost from ams
ams new from ams
ams next from ams
ams next from ams
ams next from ams
ams next from ams
ams next from ams
ams old from ams
fra new from fra
fra old from fra" ]
}

# bats test_tags=ci
@test "subscribers that stay running during a restore receive all new messages" {
	create_regions ams
	start_ams() {
		in_region ams start_bookie ams-b
		start_region_hub ams h1 "$@"
	}
	stop_ams() {
		stop ams-h1
		stop ams-b
	}
	start_region_hub ams h1
	in_region ams hub-sub -s x -c 0 news
	in_region ams start named hub-sub -s x --ack=write news
	in_region ams start live hub-sub news
	wait_until 60 has_subscribers 2
	seq 1 10 | in_region ams hub-pub news
	wait_until 60 grep -qx 10 named.out
	stop_ams
	mkdir backup
	cp -a ams ams-b backup

	start_ams
	seq 11 20 | in_region ams hub-pub news
	wait_until 60 grep -qx 20 named.out
	wait_until 60 grep -qx 20 live.out
	stop_ams
	rm -r ams ams-b
	mv backup/* .

	# Both subscribers must reconnect before the first new message is
	# published.
	start_ams --restored
	wait_until 60 has_subscribers 2
	seq 21 25 | in_region ams hub-pub news
	for name in named live; do
		wait_until 60 grep -qx 25 $name.out
		seq 1 25 | cmp - $name.out
	done
	wait_until 60 eval '[ "$(in_region ams hub-sub -s x --lag news)" = 0 ]'
}

@test "a region from bk-ledger restore needs no option to rejoin its peer" {
	two_regions
	start_region_hub ams h1 --peer "fra=$fra"
	start_region_hub fra h1 --peer "ams=$ams"
	in_region fra hub-sub -s x -c 0 news
	in_region ams hub-sub -s y -c 0 news
	in_region ams hub-pub -m old news
	in_region ams bk-ledger backup saved
	in_region ams hub-pub -m lost news
	in_region ams hub-sub -s y -c 2 -o '%K %s\n' news >keys
	[ "$(in_region fra timeout 60 hub-sub -s x -c 2 news | xargs)" = 'old lost' ]
	restore_region ams saved
	start_region_hub ams h1 --peer "fra=$fra"
	# A message from the peer gets the id of the lost one, but not its key.
	in_region fra hub-pub -m remote news
	in_region ams timeout 60 hub-sub -s y -c 2 -o '%K %s\n' news >>keys
	[ "$(sort -u keys | cut -d ' ' -f 2 | sort | xargs)" = 'lost old remote' ]
	[ "$(cut -d ' ' -f 1 keys | sort -u | wc -l)" -eq 3 ]
	in_region ams hub-pub -m new news
	[ "$(in_region fra timeout 60 hub-sub -s x -c 2 news | xargs)" = 'remote new' ]
}

@test "jobs from a linked region keep their keys through a restore" {
	local round fields
	two_regions
	start_region_hub ams h1 --peer "fra=$fra"
	start_region_hub fra h1 --peer "ams=$ams"
	in_region ams hub-sub -s x -c 0 news
	wait_until 60 is_caught_up fra ams
	in_region ams bk-ledger backup saved
	for round in 1 2; do
		if [ $round = 2 ]; then
			wait_until 60 is_caught_up fra ams
			restore_region ams saved
			start_region_hub ams h1 --peer "fra=$fra"
		fi
		in_region ams hub-pub -m local$round news
		in_region ams hub-pub --delay 1ms -m local-delayed$round news
		in_region fra hub-pub -m remote$round news
		in_region fra hub-pub --delay 1ms -m remote-delayed$round news
		in_region ams timeout 60 hub-sub -s x -c $((2 + 2 * round)) -o '%K %s %i %I\n' news >>seen
	done
	awk '$3 != $4 { exit 1 }' seen
	for fields in 1 2 1,2; do
		[ "$(cut -d ' ' -f $fields seen | sort -u | wc -l)" -eq 8 ]
	done
}

@test "a linked region gets the new messages of a restored one whose clock went back" {
	two_regions
	start_region_hub ams h1 --peer "fra=$fra"
	start_region_hub fra h1 --peer "ams=$ams"
	in_region fra hub-sub -s x -c 0 news
	in_region ams hub-pub -m old news
	in_region ams bk-ledger backup saved
	stop ams-h1
	LD_PRELOAD=$build/t/preload/clock_jump.so start_region_hub ams h1 --peer "fra=$fra"
	in_region ams hub-pub -m lost news
	[ "$(in_region fra timeout 60 hub-sub -s x -c 2 news | xargs)" = 'old lost' ]
	restore_region ams saved
	start_region_hub ams h1 --peer "fra=$fra"
	in_region ams hub-pub -m new news
	[ "$(in_region fra timeout 60 hub-sub -s x -c 1 news)" = new ]
}

has_subscribers() {
	[ "$(metric ams-h1 subscribers)" -eq "$1" ]
}
