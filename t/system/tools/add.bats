#!/usr/bin/env bats
# bk-add: what is stored, what is said of it, and how it ends.
# stores: local zk
# limit: 300 s

# shellcheck disable=SC2030,SC2031,SC2154 # variables of bats and of lib
load ../../lib/shell/common
load ../../lib/shell/acceptance

# comes_back NAME OPTION... <INPUT: what is added comes back the same.
comes_back() {
	local name=$1
	shift
	cat >in
	bk-add "$@" "$name" <in
	bk-read "$@" "$name" >out
	cmp in out
}

@test "lines come back, byte for byte" {
	cluster
	printf 'one\n\ntwo\r\n\xff\0x\n\n' | comes_back lines
	bk-read -o '%S ' lines >sizes
	[ "$(cat sizes)" = "3 0 4 3 0 " ]
}

@test "a last line without newline is kept" {
	cluster
	printf 'first\nlast' | bk-add t
	[ "$(bk-read t)" = $'first\nlast' ]
}

@test "no input is no entry, and fine" {
	cluster
	bk-add t </dev/null
	run -0 bk-read t
	[ -z "$output" ]
}

@test "length-framed entries come back" {
	cluster
	printf '\0\0\0\2ab\0\0\0\0\0\0\0\1\n' | comes_back t -r
}

@test "files are read in turn, or whole" {
	cluster
	printf 'a\nb' >one
	printf 'c\n' >two
	bk-add lines one - two <<<middle
	[ "$(bk-read lines)" = $'a\nb\nmiddle\nc' ]
	bk-add -w whole one two
	[ "$(bk-read -o '%S ' whole)" = "3 2 " ]
	run --separate-stderr -66 bk-add lines nowhere
	[ "$stderr" = "bk-add: nowhere: No such file or directory" ]
}

@test "-m stores its text and leaves standard input alone" {
	cluster
	printf '1\n2\n3\n' | while read -r line; do
		bk-add -m "$line" t
	done
	[ "$(bk-read t)" = $'1\n2\n3' ]
	bk-add -m '' empty
	[ "$(bk-read -o '%S' empty)" = 0 ]
}

@test "-o tells of each entry once it is stored, in order" {
	cluster
	seq 1 1000 | bk-add -o '%n %e %s %S\n' t >told
	seq 1 1000 | awk '{ print "t", NR - 1, $1, length($1) }' | cmp - told
}

@test "however little may be on its way, all is stored in order" {
	cluster
	local window
	for window in 1 7 30,10; do
		seq 1 100 | bk-add --window "$window" -o '%s\n' t >told
		cmp told <(seq 1 100)
	done
	[ "$(bk-read t | wc -l)" -eq 300 ]
	run -64 bk-add --window 0 t </dev/null
}

@test "-o tells at once" {
	cluster
	mkfifo pipe
	bk-add -o '%s\n' t <pipe >told 3>&- &
	exec 7>pipe
	echo one >&7
	wait_until 60 grep -qx one told
	exec 7>&-
	wait $!
}

# comes_out FILE OPTION... NAME: what is read is copied.
comes_out() {
	local file=$1
	shift
	bk-add -T "$@" <"$file" >copy
	cmp copy "$file"
}

@test "-T copies what was read" {
	cluster
	printf 'a\n\nb' >in
	comes_out in t
	head -c 100000 /dev/urandom >in
	comes_out in --raw raw
	printf '\0\0\0\2ab\0\0\0\0' >in
	comes_out in -r framed
}

@test "standard output that cannot be written is 74, and the entry is stored" {
	cluster
	run -74 sh -c 'echo hi | bk-add -T t >/dev/full'
	[ "$(bk-read t)" = hi ]
	run -74 sh -c 'echo hi | bk-add -o %e t >&-'
}

@test "a reader that leaves ends it" {
	cluster
	# shellcheck disable=SC2016 # for the inner shell
	run -141 bash -c 'yes | timeout 60 bk-add -T t | head -1 >/dev/null
	    exit ${PIPESTATUS[1]}'
}

@test "an entry over the limit is 65: named, and nothing of it is stored" {
	cluster
	{
		echo one
		echo two
		head -c 5242749 /dev/zero
		echo
		echo four
	} >in
	run --separate-stderr -65 bk-add --unacked rest t <in
	[ "$stderr" = "bk-add: line 3: over the limit of 5242748 bytes" ]
	[ "$(bk-read t)" = $'one\ntwo' ]
	tail -n +3 in | cmp - rest
}

@test "an entry of just the limit is stored" {
	cluster
	head -c 5242748 /dev/zero | tr '\0' x >in
	bk-add t <in
	bk-read t | head -c 5242748 | cmp - in
}

