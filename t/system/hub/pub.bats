#!/usr/bin/env bats
# hub-pub: what is published, what is said of it, and how it ends.
# stores: local zk
# limit: 300 s

# shellcheck disable=SC2030,SC2031,SC2154 # variables of bats and of lib
load ../../lib/shell/common

# Three bookies and a hub, with the quorums of a single machine, and a window for
# bk-add that is more than a hub's.
region() {
	new_cluster
	printf 'ensemble 2\nwrite-quorum 2\nack-quorum 2\nwindow 20000\n' >config
	export BK_CONFIG=$dir/config
	start_bookies 3
	start_hub h1
}

# subscribe TOPIC...: from now on x gets all of them.
subscribe() {
	hub-sub -s x -c 0 "$@"
}

# got TOPIC N [OPTION...]: the next N messages for x.
got() {
	local topic=$1 n=$2
	shift 2
	timeout 60 hub-sub -s x -c "$n" "$@" "$topic" | cat
}

@test "a line is a message, byte for byte" {
	region
	subscribe t
	printf 'one\n\ntwo\r\n\xff\0x\nlast' | hub-pub t
	got t 5 -0 >out
	cmp out <(printf 'one\0\0two\r\0\xff\0x\0last\0')
}

@test "any bytes come back in every framing" {
	region
	subscribe t
	head -c 300000 /dev/urandom >in
	hub-pub -w t <in
	got t 1 --raw | cmp - in
	hub-pub -w t in - <<<more
	got t 2 -o '%S ' >sizes
	[ "$(cat sizes)" = "300000 5 " ]
	printf 'a\nb\0c\0' | hub-pub -0 t
	got t 2 -0 | cmp - <(printf 'a\nb\0c\0')
	printf 'a;;b;;' | hub-pub -d ';;' t
	got t 2 -d ';;' | cmp - <(printf 'a;;b;;')
	hub-pub --raw -o '%S\n' t <in >sizes
	got t "$(wc -l <sizes)" --raw | cmp - in
	hub-pub --raw=1000 -o '%S\n' t <in >sizes
	got t "$(wc -l <sizes)" --raw | cmp - in
	[ "$(sort -n sizes | tail -n 1)" -eq 1000 ]
	printf '\0\0\0\2ab\0\0\0\0' | hub-pub -r t
	got t 2 -r | cmp - <(printf '\0\0\0\2ab\0\0\0\0')
}

@test "-m publishes its text and leaves standard input alone" {
	region
	subscribe t
	printf '1\n2\n3\n' | while read -r line; do
		hub-pub -m "$line" t
	done
	[ "$(got t 3)" = $'1\n2\n3' ]
}

@test "-i takes topic and headers out of the line, -H gives them to all" {
	region
	subscribe eu us
	printf 'eu\tn=1,m=2\tone\tx\nus\t\ttwo\n' |
	    hub-pub -H host=a -i '%t\t%h\t%s' -o '%t %h %s\n' >told
	cmp told <(printf 'eu host=a,n=1,m=2 one\tx\nus host=a two\n')
	[ "$(got eu 1 -o '%h %s\n')" = $'host=a,n=1,m=2 one\tx' ]
	[ "$(got us 1 -o '%h %s\n')" = 'host=a two' ]
	printf 'dXM= 7468\n' | hub-pub -i '%t{b64} %s{hex}'
	[ "$(got us 1)" = th ]
}

@test "a line that does not fit the format is 65, named, after those before" {
	region
	subscribe t
	printf 't one\nnothing\nt three\n' >in
	run --separate-stderr -65 hub-pub -i '%t %s' --unacked rest <in
	[ "$(said)" = "hub-pub: line 2: not what the format says behind %t" ]
	[ "$(got t 1)" = one ]
	tail -n +2 in | cmp - rest
	run -65 hub-pub -i '%t %s' <<<' no topic'
	run -65 hub-pub -i '%h %s' t <<<'noheader x'
}

@test "-o tells of each message once it is stored, in the order of the input" {
	region
	awk 'BEGIN { for (i = 1; i <= 2000; i++) print "t" i % 7, i }' >in
	hub-pub -i '%t %s' -o '%t %s\n' <in >told
	cmp told in
	seq 1 100 | hub-pub -o '%i\n' one >ids
	sort -n -u ids | cmp - ids
	seq 1 5 | hub-pub -T one | cmp - <(seq 1 5)
}

@test "a message over the limit is 65 and named; --split cuts it" {
	region
	subscribe t
	{
		echo one
		head -c 1048577 /dev/zero | tr '\0' x
		echo
	} >in
	run --separate-stderr -65 hub-pub t <in
	[ "$(said)" = "hub-pub: line 2: over the limit of 1048576 bytes" ]
	hub-pub --split t <in
	[ "$(got t 4 -o '%S ')" = "3 3 1048576 1 " ]
}

