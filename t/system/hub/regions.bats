#!/usr/bin/env bats
# Regions: what is published in one reaches the subscribers of all.
# stores: local
# limit: 240 s

# shellcheck disable=SC2154 # variables of lib
load ../../lib/shell/common
load ../../lib/shell/hubs
load ../../lib/shell/regions

declare -gA key

@test "subscribers get what any region published, with its name" {
	found ams fra
	at ams h1; ams=$address
	at fra h1; fra=$address
	hub_of ams h1 --peer "fra=$fra"
	hub_of fra h1 --peer "ams=$ams"
	in_region fra hub-sub -s desk -c 0 news
	echo hello | in_region ams hub-pub news
	echo servus | in_region fra hub-pub news
	run -0 --separate-stderr in_region fra timeout 60 \
	    hub-sub -s desk -c 2 -o '%r %s\n' news
	[ "$(sort <<<"$output")" = $'ams hello\nfra servus' ]
}

@test "hubs die and lines are cut, and each message comes once and in order" {
	found ams fra
	line ams -d 25
	line fra -d 100 -s 1
	for hub in h1 h2; do
		far_hub_of ams $hub --peer "fra=${far[fra]}"
		far_hub_of fra $hub --peer "ams=${far[ams]}"
	done
	begin_traffic ams fra
	hears ams fra
	hears fra ams

	stop ams-h1 KILL
	stop fra-h2 KILL
	hears ams fra
	hears fra ams
	far_hub_of ams h1 --peer "fra=${far[fra]}"
	far_hub_of fra h2 --peer "ams=${far[ams]}"

	kill -USR1 "${pid[ams-line]}" "${pid[fra-line]}"
	hears ams ams
	hears fra fra
	kill -USR2 "${pid[ams-line]}" "${pid[fra-line]}"
	kill -HUP "${pid[ams-line]}"
	hears ams fra
	hears fra ams
	end_traffic ams fra
	wait_until 60 is_linked ams fra
	wait_until 60 is_linked fra ams
}

@test "a region is spoken to by its key, and joins while the others run" {
	found ams fra
	for region in ams fra; do
		key[$region]=$(hub-relay --keygen $region.key)
	done
	printf '%s\n' "ams ${key[ams]}" '127.0.0.1:* plain' >fra.peers
	cp plain ams.peers
	cp config ams.config
	at fra h1; fra=$address
	hub_of ams h1 --key-file ams.key --peers-file ams.peers -C ams.config
	hub_of fra h1 --key-file fra.key --peers-file fra.peers \
	    --peer "ams=tcp://127.0.0.1:${port[ams-h1]}"
	in_region fra hub-sub -s desk -c 0 news
	wait_until 60 grep -q 'region ams: .* does not let in our key' fra-h1.log

	printf '%s\n' "fra ${key[fra]}" '127.0.0.1:* plain' >ams.peers
	echo "peer fra=$fra" >>ams.config
	kill -HUP "${pid[ams-h1]}"
	wait_until 60 is_linked ams fra
	echo hello | in_region ams hub-pub news
	run -0 --separate-stderr in_region fra timeout 60 \
	    hub-sub -s desk -c 1 -o '%r %s\n' news
	[ "$output" = 'ams hello' ]
}

# is_apart REGION OTHER: no shard there follows the other one.
is_apart() {
	in_region "$1" hub-relay --list regions -J |
	    jq -e --arg other "$2" 'select(.region == $other).followed == 0' \
		>/dev/null
}

@test "a region is found at another address, and left when its key is not known" {
	found ams fra
	for region in ams fra; do
		key[$region]=$(hub-relay --keygen $region.key)
	done
	printf '%s\n' "ams ${key[ams]}" '127.0.0.1:* plain' >fra.peers
	cp plain ams.peers
	cp config ams.config
	at ams h1; ams=$address
	at fra h1; fra=$address
	echo "peer fra=$ams" >>ams.config
	hub_of ams h1 --key-file ams.key --peers-file ams.peers -C ams.config
	hub_of fra h1 --key-file fra.key --peers-file fra.peers --peer "ams=$ams"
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
	wait_until 60 is_apart ams fra
	wait_until 60 grep -q 'someone else may be answering' ams-h1.log
}