@test "--split cuts what is over the limit" {
	cluster
	head -c 12000000 /dev/zero | tr '\0' y >in
	bk-add --split t <in
	[ "$(bk-read -o '%S ' t)" = "5242748 5242748 1514504 " ]
}

@test "a frame that is broken off is 65" {
	cluster
	run --separate-stderr -65 sh -c "printf '\0\0\0\2a' | bk-add -r t"
	[ "$stderr" = "bk-add: frame 1: the input ends within it" ]
}

@test "--skip-empty stores no empty lines" {
	cluster
	printf '\na\n\n\nb\n' | bk-add --skip-empty t
	[ "$(bk-read t)" = $'a\nb' ]
}

@test "a name is written to again and again" {
	cluster
	for i in 1 2 3; do
		echo $i | bk-add t
	done
	[ "$(bk-read t)" = $'1\n2\n3' ]
}

@test "a ledger rolls when it is large" {
	cluster
	seq 1 1000 | bk-add --roll-size 1k t
	bk-read t | cmp - <(seq 1 1000)
	[ "$(bk-ledger list t | wc -l)" -ge 3 ]
}

@test "a ledger rolls when it is old" {
	cluster
	mkfifo pipe
	bk-add --roll-time 1s t <pipe 3>&- &
	pid[add]=$!
	exec 7>pipe
	wait_until 60 has_rolled t 3
	exec 7>&-
	await add
	[ "$status" -eq 0 ]
	bk-read t | cmp - given
}

# has_rolled NAME N: another line is given to its writer; it has N ledgers.
has_rolled() {
	echo line | tee -a given >&7
	[ "$(bk-ledger list "$1" | wc -l)" -ge "$2" ]
}

@test "a second writer of a name is told who holds it, and takes it with --fence" {
	cluster
	mkfifo pipe
	bk-add -o '%s\n' t <pipe >told 2>first.log 3>&- &
	pid[first]=$!
	exec 7>pipe
	echo one >&7
	wait_until 60 test -s told
	run --separate-stderr -75 bk-add t </dev/null
	[[ $stderr = "bk-add: t: held by another writer: "*" ${pid[first]} "* ]]
	echo two | bk-add --fence t
	await first
	[ "$status" -eq 77 ]
	grep -qx 'bk-add: t: fenced by another writer' first.log
	exec 7>&-
	[ "$(bk-read t)" = $'one\ntwo' ]
}

@test "a ledger made beforehand is written to once" {
	cluster
	id=$(bk-ledger create)
	echo one | bk-add "$id"
	[ "$(bk-read "$id")" = one ]
	run --separate-stderr -77 bk-add "$id" </dev/null
	[[ $stderr = "bk-add: ledger $id: "* ]]
	run -64 bk-add -E 2 "$id" </dev/null
	run --separate-stderr -66 bk-add 4711 </dev/null
	[[ $stderr = "bk-add: ledger 4711: "* ]]
}

@test "a ledger that has a writer is no other's" {
	cluster
	id=$(bk-ledger create)
	mkfifo pipe
	bk-add -o '%s\n' "$id" <pipe >told 3>&- &
	pid[first]=$!
	exec 7>pipe
	echo one >&7
	wait_until 60 test -s told
	run --separate-stderr -77 bk-add "$id" </dev/null
	[[ $stderr = *"has a writer already"* || $stderr = *"has entries"* ]]
	exec 7>&-
	await first
	[ "$status" -eq 0 ]
}

@test "a ledger of a name is not written to by its id" {
	cluster
	echo one | bk-add t
	id=$(bk-ledger list -o '%l\n' t)
	run -77 bk-add "$id" </dev/null
}

@test "a wrong password is 77, a missing password file 66" {
	cluster
	echo secret >pw
	echo wrong >other
	id=$(bk-ledger create --password-file pw)
	run -77 bk-add --password-file other "$id" </dev/null
	echo hi | BK_PASSWORD_FILE=pw bk-add "$id"
	[ "$(bk-read --password-file pw "$id")" = hi ]
	bk-add --password-file pw -m hi name
	run -77 bk-add --password-file other -m no name
	run -77 bk-add -m no name
	run -66 bk-add --password-file nowhere t </dev/null
	mkdir credentials
	mv pw credentials/bk.password
	[ "$(CREDENTIALS_DIRECTORY=$dir/credentials bk-read "$id")" = hi ]
}

@test "quorums that make no sense are 64, too few bookies 69" {
	cluster
	run --separate-stderr -64 bk-add -E 2 -W 3 t </dev/null
	[ "${stderr_lines[0]}" = \
	    "bk-add: write quorum 3 is more than ensemble 2" ]
	run -64 bk-add -W 2 -A 3 t </dev/null
	run -64 bk-add --digest md5 t </dev/null
	run -64 bk-add </dev/null
	run -64 bk-add -0 -r t </dev/null
	run -64 bk-add -bad t </dev/null
	run --separate-stderr -69 bk-add -E 9 -W 2 -A 2 t </dev/null
	[ "$stderr" = \
	    "bk-add: t: not enough bookies: 9 needed, 3 writable" ]
}

