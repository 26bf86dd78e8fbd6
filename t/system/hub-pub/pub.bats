#!/usr/bin/env bats
# hub-pub: input formats, output, options, signals and exit statuses.
# stores: local zk
# limit: 300 s
# files: in memory

load ../../lib/shell/common

# Starts one bookie and a hub. The configured window is meant for bk-add and is
# larger than a hub allows.
region() {
	new_cluster
	printf 'ensemble 1\nwrite-quorum 1\nack-quorum 1\nwindow 20000\n' >config
	export BK_CONFIG=$dir/config
	start_bookie b1
	start_hub h1
}

# subscribe TOPIC...: creates the subscription x on these topics.
subscribe() {
	hub-sub -s x -c 0 "$@"
}

# receive TOPIC N [OPTION...]: prints the next N messages of subscription x.
receive() {
	local topic=$1 n=$2
	shift 2
	timeout 60 hub-sub -s x -c "$n" "$@" "$topic" | cat
}

# bats test_tags=quick
@test "each line becomes one message, byte for byte" {
	region
	subscribe t
	printf 'one\n\ntwo\r\n\xff\0x\nlast' | hub-pub t
	receive t 5 -0 >out
	cmp out <(printf 'one\0\0two\r\0\xff\0x\0last\0')
}

@test "binary data is delivered unchanged in every framing" {
	region
	subscribe t
	head -c 300000 /dev/urandom >in
	hub-pub -w t <in
	receive t 1 --raw | cmp - in
	hub-pub -w t in - <<<more
	receive t 2 -o '%S ' >sizes
	[ "$(cat sizes)" = "300000 5 " ]
	printf 'a\nb\0c\0' | hub-pub -0 t
	receive t 2 -0 | cmp - <(printf 'a\nb\0c\0')
	printf 'a;;b;;' | hub-pub -d ';;' t
	receive t 2 -d ';;' | cmp - <(printf 'a;;b;;')
	hub-pub --raw -o '%S\n' t <in >sizes
	receive t "$(wc -l <sizes)" --raw | cmp - in
	hub-pub --raw=1000 -o '%S\n' t <in >sizes
	receive t "$(wc -l <sizes)" --raw | cmp - in
	[ "$(sort -n sizes | tail -n 1)" -eq 1000 ]
	printf '\0\0\0\2ab\0\0\0\0' | hub-pub -r t
	receive t 2 -r | cmp - <(printf '\0\0\0\2ab\0\0\0\0')
}

@test "-m publishes its argument and does not read standard input" {
	region
	subscribe t
	printf '1\n2\n3\n' | while read -r line; do
		hub-pub -m "$line" t
	done
	[ "$(receive t 3)" = $'1\n2\n3' ]
}

@test "-i parses the topic and headers from each line, and -H adds a header to all" {
	region
	subscribe eu us
	printf 'eu\tn=1,m=2\tone\tx\nus\t\ttwo\n' |
	    hub-pub -H host=a -i '%t\t%h\t%s' -o '%t %h %s\n' >acked
	cmp acked <(printf 'eu host=a,n=1,m=2 one\tx\nus host=a two\n')
	[ "$(receive eu 1 -o '%h %s\n')" = $'host=a,n=1,m=2 one\tx' ]
	[ "$(receive us 1 -o '%h %s\n')" = 'host=a two' ]
	printf 'dXM= 7468\n' | hub-pub -i '%t{b64} %s{hex}'
	[ "$(receive us 1)" = th ]
}

# bats test_tags=quick
@test "a line that does not match -i exits 65 after the earlier lines are stored" {
	region
	subscribe t
	printf 't one\nnothing\nt three\n' >in
	run --separate-stderr -65 hub-pub -i '%t %s' --unacked rest <in
	[ "$(said)" = "hub-pub: line 2: input does not match the format: \
missing separator after %t" ]
	[ "$(receive t 1)" = one ]
	tail -n +2 in | cmp - rest
	run -65 hub-pub -i '%t %s' <<<' no topic'
	run -65 hub-pub -i '%h %s' t <<<'noheader x'
}

@test "-o and -T print each stored message in input order" {
	region
	awk 'BEGIN { for (i = 1; i <= 2000; i++) print "t" i % 7, i }' >in
	hub-pub --lossy -i '%t %s' -o '%t %s\n' <in >acked
	cmp acked in
	seq 1 100 | hub-pub --lossy -o '%i\n' one >ids
	sort -n -u ids | cmp - ids
	seq 1 5 | hub-pub --lossy -T one | cmp - <(seq 1 5)
}

@test "an oversized message exits 65 and names its line, unless --split is given" {
	region
	subscribe t
	{
		echo one
		head -c 1048577 /dev/zero | tr '\0' x
		echo
	} >in
	run --separate-stderr -65 hub-pub t <in
	[ "$(said)" = "hub-pub: line 2: exceeds the size limit of 1048576 bytes" ]
	hub-pub --split t <in
	[ "$(receive t 4 -o '%S ')" = "3 3 1048576 1 " ]
}