# follows_but_one REGION OTHER: all shards there follow the other one, but for one.
follows_but_one() {
	in_region "$1" hub-relay --list regions -J | jq -e --arg other "$2" '
		select(.region == $other) | .followed == .shards - 1' >/dev/null
}

@test "a shard that takes long to open there is followed as soon as it has" {
	found ams fra
	at ams h1; ams=$address
	at fra h1; fra=$address
	hub_of fra h1 --peer "ams=$ams"
	in_region fra hub-sub -s desk -c 0 news
	# First: it cleans up after the hub, and would hold the store for ever.
	in_region fra stand_still fra-b
	stop fra-h1 KILL
	in_region fra launch_hub fra-h1 --region fra --peers-file plain \
	    --peer "ams=$ams"
	hub_of ams h1 --peer "fra=$fra"
	wait_until 60 follows_but_one ams fra
	kill -CONT "${pid[fra-b]}"
	wait_until 60 is_linked ams fra
}

@test "a peer that makes no sense is refused at the start" {
	for peer in fra =tcp://a:1 fra= fra=a:1 fra=tcp://a:1,b ams=tcp://a:1; do
		run --separate-stderr -78 hub-relay -t --region ams --peer "$peer"
		[[ $stderr = "hub-relay: error: --peer: "* ]]
	done
	hub-relay -t --region ams --peer fra=tcp://a:1,unix:b --peer lhr=tcp://a:1
}

@test "regions that cannot follow each other say why" {
	found ams fra
	at ams h1; ams=$address
	at fra h1; fra=$address
	hub_of ams h1 --peer "fra=$fra"
	in_region fra start_hub fra-h1 --region fra --shards 8 \
	    --peers-file plain --peer "ams=$ams"
	wait_until 60 grep -q 'region fra: not followed: its topics are spread' \
	    ams-h1.log
	in_region ams hub-relay --list regions | grep -q '^fra	its topics are spread'
	hub_of ams h2 --peer rom=tcp://nobody.invalid:4080
	wait_until 60 grep -q 'region rom: tcp://nobody.invalid:4080: unknown host' \
	    ams-h2.log
}

# apaches_hub PORT: answers as one of Apache's does to what it does not know.
apaches_hub() {
	exec perl -MIO::Socket::INET -e '
	    my $l = IO::Socket::INET->new(LocalAddr => "127.0.0.1:$ARGV[0]",
		Listen => 5, ReuseAddr => 1) or die "$!";
	    my @all;
	    while (my $s = $l->accept) {
		syswrite $s, "\0\0\0\7\10\1\20\221\3\30\0";
		push @all, $s;
	    }' "$1"
}

@test "hubs of ours that take the place of Apache's are followed" {
	found ams fra
	at ams h1; ams=$address
	at fra h1; fra=$address
	start apache apaches_hub "${port[fra-h1]}"
	hub_of ams h1 --peer "fra=$fra"
	in_region ams hub-sub -s desk -c 0 news
	wait_until 60 grep -q "region fra: has hubs of Apache's" ams-h1.log
	stop apache
	hub_of fra h1 --peer "ams=$ams"
	wait_until 60 grep -q 'region fra: has no hubs of Apache' ams-h1.log
	wait_until 60 is_linked ams fra
	echo servus | in_region fra hub-pub news
	run -0 --separate-stderr in_region ams timeout 60 \
	    hub-sub -s desk -c 1 -o '%r %s\n' news
	[ "$output" = 'fra servus' ]
	run -66 in_region fra hub-sub -s __ams --lag news
}

# is_level REGION OTHER: the other one has all of its messages. Before it follows
# nobody knows what it lacks.
is_level() {
	is_linked "$2" "$1" && is_linked "$1" "$2" &&
	    in_region "$1" hub-relay --list regions -J |
	    jq -e --arg other "$2" 'select(.region == $other).lag_ms == 0' \
		>/dev/null
}

