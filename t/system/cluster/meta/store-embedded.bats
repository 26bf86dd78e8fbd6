#!/usr/bin/env bats
# The embedded metadata store: access by other users, a stuck lock, corruption,
# a full disk and killed writers.

load ../../../lib/shell/common
load ../../../lib/shell/recipes

setup() {
	enter_own_folder
	export BK_CLUSTER=local:$dir/cluster
	tree-check "$BK_CLUSTER" init
}

# bats test_tags=slow
@test "a store locked by a stopped process exits 75 and names the process" {
	hold_store
	# With -v, the message goes to standard error instead of into the report.
	start report bk-ledger status -Jv
	run --separate-stderr -75 bk-ledger list
	[[ $stderr == *"write lock, held by pid ${pid[holder]} (stopped)"* ]]
	await report
	[ "$(jq -r '.problems[].fix' report.out)" = "kill -CONT ${pid[holder]}" ]
	kill -KILL "${pid[holder]}"
	wait_until 60 bk-ledger list
}

# waits_for_bookie: the process "add" has connected to the bookie b1.
waits_for_bookie() {
	ss -Htnp "dport = :${port[b1]}" | grep -q "pid=${pid[add]},"
}

# bats test_tags=slow
@test "bk-add fails if the store becomes locked while it opens a named log" {
	start_bookies 2
	mkfifo pipe
	exec 7<>pipe
	start first sh -c 'exec bk-add -o "%s\n" t <pipe'
	echo one >&7
	wait_until 60 grep -qx one first.out
	# The next writer must first recover the open ledger, and no bookie
	# responds.
	suspend_process b1 b2
	stop first KILL
	start add bk-add -m two t
	wait_until 60 waits_for_bookie
	hold_store
	kill -CONT "${pid[b1]}" "${pid[b2]}"
	await add
	[ "$status" -eq 75 ] || [ "$status" -eq 69 ]
	grep -q '^bk-add: t: ' add.log
}

@test "another user's store exits 77 and names the owner" {
	if [ $EUID -eq 0 ]; then
		chmod 755 "$dir" "$dir/cluster"
		chown -R 12345 "$dir/cluster"
		cp -r "$build"/{bin,lib} .
		chmod -R a+rX bin lib
		open_way
		run --separate-stderr -77 setpriv --reuid=12346 --regid=12346 \
		    --clear-groups bin/bk-ledger list -C /dev/null
		[[ $stderr == *"$dir/cluster: the directory belongs to user 12345"* ]]
	else
		run --separate-stderr -77 bk-ledger list --cluster local:/
		[[ $stderr == *"belongs to user 0"* ]]
	fi
}

@test "a store in use from another pid namespace exits 78" {
	start_bookie b1
	run --separate-stderr -78 unshare --user --map-root-user --pid --fork \
	    --mount-proc bk-ledger list
	[[ $stderr == *"another pid namespace"*"set up a server with bk-server(8)" ]]
	stop b1
	unshare --user --map-root-user --pid --fork --mount-proc \
	    bk-ledger list
}

@test "a store truncated to zero bytes exits 74 instead of appearing new" {
	truncate -s 0 "$dir/cluster/data.mdb"
	run --separate-stderr -74 bk-ledger list
	[[ $stderr == *"its format record is missing or invalid"* ]]
}

# damage_store FROM TO: replaces every FROM by TO in the store's data file, to
# simulate disk corruption.
damage_store() {
	FROM=$1 TO=$2 perl -0777 -pi -e 's/\Q$ENV{FROM}\E/$ENV{TO}/g' \
	    "$dir/cluster/data.mdb"
}

@test "a store with corrupt node paths exits 76 instead of appearing new" {
	damage_store /ledgers /lodgers
	run --separate-stderr -76 bk-ledger list
	[[ $stderr == *corrupt* ]]
	run --separate-stderr -76 bk-bookied --data "$dir/b1" --listen 127.0.0.1:0
	[[ $stderr == *corrupt* ]]
}

