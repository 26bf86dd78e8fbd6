#!/usr/bin/env bats
# Messages are compressed between hubs and their publishers, subscribers and other regions.
# files: in memory

# shellcheck disable=SC2154 # the libraries set variables
load ../../lib/shell/common
load ../../lib/shell/regions
load ../../lib/shell/sites
load ../../lib/shell/traffic

@test "loopback is compressed only for a client that asks for it" {
	tapped_hub
	transfer
	is_plain up down
	transfer --compression zstd
	is_compressed up down
	prints_nothing hub-pub --compression zstd -m lone t
	[ "$(hub-sub --compression zstd -s x -c 1 t)" = lone ]
}

@test "a hub can ask for compression, and either side can refuse it" {
	tapped_hub --compression zstd
	transfer
	is_compressed up down
	transfer --compression none
	is_plain up down
	stop h1
	start_hub h1 --advertise "$tap" --compression none
	transfer --compression zstd
	is_plain up down
}

@test "the library follows the setting compression" {
	tapped_hub
	echo 'compression zstd' >>config
	library-copy receive t x 0
	seq -f %01000g 100 >lines
	library-copy publish t <lines
	library-copy receive t x 100 | cmp - lines
	is_compressed up down
}

@test "the largest message is compressed, and random data does not grow" {
	tapped_hub --compression zstd
	printf '%01048576d\n' 1 >lines
	transfer
	is_compressed up down
	random_lines 500 1000 >lines
	transfer
	has_percent 99 102 up down
}

@test "messages that are delivered one by one are compressed together" {
	tapped_hub --compression zstd
	sed -i 300q lines
	hub-sub -s x -c 0 t
	hub-sub -s y -c 0 t
	hub-pub --window 1 t lines
	: >down
	hub-sub -s x --drain t | cmp - lines
	is_compressed down
	: >down
	hub-sub -s y --shared --window 300 --drain t | sort | cmp - lines
	is_compressed down
}

@test "encrypted connections are compressed" {
	echo "someone $(hub-relay --keygen client.key)" >server.peers
	echo "127.0.0.1:* $(hub-relay --keygen server.key)" >client.peers
	port[b1]=$(free_port)
	echo "127.0.0.1:${port[b1]} plain" >>server.peers
	tapped_hub --key-file server.key --peers-file server.peers
	transfer --key-file client.key --peers-file client.peers --compression zstd
	is_compressed up down
	run -1 grep -a line up down
}

@test "a hub closes a connection that sends a malformed compressed frame" {
	tapped_hub
	run -0 frame "$tap" send '0000000c 00 ffffffff0f 00 00 28b52ffd' end
	wait_until 60 grep -q 'not a valid Hedwig request' h1.log
	transfer --compression zstd
}

# through_regions: sends "lines" from ams to fra, each to the topic in its first word.
through_regions() {
	truncate -s 0 up down
	in_region ams hub-pub --hub "$ams" --compression none -i '%t %s' <lines
	in_region fra hub-sub -s x --topics topics -c "$(wc -l <lines)" -o '%t %s\n' >got
	has_all_lines
}

has_all_lines() { sort -s -k1,1 got | cmp - <(sort -s -k1,1 lines); }

# These functions write "lines" for the topics t0 to t9 in rotation. The same random text
# in each topic would shrink only if the topics were compressed together.
similar_lines() { seq 10000 | awk '{ printf "t%d %0100d\n", $1 % 10, $1 }' >lines; }
copied_lines() {
	head -c 30000 /dev/urandom | base64 -w 400 |
	    awk '{ for (i = 0; i < 10; i++) print "t" i, $0 }' >lines
}

through_hub() {
	truncate -s 0 up down
	hub-pub -i '%t %s' <lines
	hub-sub -s x --topics topics --drain -o '%t %s\n' >got
	has_all_lines
}

@test "the interleaved topics of a client are compressed separately" {
	tapped_hub --compression zstd
	seq -f t%g 0 9 >topics
	hub-sub -s x -c 0 --topics topics
	similar_lines
	through_hub
	is_compressed up down
	copied_lines
	through_hub
	has_percent 70 130 up down
}

@test "the interleaved topics of a region link are compressed separately" {
	two_regions
	start_tap ams-h1
	start_region_hub ams h1 --shards 1 --peer "fra=$fra" --peer-address "$tap"
	start_region_hub fra h1 --shards 1 --peer "ams=tcp://$tap" --compression zstd
	seq -f t%g 0 9 >topics
	in_region fra hub-sub -s x -c 0 --topics topics
	wait_until 60 is_linked fra ams
	similar_lines
	through_regions
	is_compressed down
	copied_lines
	through_regions
	has_percent 70 130 down
}

# crosses_compressed PORT: a client at the site transfers "lines" in few bytes.
crosses_compressed() {
	local before hub=--hub=tcp://$centre:$1
	at site hub-sub "$hub" -s x -c 0 t
	before=$(link_bytes site)
	at site hub-pub "$hub" t lines
	at site hub-sub "$hub" -s x --drain t | cmp - lines
	[ $(($(link_bytes site) - before)) -lt $(($(wc -c <lines) / 2)) ]
}

# bats test_tags=root,store:local
@test "another host gets compression by default, even through inetd's nowait mode" {
	new_centre
	new_site site
	new_cluster
	start b1 exec_at centre bk-bookied --data "$dir/b1" --listen 127.0.0.1:3181
	start h1 with_ready_fd h1.ready nsenter -n -t "${netns_pid[centre]}" \
	    hub-relay --ensemble 1 --listen "$centre:4080" --ready-fd 5
	await_ready h1
	echo "$centre:4081 stream tcp nowait root $build/bin/hub-relay hub-relay" \
	    "-C /dev/null --listen 4081 --hub tcp://$centre:4080" >inetd.conf
	start inetd exec_at centre /usr/sbin/inetd -i "$dir/inetd.conf"
	seq -f %0100g 10000 >lines
	crosses_compressed 4080
	crosses_compressed 4081
}
