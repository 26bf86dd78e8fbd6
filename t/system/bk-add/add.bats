#!/usr/bin/env bats
# bk-add: the entries that it stores, its output and its exit statuses.
# stores: local zk
# limit: 300 s

# shellcheck disable=SC2030,SC2031,SC2154 # variables of bats and common.bash
load ../../lib/shell/common
load ../../lib/shell/acceptance

# round_trips NAME OPTION... <INPUT: adds the input and checks that bk-read
# prints the same bytes.
round_trips() {
	local name=$1
	shift
	cat >in
	bk-add "$@" "$name" <in
	bk-read "$@" "$name" >out
	cmp in out
}

@test "lines are stored byte for byte" {
	cluster
	printf 'one\n\ntwo\r\n\xff\0x\n\n' | round_trips lines
	bk-read -o '%S ' lines >sizes
	[ "$(cat sizes)" = "3 0 4 3 0 " ]
}

@test "a last line without a newline is stored" {
	cluster
	printf 'first\nlast' | bk-add t
	[ "$(bk-read t)" = $'first\nlast' ]
}

@test "empty input creates an empty log" {
	cluster
	bk-add t </dev/null
	run -0 bk-read t
	[ -z "$output" ]
}

@test "-r stores length-prefixed entries" {
	cluster
	printf '\0\0\0\2ab\0\0\0\0\0\0\0\1\n' | round_trips t -r
}