@test "a region that is restored gets what it lost of others, and nothing twice" {
	found ams fra
	at ams h1; ams=$address
	at fra h1; fra=$address
	begin_ams() {
		in_region ams start_bookie ams-b
		hub_of ams h1 --peer "fra=$fra" "$@"
	}
	hub_of ams h1 --peer "fra=$fra"
	hub_of fra h1 --peer "ams=$ams"
	for region in ams fra; do
		in_region $region hub-sub -s x -c 0 news
	done
	for region in ams fra; do
		in_region $region hub-pub -m "old of $region" news
	done
	wait_until 60 is_level ams fra
	wait_until 60 is_level fra ams
	stop ams-h1
	stop ams-b
	cp -a ams ams-b "$(mkdir backup && echo backup)"

	begin_ams
	# More than what ams gets of fra before fra sees what it lacks.
	printf 'lost of ams\n%.0s' 1 2 3 | in_region ams hub-pub news
	in_region fra hub-pub -m 'new of fra' news
	wait_until 60 is_level ams fra
	wait_until 60 is_level fra ams
	stop ams-h1 KILL
	stop ams-b KILL
	rm -r ams ams-b
	mv backup/* .

	# As many again before fra looks: their ids are those of what was lost.
	in_region fra stand_still fra-h1
	begin_ams
	printf 'next of ams\n%.0s' 1 2 3 4 5 | in_region ams hub-pub news
	kill -CONT "${pid[fra-h1]}"
	wait_until 60 grep -q 'region ams: not followed: it was restored' fra-h1.log
	stop ams-h1
	stop ams-b
	begin_ams --restored
	in_region ams hub-pub -m 'new of ams' news
	run -0 --separate-stderr in_region ams timeout 60 \
	    hub-sub -s x -c 9 -o '%r %s\n' news
	[ "$(sort <<<"$output")" = "ams new of ams
ams next of ams
ams next of ams
ams next of ams
ams next of ams
ams next of ams
ams old of ams
fra new of fra
fra old of fra" ]
	run -0 --separate-stderr in_region fra timeout 60 \
	    hub-sub -s x -c 12 -o '%r %s\n' news
	[ "$(sort <<<"$output")" = "ams lost of ams
ams lost of ams
ams lost of ams
ams new of ams
ams next of ams
ams next of ams
ams next of ams
ams next of ams
ams next of ams
ams old of ams
fra new of fra
fra old of fra" ]
}

@test "subscribers who wait while their region is restored get all that is new" {
	found ams
	begin_ams() {
		in_region ams start_bookie ams-b
		hub_of ams h1 "$@"
	}
	end_ams() {
		stop ams-h1
		stop ams-b
	}
	hub_of ams h1
	in_region ams hub-sub -s x -c 0 news
	in_region ams start named hub-sub -s x --ack=write news
	in_region ams start live hub-sub news
	wait_until 60 are_served 2
	seq 1 10 | in_region ams hub-pub news
	wait_until 60 grep -qx 10 named.out
	end_ams
	cp -a ams ams-b "$(mkdir backup && echo backup)"

	begin_ams
	seq 11 20 | in_region ams hub-pub news
	wait_until 60 grep -qx 20 named.out
	wait_until 60 grep -qx 20 live.out
	end_ams
	rm -r ams ams-b
	mv backup/* .

	# Before the first new message each of them has to be there again.
	begin_ams --restored
	wait_until 60 are_served 2
	seq 21 25 | in_region ams hub-pub news
	for name in named live; do
		wait_until 60 grep -qx 25 $name.out
		seq 1 25 | cmp - $name.out
	done
	wait_until 60 eval '[ "$(in_region ams hub-sub -s x --lag news)" = 0 ]'
}

are_served() {
	[ "$(figure ams-h1 .subscribers)" -eq "$1" ]
}
