#!/usr/bin/env bats
# The current programs work together with those of the newest release, which
# t/upgrade/newest-release names.
# limit: 400 s
# bats file_tags=release
# suite: ops

load ../lib/shell/common
load ../lib/shell/examples
load ../lib/shell/releases
load ../lib/shell/mixed
load ../lib/shell/journal

setup_file() {
	build_release
}

setup() {
	enter_own_folder
	new_cluster
}

@test "old and new clients lose nothing during a rolling upgrade" {
	survives_rolling_upgrade
}

# have_version COMMAND...: the servers in that listing have the current version.
have_version() {
	[ "$("$@" -J | jq -r .version | sort -u)" = "$(version_of bk-ledger)" ]
}

# log_record N: appends a line with a stack trace, and waits until the log has the whole input.
log_record() {
	printf '2021-01-1%s 12:00:00 request failed\n\tat step\n' "$1" | tee -a lines >>app.log
	wait_until 120 eval 'bk-read app | cmp -s - lines'
}

@test "the manual's rolling upgrade continues a shipper's log, a cursor and a queue" {
	local n
	old start_bookies 3
	old start_hub hub --shards 1
	old hub-sub -s worker -c 0 jobs
	seq 3 | old hub-pub jobs
	touch app.log
	old start shipper bk-ship -F app app.log
	old log_record 0
	old bk-read --cursor cursor app >lines.read
	for n in 1 2 3; do
		stop b$n
		start_bookie b$n
		display bk-upgrade.7 'Restarting the servers' |
		    sed "s/10.0.0.2:3181/127.0.0.1:${port[b$n]}/" >step
		grep -q "${port[b$n]}" step
		timeout 120 bash -e step
		old log_record $n
	done
	old hub-sub -s worker -c 1 jobs
	stop hub
	start_hub hub
	have_version bk-ledger bookies
	have_version hub-relay --list hubs
	stop shipper KILL
	echo '2021-01-14 12:00:00 unread' | tee -a lines >>app.log
	mv app.log app.log.1
	start shipper bk-ship -F app app.log
	log_record 5
	bk-read --cursor cursor app >>lines.read
	cmp lines.read lines
	[ "$(timeout 120 hub-sub -s worker --drain jobs | xargs)" = '2 3' ]
	old bk-ledger status -J | jq -e '[.. | strings | select(test("older release"))] == []'
}

# old_times_are_exact: a writer of the release stores a late line with its own time.
old_times_are_exact() {
	printf '2020-01-01T10:00:%sZ\n' 30 00 | old bk-add -E 1 -W 1 -A 1 --line-time late
	[ "$(bk-read -o '%T ' late)" = '1577872830000 1577872800000 ' ]
}

@test "a writer of the release stores exact times in a new cluster" {
	[ "$store" != local ] || bk-ledger cluster init
	old start_bookie b1
	old_times_are_exact
}

@test "a writer of the release stores exact times in a new local cluster" {
	unset BK_CLUSTER
	bk-ledger create first
	old_times_are_exact
}

@test "the times stay exact after the release has loaded a new dump or restored a new backup" {
	start_bookie b1
	bk-add -E 1 -W 1 -A 1 -m line app
	bk-ledger backup saved
	bk-ledger dump >metadata
	export BK_CLUSTER=local:$dir/loaded
	old bk-ledger load <metadata
	old start_bookie b2
	old_times_are_exact
	export BK_CLUSTER=local:$dir/restored
	old start_bookie b3
	old bk-ledger restore saved
	old_times_are_exact
}

