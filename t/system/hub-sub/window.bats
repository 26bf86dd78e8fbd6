#!/usr/bin/env bats
# The window of hub-sub: how far the hub delivers ahead of the acknowledgements
# across a slow link. Also the window of hub-pub.
# files: in memory

load ../../lib/shell/common
load ../../lib/shell/hubs

# set_delay MS [OPTION...]: starts or replaces the link to the hub, with this delay each way.
set_delay() {
	[ -z "${pid[wan]:-}" ] || stop wan
	start wan wan -d "$@" "${port[wan]}" "${port[h1]}"
	wait_until 60 test -s wan.out
}

# distant_hub: starts the hub h1 with the subscription x to the topic t. $far reaches
# the hub through the link.
distant_hub() {
	new_cluster
	printf 'ensemble 1\nwrite-quorum 1\nack-quorum 1\n' >config
	export BK_CONFIG=$dir/config
	start_bookies 1
	port[h1]=$(free_port)
	port[wan]=$(free_port)
	set_delay 0
	start_hub h1 --advertise "127.0.0.1:${port[wan]}"
	far=tcp://127.0.0.1:${port[wan]}
	hub-sub --hub "$far" -s x -c 0 t
}

# read_part MS N [OPTION...]: publishes 100,000 messages, of which a consumer reads
# exactly N with a delay of MS and then stalls. Returns when the hub has the
# acknowledgements.
read_part() {
	local delay=$1 n=$2
	shift 2
	distant_hub
	seq 100001 200000 >lines
	hub-pub --hub "$far" t lines
	set_delay "$delay"
	mkfifo pipe
	exec 7<>pipe
	start x sh -c 'exec "$@" >pipe 7<&-' sh hub-sub --hub "$far" -s x "$@" t
	# After this single line, each read counts at once.
	read -r -t 60 _ <&7
	wait_until 60 has_counted consumed 1
	timeout 60 head -c $(((n - 1) * 7)) <&7 | cmp - <(sed -n "2,${n}p" lines)
	wait_until 60 has_counted consumed "$n"
}

# has_counted METRIC N: the hub's counter has reached N.
has_counted() {
	[ "$(metric h1 "$1")" -ge "$2" ]
}

# bats test_tags=slow
@test "the default window grows across a slow link" {
	read_part 250 30000
	wait_until 60 has_counted delivered $((30000 + 4096 + 1))
	stop x KILL
	set_delay 0
	timeout 60 hub-sub --hub "$far" -s x --force --drain t |
	    cmp - <(tail -n +30001 lines)
}

# bats test_tags=slow
@test "an explicit --window is not exceeded across a slow link" {
	read_part 50 20000 --window 4096
	wait_until 60 has_counted delivered $((20000 + 4096))
	stop x KILL
	[ "$(metric h1 delivered)" -eq $((20000 + 4096)) ]
}

@test "the default window does not grow for a consumer that reads little" {
	read_part 50 1000
	wait_until 60 has_counted delivered $((1000 + 4096))
	stop x KILL
	[ "$(metric h1 delivered)" -eq $((1000 + 4096)) ]
}

# bats test_tags=slow
@test "hub-pub resends a grown window without loss or duplicates" {
	distant_hub
	seq 1200000 >lines
	set_delay 150
	start pub hub-pub --hub "$far" --compression zstd t lines
	wait_until 60 has_counted published 400000
	set_delay 0
	await pub
	[ "$status" -eq 0 ]
	hub-sub --hub "$far" -s x --drain t | cmp - lines
}

# The file "peak" has the memory in KiB. Sanitizers retain freed memory.
used_64_mb_at_most() {
	[[ $build = */san ]] || (($(<peak) <= 62500)) || fail "hub-pub used $(<peak) KiB"
}

# bats test_tags=store:local, slow
@test "hub-pub stays within 64 MB when it resends a grown window that compresses poorly" {
	stop_filling_memory
	distant_hub
	head -c 60000000 /dev/urandom | base64 -w 110 >lines
	set_delay 800 -w $((64 << 20))
	start pub /usr/bin/time -f %M -o peak hub-pub --hub "$far" --compression zstd t lines
	wait_until 120 has_counted published 500000
	set_delay 0
	await pub
	[ "$status" -eq 0 ]
	used_64_mb_at_most
	hub-sub --hub "$far" -s x --drain t | cmp - lines
}

# bats test_tags=store:local, slow
@test "hub-pub stays within 64 MB when a pipe leaves its batches half empty" {
	stop_filling_memory
	distant_hub
	set_delay 500
	python3 - <<-'END' |
	import fcntl, sys
	fcntl.fcntl(1, fcntl.F_SETPIPE_SZ, 32768)
	for i in range(60000):
	    sys.stdout.write(("a" * (80 + i * 37 % 70) + "\n") * 25)
	END
	    /usr/bin/time -f %M -o peak hub-pub --hub "$far" --compression zstd t
	used_64_mb_at_most
	has_counted published 1500000
}

# bats test_tags=store:local, slow
@test "hub-pub stays within 64 MB when it keeps long lines for --unacked" {
	stop_filling_memory
	distant_hub
	set_delay 200
	seq -f %033000g 4000 | /usr/bin/time -f %M -o peak \
	    hub-pub --hub "$far" --compression zstd --unacked rest t
	used_64_mb_at_most
	has_counted published 4000
}
