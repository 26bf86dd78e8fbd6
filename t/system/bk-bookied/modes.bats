#!/usr/bin/env bats
# The offline modes of bk-bookied: --inspect, --check, --rebuild-index, --init,
# --add-dir, --wipe and --upgrade.
# limit: 240 s

# shellcheck disable=SC2030,SC2031,SC2154 # variables of bats and common.bash
load ../../lib/shell/common

setup() {
	enter_own_folder
	new_cluster
}

# run_mode OPTION...: runs bk-bookied on the directories of bookie b1.
run_mode() {
	bk-bookied --journal "$dir/b1/journal" --data "$dir/b1/data" "$@"
}

# fill_bookie: leaves a cleanly stopped bookie that has files of every kind.
fill_bookie() {
	start_bookie b1
	seq 1 5000 | bk-add -E 1 -W 1 -A 1 numbers
	stop b1
}

# flip_bit FILE OFFSET: inverts one bit of the byte at OFFSET.
flip_bit() {
	perl -e 'open F, "+<", $ARGV[0] or die; seek F, $ARGV[1], 0;
	    read F, $b, 1; seek F, $ARGV[1], 0; print F chr(ord($b) ^ 0x20)' "$@"
}

first_log() {
	find "$dir/b1/data/current" -name '*.log' | sort | head -n 1
}