@test "each release repairs from and to the bookies of the other" {
	local step=2 tool
	seq 20000 >lines
	new start_bookie b1
	old start_bookie b2
	bk-add -E 2 -W 2 -A 2 log <lines
	bk-read -o '%T %s\n' log >timed
	# The source and the target always belong to different releases.
	for tool in 'new new' 'new old' 'old new' 'old old'; do
		step=$((step + 1))
		${tool#* } start_bookie b$step
		stop b$((step - 2))
		${tool% *} bk-ledger replicate log
		${tool% *} bk-read -o '%T %s\n' --bookie "127.0.0.1:${port[b$step]}" log |
		    cmp - timed
	done
}

@test "a bookie of the old release can move, and return to that release" {
	old start_bookie b1
	seq 10 | bk-add -E 1 -W 1 -A 1 log
	stop b1 KILL
	mkdir larger
	mv b1 larger
	dir=$dir/larger new start_bookie b1
	seq 11 20 | bk-add log
	stop b1 KILL
	dir=$dir/larger old start_bookie b1
	seq 21 30 | bk-add log
	stop b1 KILL
	mv larger/b1 .
	new start_bookie b1
	bk-read log | cmp - <(seq 30)
}

@test "status gives the same fix for a read-only bookie of either release" {
	old start_bookie b1 --read-only
	new start_bookie b2 --read-only
	run -1 bk-ledger status
	[ "$(grep -c "first remove any 'read-only' setting" <<<"$output")" -eq 2 ]
}

@test "the releases take turns at shipping a dormant file" {
	local n=0 tool
	start_bookies 3
	mkdir logs
	for tool in new old new old; do
		echo $((++n)) >>logs/x
		touch -d '2 hours ago' logs/x
		run -0 $tool bk-ship 'a.%f' 'logs/*'
		[[ $output != *logs/x* ]]
		bk-read a.x | cmp - <(seq $n)
	done
}

@test "the release's programs serve, read and continue a log with a parked ledger" {
	local n
	old start_bookies 3
	for n in {1..6}; do
		echo "$n" >>app.log
		if ((n == 4)); then
			old bk-ship --plain log app.log
		else
			new bk-ship --plain log app.log
		fi
		old bk-read log | cmp - app.log
	done
	[ "$(new bk-read -o '%e ' log)" = '0 1 2 3 4 5 ' ]
}

@test "the release's daemons serve what the current ones have stored" {
	start_bookies 3
	start_hub h1 --shards 2
	hub-sub -s x -c 0 --match 'n*'
	seq 5000 | hub-pub news
	seq 5000 | bk-add log
	stop h1 KILL
	stop b1 KILL
	stop b2
	stop b3
	old start_bookies 3
	old start_hub h1
	old bk-read --verify log
	old bk-read log | cmp - <(seq 5000)
	old timeout 120 hub-sub -s x -c 5000 --match 'n*' | cmp - <(seq 5000)
}

# bats test_tags=root
@test "each release continues the journal and the files where the other has stopped" {
	local tool n=0
	start_bookies 3
	start_journald
	reboot_journald
	mkdir logs
	for tool in old new old new new; do
		journal_say $((++n))
		echo "$n" >>logs/app.log
		reboot_journald
		mv logs/app.log "logs/app.log-2026010$n"
		journal_say $((++n))
		echo "$n" >>logs/app.log
		($tool with_journal bk-journal entries -- -t test)
		($tool with_journal bk-journal merged -- --merge -t test)
		$tool bk-ship --plain '%f' 'logs/*'
	done
	bk-read merged | jq -r .MESSAGE | cmp - <(seq $n)
	bk-read entries | jq -r .MESSAGE | cmp - <(seq $n)
	bk-read app.log | cmp - <(seq $n)
	[ "$(bk-ledger logs -o '%n\n' | xargs)" = 'app.log entries merged' ]
}

@test "workers of each release retry and give up jobs on the hubs of each release" {
	local hub worker topic
	# Message 2 always fails, and message 3 fails once.
	local job=(sh -c 'm=$(cat); echo "$m/$HUB_DELIVERY" >>ran
		case $m/$HUB_DELIVERY in 2/* | 3/1) exit 1 ;; esac')
	start_bookies 3
	for hub in old new; do
		$hub start_hub h1 --shards 2
		for worker in old new; do
			topic=$hub-$worker
			: >ran
			hub-sub -s x -c 0 "$topic"
			seq 4 | $worker hub-pub "$topic"
			$worker timeout 120 hub-sub -s x --shared -j 2 -c 4 --max-tries 3 \
			    --retry-delay 1ms --dead-letter "$topic.dead" "$topic" -- "${job[@]}"
			[ "$(sort ran | xargs)" = '1/1 2/1 2/2 2/3 3/1 3/2 4/1' ]
			[ "$(hub-sub -s dead-letter --peek "$topic.dead")" = 2 ]
			[ "$(hub-sub -s x --lag "$topic")" = 0 ]
		done
		stop h1
	done
}

@test "the releases take turns at a backup directory, and the old one restores it" {
	start_bookies 2
	seq 100 | bk-add app
	bk-ledger cluster set lost-delay=1h
	for _ in {1..9}; do old bk-ledger backup --keep 30 saved; done
	bk-ledger backup saved
	[ "$(find saved/manifests -type f | wc -l)" -eq 10 ]
	echo 'keep-time 30d' >server.conf
	bk-ledger backup -C server.conf --keep 10 saved
	old bk-ledger restore -n saved
	unset BK_CLUSTER
	old bk-ledger restore saved
	old bk-read app | cmp - <(seq 100)
}

@test "the release neither restores an incomplete backup nor prunes a complete one for it" {
	start_bookies 2
	seq 100 | bk-add app
	old bk-ledger backup saved
	bk-add -m doomed other
	tree-check "$BK_CLUSTER" corrupt -bk/names/other
	run -1 bk-ledger backup --keep 1 saved
	run -78 old bk-ledger backup --keep 1 saved
	unset BK_CLUSTER
	run -78 old bk-ledger restore --lose-entries saved
	old bk-ledger restore --from saved/manifests/000001-* saved
	old bk-read app | cmp - <(seq 100)
}

@test "a restore is undone if the release's bookie has fenced a deleted ledger" {
	old start_bookie b1
	seq 10 >app.log
	bk-ship -q -E 1 -W 1 -A 1 app app.log
	mv app.log app.log.1
	seq 11 20 >app.log
	bk-ship -q app app.log
	bk-ledger backup saved
	bk-ledger delete -y app
	bk-ledger compact
	run -77 bk-ledger restore saved
	[[ $output = *'upgrade the bookie'*'was undone'* ]]
	prints_nothing bk-ledger list
	stop b1
	start_bookie b1
	bk-ledger compact
	bk-ledger restore saved
	bk-read app | cmp - <(seq 20)
}

@test "the release's reader, hub and bookies use the ledgers that --copies has raised" {
	head -c 12M /dev/urandom | base64 >lines
	old start_bookie b1
	old bk-add -E 1 -W 1 -A 1 log <lines
	old start_hub hub -E 1 -W 1 -A 1
	old hub-sub -s early --drain news
	seq 100 | old hub-pub news
	old start_bookie b2
	old start_bookie b3
	mkfifo output
	old start reader sh -c 'exec bk-read log >output'
	exec 8<output
	read -r first <&8
	bk-ledger replicate --copies 3
	{ echo "$first"; cat <&8; } | cmp - lines
	old hub-sub -s early --peek news | cmp - <(seq 100)
	stop hub
	bk-ledger replicate --copies 3
	old bk-ledger check --deep
	stop b1
	old bk-read log | cmp - lines
	old start_hub hub -E 2 -W 2 -A 2
	old hub-sub -s early --drain news | cmp - <(seq 100)
}

@test "--priority exits 76 with an old hub, and shares a new one with an old worker" {
	start_bookies 3
	old start_hub hub
	hub-sub -s x -c 0 urgent bulk
	seq 3 | hub-pub bulk
	run -76 timeout 60 hub-sub -s x --shared --priority urgent bulk -- touch ran
	[[ $output = *'the hub does not support --priority'* && ! -e ran ]]
	stop hub
	start_hub hub
	old start worker hub-sub -s x --shared urgent bulk -- sh -c 'touch ran; exec sleep 600'
	wait_until 60 test -e ran
	[ "$(timeout 60 hub-sub -s x --shared --priority -c 2 urgent bulk | xargs)" = '2 3' ]
}

@test "workers of both releases compute the same keys for a delayed job and its dead letter" {
	local side
	start_bookies 3
	start_hub hub
	for side in old new; do
		hub-sub -s $side -c 0 jobs
	done
	hub-pub --delay 1ms -m delayed jobs
	for side in old new; do
		$side timeout 60 hub-sub -s $side -c 1 --dead-letter dead jobs -- \
		    sh -c 'echo "$HUB_JOB_KEY" >>keys; exit 65'
	done
	for side in old new; do
		$side hub-sub -s dead-letter --peek -o '%K\n' dead >>keys
	done
	[[ $(uniq -c keys) =~ ^\ *6\ jobs:[0-9]{16}\.[0-9]+$ ]]
}