# edit_pages CODE: runs the Perl CODE for each page of the store's data file.
# The page is in $_, its flags in $flags, and its records' offsets in @at.
edit_pages() {
	SIZE=$(getconf PAGESIZE) perl -pi -e 'BEGIN { $/ = \$ENV{SIZE} }
	    ($flags, $lower) = unpack "x10 S S";
	    @at = $flags == 1 || $flags == 2 ?
		unpack "x16 S" . ($lower - 16) / 2 : ();' -e "$1" cluster/data.mdb
}

# bats test_tags=ci
@test "a corrupt branch page does not hide the cluster or its ledgers" {
	tree-check "$BK_CLUSTER" create 100 >ids
	# Only a search uses the keys of a branch page. A scan finds every node.
	edit_pages 'for $at ($flags == 1 ? @at[1 .. $#at] : ()) {
	    substr($_, $at + 8, 2) =~ s/^n./n\0/s }'
	run -76 bk-ledger list
	[[ $output == *corrupt* ]]
	run -76 bk-ledger cluster init
	run -76 bk-bookied --data b1 --listen 127.0.0.1:0
}

@test "a ledger with a corrupt key is reported as corrupt, not as missing" {
	id=$(tree-check "$BK_CLUSTER" create 1)
	damage_store "/L$(printf %04d "$id")" /Lxxxx
	run -76 bk-ledger show "$id"
	[[ $output == *corrupt* ]]
}

@test "a corrupt directory name does not make the list of ledgers empty" {
	tree-check "$BK_CLUSTER" create 3 >ids
	damage_store $'n\2/ledgers/00' $'n\2/ledgers/0\xff'
	run -76 bk-ledger list
	[[ $output == *corrupt* ]]
}

@test "cluster --verify compares the records with LMDB's own count" {
	tree-check "$BK_CLUSTER" create 3 >ids
	# Add 1 to the number of records in both meta pages.
	edit_pages 'substr($_, 120, 8) = pack "Q", 1 + unpack "x120 Q" if $. <= 2'
	run -1 bk-ledger cluster --verify
}

@test "data.mdb alone is a store, and is never formatted again" {
	tree-check "$BK_CLUSTER" create 3 >ids
	rm -r cluster/{changed,writer,sessions,lock.mdb}
	run -0 bk-ledger list -o '%l\n'
	[ "$output" = "$(sort -n ids)" ]

	rm cluster/changed
	damage_store mformat mformut
	cp cluster/data.mdb before
	run -74 bk-ledger cluster init
	[[ $output == *corrupt* ]]
	cmp before cluster/data.mdb
}

# bats test_tags=ci
@test "a session record that is out of order does not hang a command" {
	start_bookie b1
	stop b1 KILL
	perl -0777 -pi -e 's/s\0{7}[^\0]/"s" . "\xff" x 8/ge' cluster/data.mdb
	run -76 timeout 60 bk-ledger list
}

@test "a ledger of an unreadable named log is not an orphan and is not deleted" {
	start_bookie b1
	echo kept | bk-add -E 1 -W 1 -A 1 kept
	id=$(bk-ledger list -o '%l\n')
	stop b1
	cp "$dir/cluster/data.mdb" whole
	local place
	for place in 'bkchain 1' names/kept; do
		cp whole "$dir/cluster/data.mdb"
		damage_store "$place" "${place/k/q}"
		run --separate-stderr bk-ledger list --orphans
		[ -z "$output" ]
		# Without the log's id, any ledger may be an orphan, so the list is incomplete.
		[ "$status" = "$([ "$place" = names/kept ] && echo 76 || echo 0)" ]
		run -77 bk-ledger delete -y "$id"
	done
}