@test "one who cannot write a name leaves it as it was" {
	cluster
	run -69 bk-add -E 9 -m x new
	run -66 bk-ledger show new
	bk-add -m one new
	run -69 bk-add -E 9 -m x new
	bk-ledger keygen key
	bk-add --seal key -m one sealed
	run -77 bk-add -m x sealed
	# Who follows it would wait for a writer that is gone.
	[ "$(timeout 60 bk-read -f new)" = one ]
	[ "$(timeout 60 bk-read -f --seal key sealed)" = one ]
}

@test "each digest does" {
	cluster
	for d in crc32c crc32 hmac dummy; do
		echo $d | bk-add --digest $d $d
		[ "$(bk-read $d)" = $d ]
	done
}

@test "-n reads, counts and stores nothing" {
	cluster
	bk-ledger dump >before
	run -0 bk-add -n t < <(seq 1 10)
	[ "${lines[0]}" = "entries 10" ]
	[ "${lines[1]}" = "bytes 11" ]
	[[ ${lines[4]} = "bookies "* ]]
	bk-ledger dump | cmp - before
}

# find_victim: a bookie that stores million, once its first entries are
# confirmed to readers.
find_victim() {
	victim=$(bk-read -n 1 -o '%b\n' million)
	[ -n "$victim" ]
}

@test "a bookie that is killed is replaced, with one line, and all is there" {
	cluster
	mkfifo pipe
	bk-add -o '%e\n' million <pipe >told 2>log 3>&- &
	pid[add]=$!
	exec 7>pipe
	seq 1 1000 >&7
	wait_until 60 grep -qx 999 told
	wait_until 60 find_victim
	for b in b1 b2 b3; do
		[[ $victim != *":${port[$b]}" ]] || stop $b KILL
	done
	seq 1001 20000 >&7
	exec 7>&-
	await add
	[ "$status" -eq 0 ]
	cat log
	grep -q "^bk-add: million: bookie $victim lost at entry [0-9]*; .*\
 takes its place$" log
	[ "$(grep -cF "bookie $victim lost" log)" -eq 1 ]
	# Another one may be lost as well, for a while, where the disk stands still.
	run ! grep -v "^bk-add: million: bookie .* lost at entry " log
	bk-read million | cmp - <(seq 1 20000)
}

# changed: whether the ledger's bookies are others than when asked last; each
# change makes a line of the file changes.
changed() {
	bk-ledger list t -o '%b\n' >now
	cmp -s now before && return 1
	mv now before
	echo >>changes
}

# ZooKeeper takes a stopped bookie off the list after a while.
# bats test_tags=store:local
@test "bookies that accept and never answer are told of once, and its end" {
	cluster
	start_bookie b4
	mkfifo pipe
	bk-add -o '%s\n' t <pipe >told 2>log 3>&- &
	pid[add]=$!
	exec 7>pipe
	echo one >&7
	wait_until 60 grep -qx one told
	touch before
	stand_still b1 b2 b3 b4
	seq 1 10 >&7
	for _ in 1 2 3 4 5 6 7; do
		wait_until 60 changed
	done
	kill -CONT "${pid[b1]}" "${pid[b2]}" "${pid[b3]}" "${pid[b4]}"
	wait_until 60 tells_the_end
	exec 7>&-
	await add
	[ "$status" -eq 0 ]
	cat log
	[ -z "$(grep -o ' [^ ]* lost at' log | sort | uniq -d)" ]
	[ "$(grep -c 'lost at' log)" -le 4 ]
	[ "$(grep -c 'lost again' log)" -le $((SECONDS / 60)) ]
	[ "$(grep -c 'stored again; bookies were lost [0-9]* times' log)" -eq 1 ]
	bk-read t | head -n 11 | cmp - <(echo one && seq 1 10)
}

# tells_the_end: one line more is stored; whether trouble is known to be over.
tells_the_end() {
	echo more >&7
	grep -q 'stored again' log
}

@test "a store that is not there is 69, and the input is written back" {
	run --separate-stderr -69 bk-add --unacked rest \
	    --cluster "zk://127.0.0.1:$(free_port)/x" t < <(seq 1 3)
	[ "${#stderr_lines[@]}" -eq 1 ]
	cmp rest <(seq 1 3)
	run -73 bk-add --unacked nowhere/rest t </dev/null
}

