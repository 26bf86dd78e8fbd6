# The rolling upgrade of a cluster under load. Load after releases.bash.
# shellcheck shell=bash disable=SC2154 # variables of common.bash

# Prints numbers until the file "enough" exists. Bursts alternate with single
# lines, so that a new writer sends both batches and ordinary adds.
load_lines() {
	perl -e '$| = 1;
		for (my $i = 0, my $n = 0; !-e "enough"; $n++) {
			print join "", map { ++$i . "\n" } 1 .. ($n % 2 ? 1 : 100);
			select undef, undef, undef, 0.02;
		}'
}

# add_load LOG: writes that load and prints the acknowledged lines.
add_load() { load_lines | bk-add -E 3 -W 3 -A 2 -o '%s\n' "$1"; }
publish_load() { load_lines | hub-pub -o '%s\n' news; }

has_lines() { [ "$(wc -l <"$1")" -ge "$2" ]; }

# await_progress NAME...: waits until each process prints 500 more lines.
await_progress() {
	local name
	for name; do
		wait_until 60 has_lines "$name.out" $(($(wc -l <"$name.out") + 500)) ||
		    return
	done
}

all_received() { sort -nu receive.out | cmp -s - publish.out; }

# finish_load WRITER READER WRITER READER: ends the load. Each reader must print all that its
# writer has acknowledged, and the process "receive" all that "publish" has.
finish_load() {
	local name
	touch enough
	for name in "$1" "$3" publish; do
		await "$name"
		[ "$status" -eq 0 ]
		cmp "$name.out" <(seq "$(wc -l <"$name.out")")
	done
	wait_until 60 cmp -s "$1.out" "$2.out"
	wait_until 60 cmp -s "$3.out" "$4.out"
	wait_until 60 all_received
}

# recovers WRITER RECOVERER LOG: kills a writer of one release after a burst, and
# closes its ledger with the other release.
recovers() {
	mkfifo "$3.in"
	# shellcheck disable=SC2016 # for the inner shell
	$1 start "$3" sh -c 'exec bk-add -E 3 -W 3 -A 2 -o "%s\n" $0 <>$0.in' "$3"
	seq 3000 >"$3.in"
	wait_until 60 has_lines "$3.out" 3000
	stop "$3" KILL
	$2 bk-ledger close "$3"
	old bk-read "$3" | cmp - <(seq 3000)
	new bk-read "$3" | cmp - <(seq 3000)
}

# Replaces the release's bookies and hub one at a time, while the clients of both
# releases write and read.
survives_rolling_upgrade() {
	local name step=0
	local -a clients=(old_add new_add old_read new_read publish receive)
	old start_bookies 3
	old start_hub hub --shards 2
	old hub-sub -s x -c 0 news
	old start old_add add_load by-old
	new start new_add add_load by-new
	await_progress old_add new_add
	old start old_read bk-read -F by-new
	new start new_read bk-read -F by-old
	new start publish publish_load
	old start receive hub-sub -s x --ack=write news
	for name in b1 b2 hub b3 ''; do
		await_progress "${clients[@]}"
		recovers old new "a$((++step))"
		recovers new old "b$step-log"
		[ -n "$name" ] || break
		stop "$name"
		[ "$status" -eq 0 ]
		case $name in
		b?) new start_bookie "$name" ;;
		hub) new start_hub hub ;;
		esac
	done
	finish_load new_add old_read old_add new_read
	# The restarts have left gaps on single bookies.
	old bk-ledger replicate by-new
	new bk-ledger replicate by-old
	for name in old new; do
		$name bk-read --verify by-old by-new
		$name bk-ledger check --deep by-old by-new
	done
}