# bats test_tags=ci
@test "--inspect lists the files by kind and prints the contents of each" {
	fill_bookie
	run -0 --separate-stderr run_mode --inspect
	[ -z "$stderr" ]
	for kind in log index journal cookie ballast; do
		grep -q "^$kind	" <<<"$output"
	done
	run_mode --inspect -J | jq -e '.kind and .file and .bytes >= 0'
	log=$(first_log)
	run -0 run_mode --inspect "$log"
	[ "$(grep '^extent	' <<<"$output" | awk '{n += $5} END {print n}')" -eq 5000 ]
	grep -q '^state	.*	key' <<<"$output"
	run_mode --inspect -J "$log" | jq -e -s 'map(select(.kind == "extent")) |
	    map(.count) | add == 5000'
	run_mode --inspect -J "$dir"/b1/data/current/*.index | jq -e -s 'map(
	    select(.kind == "extent")) | map(.count) | add == 5000'
	run -0 run_mode --inspect "$dir/b1/data/current/VERSION"
	[[ $output == *bookieHost* ]]
	run --separate-stderr -66 run_mode --inspect home
	run --separate-stderr -66 run_mode --inspect 000000ff.log
}

# bats test_tags=ci
@test "--inspect --live prints the extents that the index refers to" {
	fill_bookie
	start_bookie b1 --gc-interval 100ms
	seq 1 10 | bk-add -E 1 -W 1 -A 1 kept
	stop b1
	all=$(run_mode --inspect "$(first_log)" | grep -c '^extent')
	live=$(run_mode --inspect --live "$(first_log)" | grep -c '^extent')
	[ "$all" -eq "$live" ]
	[ "$live" -gt 0 ]
}

# bats test_tags=ci
@test "--inspect reads the journal of a running bookie" {
	start_bookie b1
	seq 1 100 | bk-add -E 1 -W 1 -A 1 numbers
	# The pattern also matches a segment that is still being prepared.
	unfinished=$dir/b1/journal/current/journal.00000000000000ff.new
	run -66 run_mode --inspect "$unfinished"
	touch "$unfinished"
	run -0 run_mode --inspect -J "$dir"/b1/journal/current/journal.*
	[ "$(jq -s 'map(select(.kind == "entry")) | length' <<<"$output")" -eq 100 ]
	jq -e -s 'map(select(.kind == "batch")) | length > 0' <<<"$output"
}

@test "--check is silent for intact files, and reports damage with status 1" {
	fill_bookie
	run -0 --separate-stderr run_mode --check
	[ -z "$output" ]
	[ -z "$stderr" ]
	flip_bit "$(first_log)" 2000
	run --separate-stderr -1 run_mode --check
	[[ $stderr == *"$(first_log): offset "*damaged* ]]
	flip_bit "$(first_log)" 2000
	run -0 run_mode --check
	index=$(echo "$dir"/b1/data/current/*.index)
	flip_bit "$index" 100
	run --separate-stderr -1 run_mode --check
	[[ $stderr == *"$index: offset "* ]]
	flip_bit "$index" 100
	mv "$(first_log)" saved
	run --separate-stderr -1 run_mode --check
	[[ $stderr == *"the file is missing"* ]]
}

@test "the offline modes exit 78 while the bookie is running" {
	start_bookie b1
	local i modes=(--check --rebuild-index "--wipe -y" --upgrade
	    "--add-dir $dir/x")
	# Each of them waits 2 s for the directory lock, so they run concurrently.
	for i in "${!modes[@]}"; do
		# shellcheck disable=SC2086 # an option and its argument
		start "m$i" run_mode ${modes[i]}
	done
	for i in "${!modes[@]}"; do
		await "m$i"
		[ "$status" -eq 78 ]
		[[ $(<"m$i.log") == *"in use by pid ${pid[b1]}"* ]]
	done
}

# bats test_tags=quick
@test "--rebuild-index rebuilds the index unless an entry log is corrupt" {
	fill_bookie
	before=$(cd b1/data/current && echo *.index)
	run -0 run_mode --rebuild-index -n
	[ "$(cd b1/data/current && echo *.index)" = "$before" ]
	run -0 run_mode --rebuild-index
	[ "$(cd b1/data/current && echo *.index | wc -w)" -ge 1 ]
	run_mode --check
	start_bookie b1
	bk-read numbers | cmp - <(seq 1 5000)
	stop b1
	log=$(first_log)
	mv "$log" saved
	run --separate-stderr ! run_mode --rebuild-index
	[[ $stderr == *"index files were not rebuilt"* ]]
	mv saved "$log"
	flip_bit "$log" 2000
	run --separate-stderr -1 run_mode --rebuild-index
	[[ $stderr == *"index files were not rebuilt"* ]]
	[ -n "$(cd b1/data/current && echo *.index)" ]
}

# bats test_tags=ci
@test "--init creates a bookie, and exits 73 if one exists" {
	run -0 --separate-stderr run_mode --listen "127.0.0.1:$(free_port)" --init
	[ -f b1/data/current/VERSION ]
	[ -f b1/journal/current/VERSION ]
	run --separate-stderr -73 run_mode --id "$(sed -n \
	    's/^bookieHost: "\(.*\)"/\1/p' b1/data/current/VERSION)" --init
	[[ $stderr == *"already exists"* ]]
}

@test "--init and --upgrade refuse --dry-run instead of ignoring it" {
	local mode
	for mode in --init --upgrade; do
		run -64 run_mode --listen "127.0.0.1:$(free_port)" $mode -n
		[[ $output == *"--dry-run cannot be used with"* ]]
		[ ! -e b1/data/current ]
	done
}

# bats test_tags=ci
@test "--add-dir adds a data directory, which later starts require" {
	fill_bookie
	run -0 --separate-stderr run_mode --add-dir "$dir/b1/more"
	[ -z "$stderr" ]
	run --separate-stderr -73 run_mode --add-dir "$dir/b1/more"
	launch_bookie b1
	await b1
	[ "$status" -eq 78 ]
	start_bookie b1 --data "$dir/b1/more"
	bk-read numbers | cmp - <(seq 1 5000)
	seq 1 100 | bk-add -E 1 -W 1 -A 1 more
	stop b1
	mkdir full
	touch full/x.log
	run --separate-stderr -73 run_mode --data "$dir/b1/more" \
	    --add-dir "$dir/full"
}

# bats test_tags=ci
@test "--add-dir reports that the metadata store has no cookie of the bookie" {
	start_bookie b1
	stop b1
	local id=127.0.0.1:${port[b1]}
	bk-ledger bookie --cookie delete -y "$id"
	run --separate-stderr -66 run_mode --add-dir "$dir/b1/more"
	[[ $stderr == *"bookie $id has no cookie in the metadata store"* ]]
	[ ! -e b1/more/current/VERSION ]
}

# bats test_tags=quick
@test "--wipe deletes a bookie's files only if no ledger uses the bookie" {
	fill_bookie
	run --separate-stderr -77 run_mode --wipe -y
	[[ $stderr == *"still in the ensembles of 1 ledgers"* ]]
	bk-ledger delete -y numbers
	start_bookie b1
	run ! run_mode --wipe -y
	stop b1
	cp b1/journal/current/VERSION cookie
	sed -i '/^instanceId/s/"$/x"/' b1/journal/current/VERSION
	run -78 run_mode --wipe -y
	cp cookie b1/journal/current/VERSION
	run --separate-stderr -64 run_mode --wipe </dev/null
	[ -n "$(first_log)" ]
	run -0 run_mode --wipe -n
	[ -n "$(first_log)" ]
	run -0 run_mode --wipe -y
	[ -z "$(find b1 -type f)" ]
	start_bookie b1
	grep -q 'initialized new bookie' b1.log
}

# bats test_tags=ci
@test "--upgrade does nothing for current files and exits 78 for Apache's" {
	fill_bookie
	run -0 --separate-stderr run_mode --upgrade
	[ -z "$output" ]
	[ -z "$stderr" ]
	touch b1/data/current/lastMark
	run --separate-stderr -78 run_mode --upgrade
	[[ $stderr == *"Apache's bookie"* ]]
}

@test "two modes in one command are a usage error" {
	run --separate-stderr -64 run_mode --check --wipe
	[ "${#stderr_lines[@]}" -eq 2 ]
}