@test "the file of --unacked is never one that is read" {
	cluster
	seq 3 >rest
	run --separate-stderr -73 sh -c "bk-add --unacked rest t <rest"
	[ "$stderr" = "bk-add: rest: is read, and cannot take the rest" ]
	run -73 bk-add --unacked ./rest t one rest
	cmp rest <(seq 3)
}

@test "--unacked has the files behind one that cannot be read" {
	cluster
	mkdir folder
	for f in one two three; do
		echo $f >$f
	done
	run --separate-stderr -66 bk-add --unacked rest t one nowhere two three
	[ "$stderr" = "bk-add: nowhere: No such file or directory" ]
	[ "$(bk-read t)" = one ]
	[ "$(cat rest)" = $'two\nthree' ]
	run --separate-stderr -74 bk-add --unacked rest t one folder two
	[ "$stderr" = "bk-add: folder: Is a directory" ]
	[ "$(cat rest)" = two ]
}

@test "asked to end while --unacked takes the rest, it does" {
	mkfifo pipe
	exec 7<>pipe
	for signal in TERM INT; do
		start add bk-add --unacked rest --cluster "local:$dir/none" t \
		    pipe
		echo $signal >&7
		wait_until 60 grep -qx $signal rest
		stop add $signal
		echo "$status" >>ends
	done
	exec 7>&-
	[ "$(cat ends)" = $'66\n130' ]
}

@test "a pipe that nobody writes yet holds up nothing, and no signal" {
	cluster
	mkfifo pipe
	for signal in TERM INT; do
		echo "$signal" >first
		start add bk-add -o '%s\n' t first pipe
		wait_until 60 grep -qx "$signal" add.out
		stop add "$signal"
		echo "$status" >>ends
	done
	[ "$(cat ends)" = $'0\n130' ]
	start add bk-add t pipe
	echo late >pipe
	await add
	[ "$status" -eq 0 ]
	[ "$(bk-read t)" = $'TERM\nINT\nlate' ]
}

@test "asked to end three times, it waits for nothing" {
	cluster
	mkfifo pipe
	start yes sh -c 'exec yes >pipe'
	start add sh -c 'exec bk-add -v -o "%e\n" t <pipe'
	wait_until 60 grep -qx 100 add.out
	stand_still b1 b2 b3
	for n in 1 2; do
		kill -TERM "${pid[add]}"
		wait_until 60 was_asked $n
	done
	stop add
	kill -CONT "${pid[b1]}" "${pid[b2]}" "${pid[b3]}"
	[ "$status" -eq 75 ]
	grep -q "^bk-add: t: first unacknowledged line [0-9]*$" add.log
}

was_asked() {
	[ "$(grep -c 'asked to end' add.log)" -eq "$1" ]
}

# minds_term NAME: it is bk-add by now, no shell any more, and has its own way to
# end.
minds_term() {
	local name caught
	read -r name caught < <(awk '/^(Name|SigCgt):/ { printf "%s ", $2 }' \
	    "/proc/${pid[$1]}/status")
	[ "$name" = bk-add ] && ((0x$caught & 1 << 14))
}

# A bookie that is stopped may hold the embedded store.
# bats test_tags=store:zk
@test "asked to end before it has the name, it leaves its input alone" {
	cluster
	mkfifo pipe
	exec 7<>pipe
	start first sh -c 'exec bk-add -o "%s\n" t <pipe'
	echo one >&7
	wait_until 60 grep -qx one first.out
	stop first KILL
	echo two >&7
	# Its ledger is to be recovered, and no bookie answers.
	stand_still b1 b2 b3
	start add sh -c 'exec bk-add -v t <pipe'
	wait_until 60 minds_term add
	stop add
	[ "$status" -eq 0 ]
	start message bk-add -v -m three t
	wait_until 60 minds_term message
	stop message
	[ "$status" -eq 75 ]
	kill -CONT "${pid[b1]}" "${pid[b2]}" "${pid[b3]}"
	read -r line <&7
	[ "$line" = two ]
}

@test "INT ends it as by the signal, with what is stored closed" {
	cluster
	mkfifo pipe
	exec 7<>pipe
	perl -e '$SIG{INT} = "DEFAULT"; exec @ARGV' \
	    bk-add -o '%s\n' t <&7 >told 2>log 3>&- &
	pid[add]=$!
	printf 'one\ntw' >&7
	wait_until 60 grep -qx one told
	stop add INT
	[ "$status" -eq 130 ]
	grep -qx "bk-add: t: first unacknowledged line 2" log
	[ "$(bk-read t)" = one ]
	bk-ledger show t -J | jq -e '.state == "ended"'
}

@test "standard input that is closed is 74" {
	cluster
	run -74 sh -c 'bk-add t <&-'
	[[ $output = *"standard input: "* ]]
}