# bats test_tags=store:local,ci
@test "usage errors exit 64, and invalid hub addresses exit 78" {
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

# bats test_tags=store:local,ci
@test "-n counts the messages without starting a hub" {
	run -0 hub-pub -n -i '%t %s' < <(seq 1 10 | sed 's/^/t /')
	[ "${lines[0]}" = "messages 10" ]
	[ "${lines[3]}" = hubs ]
	run -65 hub-pub -n -i '%t %s' <<<none
	[ ! -e home/state ]
}

@test "-n lists the hubs that would be used" {
	region
	run -0 hub-pub -n t <<<hi
	[ "${lines[3]}" = "hubs tcp://127.0.0.1:${port[h1]}" ]
	run -0 hub-pub -n --hub unix:/a,tcp://b:1 t <<<hi
	[ "${lines[3]}" = "hubs unix:/a tcp://b:1" ]
}

@test "--probe prints the round-trip time" {
	region
	run -0 --separate-stderr hub-pub --probe t
	[[ $output =~ ^[0-9]+\.[0-9]{3}$ ]]
}

@test "--keep retains messages for later subscribers" {
	region
	hub-pub --keep 7d,100M,1000 t
	seq 1 5 | hub-pub t
	[ "$(timeout 60 hub-sub --seek start -c 5 t | cat)" = "$(seq 1 5)" ]
	[ "$(timeout 60 hub-sub -s x --seek start -c 5 t | cat)" = \
	    "$(seq 1 5)" ]
	hub-pub -y --keep none t
}

# offers PROGRAM WORD COMPLETION: the word has exactly this completion. A program
# abandons completion after one second, so callers must wait for this condition.
offers() {
	[ "$("$1" --complete -- "$2" | cut -f 1)" = "$3" ]
}

@test "--complete offers topic names" {
	region
	hub-pub --keep 1 some-topic
	wait_until 60 offers hub-pub some some-topic
	wait_until 60 offers hub-sub some some-topic
}

@test "HUB selects the hubs when no cluster is configured" {
	region
	subscribe t
	unset BK_CLUSTER
	export HUB=tcp://127.0.0.1:${port[h1]}
	echo hi | hub-pub t
	[ "$(receive t 1)" = hi ]
}

# bats test_tags=store:local,slow
@test "an unreachable cluster exits 69 with one line, and --unacked saves the input" {
	run --separate-stderr -69 hub-pub --unacked rest \
	    --cluster "zk://127.0.0.1:$(free_port)/x" t < <(seq 1 3)
	[ "${#stderr_lines[@]}" -eq 1 ]
	cmp rest <(seq 1 3)
}

# bats test_tags=store:local
@test "an --unacked file that cannot be created exits 73" {
	run -73 hub-pub --unacked nowhere/rest t </dev/null
}

# bats test_tags=quick
@test "no message is lost or duplicated when the hub is killed during publishing" {
	region
	subscribe t
	mkfifo pipe
	hub-pub -o '%s\n' t <pipe >acked 2>log 3>&- &
	pid[pub]=$!
	exec 7>pipe
	seq 1 5000 >&7
	wait_until 60 grep -qx 100 acked
	stop h1 KILL
	seq 5001 10000 >&7
	start_hub h1 7>&-
	exec 7>&-
	await pub
	cat log
	[ "$status" -eq 0 ]
	cmp acked <(seq 1 10000)
	receive t 10000 | cmp - <(seq 1 10000)
	[ "$(hub-sub -s x --lag t)" = 0 ]
}

@test "SIGTERM finishes the current line and leaves the remaining input unread" {
	region
	subscribe t
	mkfifo pipe
	exec 7<>pipe
	hub-pub -v -o '%s\n' t <&7 >acked 2>log 3>&- &
	pid[pub]=$!
	printf 'one\ntwo\nthr' >&7
	wait_until 60 grep -qx two acked
	kill -TERM "${pid[pub]}"
	wait_until 60 grep -q 'received a signal; stopping' log
	printf 'ee\nfour\n' >&7
	await pub
	[ "$status" -eq 0 ]
	[ "$(receive t 3)" = $'one\ntwo\nthree' ]
	read -r next <&7
	[ "$next" = four ]
}

@test "SIGINT terminates hub-pub, which reports the first unacknowledged line" {
	region
	mkfifo pipe
	exec 7<>pipe
	perl -e '$SIG{INT} = "DEFAULT"; exec @ARGV' \
	    hub-pub --lossy -o '%s\n' t <&7 >acked 2>log 3>&- &
	pid[pub]=$!
	printf 'one\ntw' >&7
	wait_until 60 grep -qx one acked
	stop pub INT
	[ "$status" -eq 130 ]
	grep -qx "hub-pub: t: unacknowledged input starts at line 2" log
}

@test "unwritable standard output exits 74, but the message is stored" {
	region
	subscribe t
	run -74 sh -c 'echo hi | hub-pub -T t >/dev/full'
	[ "$(receive t 1)" = hi ]
}

@test "hub-pub publishes from a socket on standard input, as under inetd" {
	region
	subscribe news
	local at
	at=$(free_port)
	start inetd socat "TCP-LISTEN:$at,bind=127.0.0.1,reuseaddr,fork" \
	    EXEC:'hub-pub news',nofork
	wait_until 60 sh -c "echo hello | socat - TCP:127.0.0.1:$at"
	[ "$(receive news 1)" = hello ]
}

# bats test_tags=extra
@test "hub-pub publishes what a TLS client sends through stunnel" {
	region
	subscribe news
	local at name
	at=$(free_port)
	for name in server client; do
		openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes \
		    -subj /CN=localhost -keyout $name.key -out $name.crt 2>/dev/null
	done
	cat >stunnel.conf <<-EOF
		foreground = yes
		pid =
		[news]
		accept = 127.0.0.1:$at
		cert = $dir/server.crt
		key = $dir/server.key
		CAfile = $dir/client.crt
		verifyChain = yes
		exec = $build/bin/hub-pub
		execArgs = hub-pub news
	EOF
	start tls stunnel "$dir/stunnel.conf"
	wait_until 60 listens "$at"
	echo hello | socat -u - "OPENSSL:localhost:$at,pf=ip4,cert=client.crt,key=client.key,cafile=server.crt"
	[ "$(receive news 1)" = hello ]
}
