#!/usr/bin/env bats
# bk-bookied's modes beside serving: look into its files, check them, make them
# anew, a further directory, the end.
# limit: 240 s

# shellcheck disable=SC2030,SC2031,SC2154 # variables of bats and of lib
load ../../lib/shell/common

setup() {
	enter_own_folder
	new_cluster
}

# mode OPTION...: bk-bookied on the folders of bookie b1.
mode() {
	bk-bookied --journal "$dir/b1/journal" --data "$dir/b1/data" "$@"
}

# A bookie with files of all kinds, stopped in order.
filled() {
	start_bookie b1
	seq 1 5000 | bk-add -E 1 -W 1 -A 1 numbers
	stop b1
	seq 1 100 >hundred
}

# flip FILE OFFSET: changes a byte.
flip() {
	perl -e 'open F, "+<", $ARGV[0] or die; seek F, $ARGV[1], 0;
	    read F, $b, 1; seek F, $ARGV[1], 0; print F chr(ord($b) ^ 0x20)' "$@"
}

log_of() {
	find "$dir/b1/data/current" -name '*.log' | sort | head -n 1
}

@test "--inspect lists the files by kind, and tells what is in each" {
	filled
	run -0 --separate-stderr mode --inspect
	[ -z "$stderr" ]
	for kind in log index journal cookie ballast; do
		grep -q "^$kind	" <<<"$output"
	done
	mode --inspect -J | jq -e '.kind and .file and .bytes >= 0'
	log=$(log_of)
	run -0 mode --inspect "$log"
	[ "$(grep '^extent	' <<<"$output" | awk '{n += $5} END {print n}')" -eq 5000 ]
	grep -q '^state	.*	key' <<<"$output"
	mode --inspect -J "$log" | jq -e -s 'map(select(.kind == "extent")) |
	    map(.count) | add == 5000'
	mode --inspect -J "$dir"/b1/data/current/*.index | jq -e -s 'map(
	    select(.kind == "extent")) | map(.count) | add == 5000'
	run -0 mode --inspect "$dir/b1/data/current/VERSION"
	[[ $output == *bookieHost* ]]
	run --separate-stderr -66 mode --inspect home
	run --separate-stderr -66 mode --inspect 000000ff.log
}

@test "--inspect --live shows of a log only what the index needs" {
	filled
	start_bookie b1 --gc-interval 100ms
	seq 1 10 | bk-add -E 1 -W 1 -A 1 kept
	stop b1
	all=$(mode --inspect "$(log_of)" | grep -c '^extent')
	live=$(mode --inspect --live "$(log_of)" | grep -c '^extent')
	[ "$all" -eq "$live" ]
	[ "$live" -gt 0 ]
}

@test "--inspect reads the journal of a bookie that runs" {
	start_bookie b1
	seq 1 100 | bk-add -E 1 -W 1 -A 1 numbers
	run -0 mode --inspect -J "$dir"/b1/journal/current/journal.*
	[ "$(jq -s 'map(select(.kind == "entry")) | length' <<<"$output")" -eq 100 ]
	jq -e -s 'map(select(.kind == "batch")) | length > 0' <<<"$output"
}

@test "--check says nothing of sound files, and names damage: 1" {
	filled
	run -0 --separate-stderr mode --check
	[ -z "$output" ]
	[ -z "$stderr" ]
	flip "$(log_of)" 2000
	run --separate-stderr -1 mode --check
	[[ $stderr == *"$(log_of): at "*damaged* ]]
	flip "$(log_of)" 2000
	run -0 mode --check
	index=$(echo "$dir"/b1/data/current/*.index)
	flip "$index" 100
	run --separate-stderr -1 mode --check
	[[ $stderr == *"$index: at "* ]]
	flip "$index" 100
	mv "$(log_of)" saved
	run --separate-stderr -1 mode --check
	[[ $stderr == *"no such file"* ]]
}

@test "a bookie that runs is not checked, wiped or rebuilt: 78" {
	start_bookie b1
	for m in --check --rebuild-index "--wipe -y" --upgrade "--add-dir $dir/x"; do
		# shellcheck disable=SC2086 # words on purpose
		run --separate-stderr -78 mode $m
		[[ $stderr == *"in use by pid ${pid[b1]}"* ]]
	done
}

@test "--rebuild-index makes it anew from the logs, unless one is damaged" {
	filled
	before=$(cd b1/data/current && echo *.index)
	run -0 mode --rebuild-index -n
	[ "$(cd b1/data/current && echo *.index)" = "$before" ]
	run -0 mode --rebuild-index
	[ "$(cd b1/data/current && echo *.index | wc -w)" -ge 1 ]
	mode --check
	start_bookie b1
	bk-read numbers | cmp - <(seq 1 5000)
	stop b1
	flip "$(log_of)" 2000
	run --separate-stderr -1 mode --rebuild-index
	[[ $stderr == *"index files are kept"* ]]
	[ -n "$(cd b1/data/current && echo *.index)" ]
}

@test "--init makes a new bookie and exits; 73 when there is one" {
	run -0 --separate-stderr mode --listen "127.0.0.1:$(free_port)" --init
	[ -f b1/data/current/VERSION ]
	[ -f b1/journal/current/VERSION ]
	run --separate-stderr -73 mode --id "$(sed -n \
	    's/^bookieHost: "\(.*\)"/\1/p' b1/data/current/VERSION)" --init
	[[ $stderr == *"is there already"* ]]
}

@test "--add-dir: a further directory, which the next start must be given" {
	filled
	run -0 --separate-stderr mode --add-dir "$dir/b1/more"
	[ -z "$stderr" ]
	run --separate-stderr -73 mode --add-dir "$dir/b1/more"
	launch_bookie b1
	await b1
	[ "$status" -eq 78 ]
	start_bookie b1 --data "$dir/b1/more"
	bk-read numbers | cmp - <(seq 1 5000)
	seq 1 100 | bk-add -E 1 -W 1 -A 1 more
	stop b1
	mkdir full
	touch full/x.log
	run --separate-stderr -73 mode --data "$dir/b1/more" \
	    --add-dir "$dir/full"
}

@test "--wipe deletes a bookie that no ledger names, and no other" {
	filled
	run --separate-stderr -77 mode --wipe -y
	[[ $stderr == *"ledgers name it"* ]]
	bk-ledger delete -y numbers
	run --separate-stderr -64 mode --wipe </dev/null
	[ -n "$(log_of)" ]
	run -0 mode --wipe -n
	[ -n "$(log_of)" ]
	run -0 mode --wipe -y
	[ -z "$(find b1 -type f)" ]
	start_bookie b1
	grep -q 'is new' b1.log
}

@test "--upgrade finds nothing to do, and knows what is not ours: 78" {
	filled
	run -0 --separate-stderr mode --upgrade
	[ -z "$output" ]
	[ -z "$stderr" ]
	touch b1/data/current/lastMark
	run --separate-stderr -78 mode --upgrade
	[[ $stderr == *"Apache's bookie"* ]]
}

@test "two modes at once are 64" {
	run --separate-stderr -64 mode --check --wipe
	[ "${#stderr_lines[@]}" -eq 2 ]
}