@test "file operands are read in order, by line or whole with -w" {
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

@test "-m stores its argument and does not read standard input" {
	cluster
	printf '1\n2\n3\n' | while read -r line; do
		bk-add -m "$line" t
	done
	[ "$(bk-read t)" = $'1\n2\n3' ]
	bk-add -m '' empty
	[ "$(bk-read -o '%S' empty)" = 0 ]
}

@test "-o prints a line for each stored entry, in order" {
	cluster
	seq 1 1000 | bk-add -o '%n %e %s %S\n' t >acked
	seq 1 1000 | awk '{ print "t", NR - 1, $1, length($1) }' | cmp - acked
}

@test "all entries are stored in order with a small --window" {
	cluster
	local window
	for window in 1 7 30,10; do
		seq 1 100 | bk-add --window "$window" -o '%s\n' t >acked
		cmp acked <(seq 1 100)
	done
	[ "$(bk-read t | wc -l)" -eq 300 ]
	run -64 bk-add --window 0 t </dev/null
}

@test "-o with an unknown token lists the valid tokens" {
	run -64 bk-add -o '%T\n' -m hello t
	[[ $output = *'unknown token %T; expected one of %%, %l, %e, %s, %S, %R, %n'* ]]
}

@test "-o prints an acknowledgement before the input ends" {
	cluster
	mkfifo pipe
	bk-add -o '%s\n' t <pipe >acked 3>&- &
	exec 7>pipe
	echo one >&7
	wait_until 60 grep -qx one acked
	exec 7>&-
	wait $!
}

# tee_copies FILE OPTION... NAME: checks that -T copies FILE to standard output.
tee_copies() {
	local file=$1
	shift
	bk-add -T "$@" <"$file" >copy
	cmp copy "$file"
}

@test "-T copies the input to standard output" {
	cluster
	printf 'a\n\nb' >in
	tee_copies in t
	head -c 100000 /dev/urandom >in
	tee_copies in --raw raw
	printf '\0\0\0\2ab\0\0\0\0' >in
	tee_copies in -r framed
}

@test "a write error on standard output exits 74 after storing the entry" {
	cluster
	run -74 sh -c 'echo hi | bk-add -T t >/dev/full'
	[ "$(bk-read t)" = hi ]
	run -74 sh -c 'echo hi | bk-add -o %e t >&-'
}

@test "bk-add dies of SIGPIPE when the reader of its output exits" {
	cluster
	# shellcheck disable=SC2016 # for the inner shell
	run -141 bash -c 'yes | timeout 60 bk-add -T t | head -1 >/dev/null
	    exit ${PIPESTATUS[1]}'
}

@test "an oversized entry exits 65, and no part of it is stored" {
	cluster
	{
		echo one
		echo two
		head -c 5242749 /dev/zero
		echo
		echo four
	} >in
	run --separate-stderr -65 bk-add --unacked rest t <in
	[ "$(without_slow_bookies <<<"$stderr")" = \
	    "bk-add: line 3: exceeds the size limit of 5242748 bytes" ]
	[ "$(bk-read t)" = $'one\ntwo' ]
	tail -n +3 in | cmp - rest
}

@test "an entry of exactly the maximum size is stored" {
	cluster
	head -c 5242748 /dev/zero | tr '\0' x >in
	bk-add t <in
	bk-read t | head -c 5242748 | cmp - in
}

@test "--split divides an oversized entry" {
	cluster
	head -c 12000000 /dev/zero | tr '\0' y >in
	bk-add --split t <in
	[ "$(bk-read -o '%S ' t)" = "5242748 5242748 1514504 " ]
}

@test "a truncated frame exits 65" {
	cluster
	run --separate-stderr -65 sh -c "printf '\0\0\0\2a' | bk-add -r t"
	[ "$stderr" = \
	    "bk-add: frame 1: truncated: the input ends in the middle of the frame" ]
}

@test "--skip-empty stores no empty lines" {
	cluster
	printf '\na\n\n\nb\n' | bk-add --skip-empty t
	[ "$(bk-read t)" = $'a\nb' ]
}

@test "successive writers append to one named log" {
	cluster
	for i in 1 2 3; do
		echo $i | bk-add t
	done
	[ "$(bk-read t)" = $'1\n2\n3' ]
}

@test "--roll-size starts a new ledger at that size" {
	cluster
	seq 1 1000 | bk-add --roll-size 1k t
	bk-read t | cmp - <(seq 1 1000)
	[ "$(bk-ledger list t | wc -l)" -ge 3 ]
}

@test "--roll-time starts a new ledger at that age" {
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

# has_rolled NAME N: sends the writer another line, and succeeds if the named
# log has at least N ledgers.
has_rolled() {
	echo line | tee -a given >&7
	[ "$(bk-ledger list "$1" | wc -l)" -ge "$2" ]
}

# bats test_tags=quick
@test "a second writer exits 75 and names the lock owner, unless it uses --fence" {
	cluster
	mkfifo pipe
	bk-add -o '%s\n' t <pipe >acked 2>first.log 3>&- &
	pid[first]=$!
	exec 7>pipe
	echo one >&7
	wait_until 60 test -s acked
	run --separate-stderr -75 bk-add t </dev/null
	[[ $stderr = "bk-add: t: locked by another writer: "*" ${pid[first]} "* ]]
	echo two | bk-add --fence t
	await first
	[ "$status" -eq 77 ]
	grep -qx 'bk-add: t: fenced by another writer' first.log
	exec 7>&-
	[ "$(bk-read t)" = $'one\ntwo' ]
}

@test "a ledger from bk-ledger create can be written only once" {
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

@test "a ledger that has a writer refuses a second one" {
	cluster
	id=$(bk-ledger create)
	mkfifo pipe
	bk-add -o '%s\n' "$id" <pipe >acked 3>&- &
	pid[first]=$!
	exec 7>pipe
	echo one >&7
	wait_until 60 test -s acked
	run --separate-stderr -77 bk-add "$id" </dev/null
	[[ $stderr = *"already claimed by another writer"* ||
	    $stderr = *"already has entries"* ]]
	exec 7>&-
	await first
	[ "$status" -eq 0 ]
}

@test "a ledger of a named log cannot be written by its id" {
	cluster
	echo one | bk-add t
	id=$(bk-ledger list -o '%l\n' t)
	run -77 bk-add "$id" </dev/null
}

@test "a wrong password exits 77, and a missing password file exits 66" {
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

@test "invalid options exit 64, and too few bookies exit 69" {
	cluster
	run --separate-stderr -64 bk-add -E 2 -W 3 t </dev/null
	[ "${stderr_lines[0]}" = \
	    "bk-add: write quorum 3 exceeds ensemble size 2" ]
	run -64 bk-add -W 2 -A 3 t </dev/null
	run -64 bk-add --digest md5 t </dev/null
	run -64 bk-add </dev/null
	run -64 bk-add -0 -r t </dev/null
	run -64 bk-add -bad t </dev/null
	run --separate-stderr -69 bk-add -E 9 -W 2 -A 2 t </dev/null
	[ "$stderr" = \
	    "bk-add: t: not enough bookies: 9 needed, 3 writable" ]
}

@test "a writer that fails to start leaves the named log unchanged" {
	cluster
	run -69 bk-add -E 9 -m x new
	run -66 bk-ledger show new
	bk-add -m one new
	run -69 bk-add -E 9 -m x new
	bk-ledger keygen key
	bk-add --seal key -m one sealed
	run -77 bk-add -m x sealed
	# If the log still appeared to have a writer, -f would wait forever.
	[ "$(timeout 60 bk-read -f new)" = one ]
	[ "$(timeout 60 bk-read -f --seal key sealed)" = one ]
}

@test "entries can be written and read with every digest type" {
	cluster
	for d in crc32c crc32 hmac dummy; do
		echo $d | bk-add --digest $d $d
		[ "$(bk-read $d)" = $d ]
	done
}

@test "-n counts the input and stores nothing" {
	cluster
	bk-ledger dump >before
	run -0 bk-add -n t < <(seq 1 10)
	[ "${lines[0]}" = "entries 10" ]
	[ "${lines[1]}" = "bytes 11" ]
	[[ ${lines[4]} = "bookies "* ]]
	bk-ledger dump | cmp - before
}

# find_victim: sets $victim to a bookie that stores the log "million". Fails
# until readers can see the first entries.
find_victim() {
	victim=$(bk-read -n 1 -o '%b\n' million)
	[ -n "$victim" ]
}

@test "a killed bookie is replaced with one warning, and no entry is lost" {
	cluster
	# On a slow disk, the writer may already have used one spare.
	start_bookie b4
	mkfifo pipe
	bk-add -o '%e\n' million <pipe >acked 2>log 3>&- &
	pid[add]=$!
	exec 7>pipe
	seq 1 1000 >&7
	wait_until 60 grep -qx 999 acked
	wait_until 60 find_victim
	for b in b1 b2 b3 b4; do
		[[ $victim != *":${port[$b]}" ]] || stop $b KILL
	done
	seq 1001 20000 >&7
	exec 7>&-
	await add
	[ "$status" -eq 0 ]
	cat log
	grep -q "^bk-add: million: bookie $victim failed at entry [0-9]*; \
replaced by " log
	[ "$(grep -cF "bookie $victim failed" log)" -eq 1 ]
	# On a slow disk the writer may also replace another bookie.
	prints_nothing without_slow_bookies <log
	bk-read million | cmp - <(seq 1 20000)
}

# ensemble_changed: succeeds if the ledger's ensemble differs from that at the
# previous call.
ensemble_changed() {
	bk-ledger list t -o '%b\n' >now
	cmp -s now before && return 1
	mv now before
}

# ZooKeeper would unregister the stopped bookies when their sessions expire.
# bats test_tags=store:local,slow
@test "each unresponsive bookie is reported once, and so is the recovery" {
	cluster
	start_bookie b4
	mkfifo pipe
	bk-add -o '%s\n' t <pipe >acked 2>log 3>&- &
	pid[add]=$!
	exec 7>pipe
	echo one >&7
	wait_until 60 grep -qx one acked
	touch before
	suspend_process b1 b2 b3 b4
	seq 1 10 >&7
	for _ in 1 2 3 4 5; do
		wait_until 60 ensemble_changed
	done
	kill -CONT "${pid[b1]}" "${pid[b2]}" "${pid[b3]}" "${pid[b4]}"
	wait_until 60 reports_recovery
	exec 7>&-
	await add
	[ "$status" -eq 0 ]
	cat log
	[ -z "$(grep -o ' [^ ]* failed at' log | sort | uniq -d)" ]
	[ "$(grep -c 'failed at' log)" -le 4 ]
	[ "$(grep -c 'failed again' log)" -le $((SECONDS / 60)) ]
	[ "$(grep -c 'writes are stable again after [0-9]* bookie failures' log)" -eq 1 ]
	bk-read t | head -n 11 | cmp - <(echo one && seq 1 10)
}

# reports_recovery: sends another line, and succeeds if the writer has reported
# that it stores entries again.
reports_recovery() {
	echo more >&7
	grep -q 'writes are stable again' log
}

# bats test_tags=slow
@test "an unreachable metadata store exits 69 and saves the input" {
	run --separate-stderr -69 bk-add --unacked rest \
	    --cluster "zk://127.0.0.1:$(free_port)/x" t < <(seq 1 3)
	[ "${#stderr_lines[@]}" -eq 1 ]
	cmp rest <(seq 1 3)
}

@test "an --unacked file that cannot be created exits 73" {
	run -73 bk-add --unacked nowhere/rest t </dev/null
}

@test "the --unacked file must not be one of the inputs" {
	cluster
	seq 3 >rest
	run --separate-stderr -73 sh -c "bk-add --unacked rest t <rest"
	[ "$stderr" = \
	    "bk-add: rest: the --unacked file must not also be an input file" ]
	run -73 bk-add --unacked ./rest t one rest
	cmp rest <(seq 3)
}

@test "--unacked saves the files that follow an unreadable one" {
	cluster
	mkdir folder
	for f in one two three; do
		echo $f >$f
	done
	run --separate-stderr -66 bk-add --unacked rest t one nowhere two three
	[ "$(without_slow_bookies <<<"$stderr")" = \
	    "bk-add: nowhere: No such file or directory" ]
	[ "$(bk-read t)" = one ]
	[ "$(cat rest)" = $'two\nthree' ]
	rm rest
	run --separate-stderr -74 bk-add --unacked rest t one folder two
	[ "$(without_slow_bookies <<<"$stderr")" = "bk-add: folder: Is a directory" ]
	[ "$(cat rest)" = two ]
}

# interrupt_saving SIGNAL: signals a failed writer while it copies an open pipe to
# the --unacked file, and sets $status to the writer's exit status.
interrupt_saving() {
	mkfifo pipe
	exec 7<>pipe
	start add bk-add --unacked rest --cluster "local:$dir/none" t pipe
	echo line >&7
	wait_until 60 grep -qx line rest
	stop add "$1"
}

@test "SIGINT ends a writer that is saving an open pipe to --unacked" {
	interrupt_saving INT
	[ "$status" -eq 130 ]
}

@test "SIGTERM ends a writer that is saving an open pipe to --unacked" {
	interrupt_saving TERM
	[ "$status" -eq 66 ]
}

@test "a FIFO without a writer blocks neither earlier input nor signals" {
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

@test "a third SIGTERM exits without waiting for acknowledgements" {
	cluster
	mkfifo pipe
	exec 7<>pipe
	start add sh -c 'exec bk-add -v -T --window 1 t <pipe'
	echo one >&7
	wait_until 60 grep -qx one add.out
	suspend_process b1 b2 b3
	# One line stays in flight, and the others wait in the writer's buffer.
	cat <<<$'two\nthree\nfour' >&7
	wait_until 60 eval '! read -r -t 0 <&7'
	for n in 1 2; do
		kill -TERM "${pid[add]}"
		wait_until 60 has_seen_signals $n
	done
	stop add
	kill -CONT "${pid[b1]}" "${pid[b2]}" "${pid[b3]}"
	[ "$status" -eq 75 ]
	grep -q "^bk-add: t: unacknowledged input starts at line 2$" add.log
}

has_seen_signals() {
	[ "$(grep -c 'received a signal' add.log)" -eq "$1" ]
}

# handles_sigterm NAME: the process has executed bk-add and has installed its
# handler for SIGTERM.
handles_sigterm() {
	local name caught
	read -r name caught < <(awk '/^(Name|SigCgt):/ { printf "%s ", $2 }' \
	    "/proc/${pid[$1]}/status")
	[ "$name" = bk-add ] && ((0x$caught & 1 << 14))
}

# A stopped bookie might hold the lock of the embedded store.
# bats test_tags=store:zk
@test "SIGTERM while the named log is being opened leaves the input unread" {
	cluster
	mkfifo pipe
	exec 7<>pipe
	start first sh -c 'exec bk-add -o "%s\n" t <pipe'
	echo one >&7
	wait_until 60 grep -qx one first.out
	stop first KILL
	echo two >&7
	# The next writer must recover the open ledger, and no bookie responds.
	suspend_process b1 b2 b3
	start add sh -c 'exec bk-add -v t <pipe'
	wait_until 60 handles_sigterm add
	stop add
	[ "$status" -eq 0 ]
	start message bk-add -v -m three t
	wait_until 60 handles_sigterm message
	stop message
	[ "$status" -eq 75 ]
	kill -CONT "${pid[b1]}" "${pid[b2]}" "${pid[b3]}"
	read -r line <&7
	[ "$line" = two ]
}

@test "SIGINT closes the log and exits 130" {
	cluster
	mkfifo pipe
	exec 7<>pipe
	perl -e '$SIG{INT} = "DEFAULT"; exec @ARGV' \
	    bk-add -o '%s\n' t <&7 >acked 2>log 3>&- &
	pid[add]=$!
	printf 'one\ntw' >&7
	wait_until 60 grep -qx one acked
	stop add INT
	[ "$status" -eq 130 ]
	grep -qx "bk-add: t: unacknowledged input starts at line 2" log
	[ "$(bk-read t)" = one ]
	bk-ledger show t -J | jq -e '.state == "ended"'
}

@test "a closed standard input exits 74" {
	cluster
	run -74 sh -c 'bk-add t <&-'
	[[ $output = *"standard input: "* ]]
}

# bats test_tags=quick,store:local
@test "the --unacked file is synced, and the next run keeps its lines" {
	local calls=(strace -f -y -o trace -e trace=fsync)
	run -78 "${calls[@]}" bk-add --unacked saved --cluster invalid t < <(seq 3)
	seq 3 | cmp - saved
	grep -q 'fsync([0-9]*<.*/saved>) *= 0' trace
	grep -q "fsync([0-9]*<$(realpath .)>) *= 0" trace
	run -78 "${calls[@]}" bk-add --unacked saved --cluster invalid t < <(seq 4)
	seq 4 | cmp - saved
	seq 3 | cmp - saved.1
}