@test "usage errors are 64" {
	run -64 hub-pub </dev/null
	run -64 hub-pub '' </dev/null
	run -64 hub-pub "$(printf 'x%.0s' {1..1001})" </dev/null
	run -64 hub-pub -i '%t%s' </dev/null
	run -64 hub-pub -i '%e' </dev/null
	run -64 hub-pub -H novalue t </dev/null
	run -64 hub-pub --keep often t
	run -64 hub-pub --probe -n t
	run -64 hub-pub --keep 7d t file
	run -64 hub-pub --raw=2M t </dev/null
	run -64 hub-pub --raw -i '%t %s' </dev/null
	for hub in nowhere tcp://host tcp://host:99999 unix:/x,tcp://:1; do
		run -78 hub-pub --hub $hub t </dev/null
	done
}

@test "-n reads and counts, and needs no hub" {
	run -0 hub-pub -n -i '%t %s' < <(seq 1 10 | sed 's/^/t /')
	[ "${lines[0]}" = "messages 10" ]
	[ "${lines[3]}" = hubs ]
	run -65 hub-pub -n -i '%t %s' <<<none
	[ ! -e home/state ]
}

@test "-n shows the hubs that would serve" {
	region
	run -0 hub-pub -n t <<<hi
	[ "${lines[3]}" = "hubs tcp://127.0.0.1:${port[h1]}" ]
	run -0 hub-pub -n --hub unix:/a,tcp://b:1 t <<<hi
	[ "${lines[3]}" = "hubs unix:/a tcp://b:1" ]
}

@test "--probe prints how long it took" {
	region
	run -0 --separate-stderr hub-pub --probe t
	[[ $output =~ ^[0-9]+\.[0-9]{3}$ ]]
}

@test "--keep keeps messages for who comes later" {
	region
	hub-pub --keep 7d,100M,1000 t
	seq 1 5 | hub-pub t
	[ "$(timeout 60 hub-sub --seek start -c 5 t | cat)" = "$(seq 1 5)" ]
	[ "$(timeout 60 hub-sub -s x --seek start -c 5 t | cat)" = \
	    "$(seq 1 5)" ]
	hub-pub --keep none t
}

@test "topics are completed" {
	region
	hub-pub --keep 1 some-topic
	[ "$(hub-pub --complete -- some | cut -f 1)" = some-topic ]
	[ "$(hub-sub --complete -- some | cut -f 1)" = some-topic ]
}

@test "HUB names hubs, without a cluster" {
	region
	subscribe t
	unset BK_CLUSTER
	export HUB=tcp://127.0.0.1:${port[h1]}
	echo hi | hub-pub t
	[ "$(got t 1)" = hi ]
}

@test "no hub: 69, one line, and the input is written back" {
	run --separate-stderr -69 hub-pub --unacked rest \
	    --cluster "zk://127.0.0.1:$(free_port)/x" t < <(seq 1 3)
	[ "${#stderr_lines[@]}" -eq 1 ]
	cmp rest <(seq 1 3)
	run -73 hub-pub --unacked nowhere/rest t </dev/null
}

@test "a hub killed in mid-stream costs no message, and none comes twice" {
	region
	subscribe t
	mkfifo pipe
	hub-pub -o '%s\n' t <pipe >told 2>log 3>&- &
	pid[pub]=$!
	exec 7>pipe
	seq 1 5000 >&7
	wait_until 60 grep -qx 100 told
	stop h1 KILL
	seq 5001 10000 >&7
	start_hub h1 7>&-
	exec 7>&-
	await pub
	cat log
	[ "$status" -eq 0 ]
	cmp told <(seq 1 10000)
	got t 10000 | cmp - <(seq 1 10000)
	[ "$(hub-sub -s x --lag t)" = 0 ]
}

@test "TERM finishes the line and leaves the rest to a successor" {
	region
	subscribe t
	mkfifo pipe
	exec 7<>pipe
	hub-pub -v -o '%s\n' t <&7 >told 2>log 3>&- &
	pid[pub]=$!
	printf 'one\ntwo\nthr' >&7
	wait_until 60 grep -qx two told
	kill -TERM "${pid[pub]}"
	wait_until 60 grep -q 'asked to end' log
	printf 'ee\nfour\n' >&7
	await pub
	[ "$status" -eq 0 ]
	[ "$(got t 3)" = $'one\ntwo\nthree' ]
	read -r next <&7
	[ "$next" = four ]
}

@test "INT ends it as by the signal, and says what is not stored" {
	region
	mkfifo pipe
	exec 7<>pipe
	perl -e '$SIG{INT} = "DEFAULT"; exec @ARGV' \
	    hub-pub -o '%s\n' t <&7 >told 2>log 3>&- &
	pid[pub]=$!
	printf 'one\ntw' >&7
	wait_until 60 grep -qx one told
	stop pub INT
	[ "$status" -eq 130 ]
	grep -qx "hub-pub: t: first unacknowledged line 2" log
}

@test "standard output that cannot be written is 74, and the message is stored" {
	region
	subscribe t
	run -74 sh -c 'echo hi | hub-pub -T t >/dev/full'
	[ "$(got t 1)" = hi ]
}

@test "a connection for standard input is a port that publishes" {
	region
	subscribe news
	local at
	at=$(free_port)
	start inetd socat "TCP-LISTEN:$at,bind=127.0.0.1,reuseaddr,fork" \
	    EXEC:'hub-pub news',nofork
	wait_until 60 sh -c "echo hello | socat - TCP:127.0.0.1:$at"
	[ "$(got news 1)" = hello ]
}