@test "cluster --verify reports a corrupt node, and garbage collection stops" {
	start_bookie b1 --gc-interval 300ms
	echo kept | bk-add -E 1 -W 1 -A 1 kept
	echo gone | bk-add -E 1 -W 1 -A 1 gone
	id=$(bk-ledger create -E 1 -W 1 -A 1 --property colour=turquoise)
	bk-ledger cluster --verify
	stop b1
	damage_store turquoise turkuoise
	run --separate-stderr -1 bk-ledger cluster --verify
	[ -z "$output" ]
	[[ $stderr == "bk-ledger: metadata store $dir/cluster: node "*"/L$(
	    printf %04d "$id"): corrupt: invalid record or checksum mismatch" ]]
	start_bookie b1 --gc-interval 300ms
	bk-ledger delete -y gone
	wait_until 60 grep -q 'collection: skipped because the metadata store is damaged' \
	    b1.log
	run ! grep -q removed b1.log
	[ "$(bk-read kept)" = kept ]
}

@test "random corruption is harmless or reported, and never hides the store" {
	local seed
	# One process at a time writes the store, so that its pages are laid out
	# alike in every run, and a seed repeats its damage.
	for _ in $(seq 20); do
		tree-check "$BK_CLUSTER" create 3
	done >ids
	cp cluster/data.mdb sound
	for seed in $(seq 40); do
		cp sound cluster/data.mdb
		perl -e 'srand shift; open my $f, "+<", shift;
		    for (1 .. 3) {
			seek $f, 8192 + rand((-s $f) - 8192 - 64), 0;
			print $f pack "L16", map { rand 2**32 } 1 .. 16 }' \
		    "$seed" cluster/data.mdb
		status=0
		bk-ledger list >out 2>err || status=$?
		case $status in
		0) [ -s out ] ;;
		76) ;;
		74) grep -q corrupt err ;;
		*) fail "seed $seed: unexpected exit status $status: $(cat err)" ;;
		esac
	done
	# A store whose first node cannot be found still exists.
	perl -0777 -pe 's/LAYOUT/LAYOUU/g' sound >cluster/data.mdb
	run -76 bk-ledger list
}

# bats test_tags=ci
@test "corruption that crashes LMDB is reported, and a dump restores the store" {
	start_bookies 2
	seq 1000 | bk-add -E 2 -W 2 -A 2 numbers
	bk-ledger dump >saved
	stop b1
	stop b2
	# Truncation removes pages that are in use, which always crashes LMDB.
	truncate -s 12288 cluster/data.mdb
	run -74 bk-ledger list
	[[ $output = *corrupt* ]]
	run -1 --separate-stderr bk-ledger status
	[[ $output = *problem*corrupt*'RESTORING METADATA'* ]]

	mv cluster damaged
	bk-ledger load <saved
	start_bookies 2
	[ "$(bk-read numbers)" = "$(seq 1000)" ]
	bk-ledger check
	echo more | bk-add -E 2 -W 2 -A 2 numbers
}

@test "a full disk leaves the store readable and loses no created ledger" {
	mkdir small
	cat >inner <<-'END'
		set -e
		mount -t tmpfs -o size=1m none small
		export BK_CLUSTER=local:$PWD/small/store
		tree-check "$BK_CLUSTER" init
		tree-check "$BK_CLUSTER" create 20 | sort -n >before
		dd if=/dev/zero of=small/fill bs=4k 2>dd.log || true
		n=0
		while tree-check "$BK_CLUSTER" create 100 >>made 2>>create.log
		do
			n=$((n + 1))
			[ "$n" -lt 100 ] || exit 1
		done
		tree-check "$BK_CLUSTER" list >after
		rm small/fill
		tree-check "$BK_CLUSTER" create 1 >>made
		tree-check "$BK_CLUSTER" list >last
	END
	unshare --user --map-root-user --mount sh inner
	sort -n before made >all
	comm -23 <(sort all) <(sort last) >lost
	[ ! -s lost ]
	comm -23 <(sort before) <(sort after) >hidden
	[ ! -s hidden ]
}

has_lines() {
	[ "$(wc -l <"$2")" -ge "$1" ]
}

@test "killed writers lose no ledger and leave the store writable" {
	for _ in 1 2 3 4 5; do
		start a tree-check "$BK_CLUSTER" create 100000
		start b tree-check "$BK_CLUSTER" create 100000
		wait_until 60 has_lines 20 a.out
		wait_until 60 has_lines 20 b.out
		kill -KILL "${pid[a]}" "${pid[b]}"
		await a
		await b
		cat a.out b.out >>made
	done
	run tree-check "$BK_CLUSTER" list
	[ "$status" -eq 0 ]
	comm -23 <(sort made) <(sort <<<"$output") >lost
	[ ! -s lost ]
	[ -z "$(sort made | uniq -d)" ]
}
