#!/usr/bin/env bats
# Configuration files, lists, keys and values are read as the user intended,
# whatever their syntax variant, encoding or line endings.
# bats file_tags=slow
# files: in memory

load ../../lib/shell/common

forms=(crlf cr bom UTF-16LE UTF-16BE unterminated)

# saved_as FORM: converts standard input as an editor would save it.
saved_as() {
	case $1 in
	crlf) sed 's/$/\r/' ;;
	cr) tr '\n' '\r' ;;
	bom) printf '\xef\xbb\xbf' && cat ;;
	UTF-16*) saved_as crlf | saved_as bom | iconv -f UTF-8 -t "$1" ;;
	unterminated) head -c -1 ;;
	esac
}

# value_of SETTING: prints its value in the file "config".
value_of() {
	bk-ledger config -C config -o '%n %v\n' | sed -n "s/^$1 //p"
}

# refused LINES REASON: checks that bk-ledger config rejects the first of LINES
# with REASON.
refused() {
	printf '%b\n' "$1" >config
	run --separate-stderr -78 bk-ledger config -C config
	[[ $stderr = "bk-ledger: config:1: "*"$2"* ]] || fail "$1: $stderr"
}

# serve OPTION...: starts a bookie without the directory options that
# start_bookie adds.
serve() {
	start b with_ready_fd b.ready bk-bookied --ready-fd 5 \
	    --listen "unix:$dir/socket" "$@"
	await_ready b
}

@test "a setting may have a separator, quotes, a comment and any letter case" {
	for line in 'key-file = /a b' 'KEY_FILE="/a b"' "keyFile: '/a b' # it's" \
	    '--key-file : /a b ; note' 'key-file\t/a b // note' \
	    'key-file\u00a0=\u00a0\u201c/a b\u201d\u00a0'; do
		printf '%b\n' "$line" >config
		[ "$(value_of key-file)" = '/a b' ]
	done
	printf '%s\n' 'listen :3181' 'rack "a # b"' 'syslog = OFF' 'log-time' \
	    'read_only True' 'peer east = tcp://127.0.0.1:1, tcp://127.0.0.1:2' >config
	[ "$(value_of listen)" = :3181 ]
	[ "$(value_of rack)" = 'a # b' ]
	bk-ledger config -C config
	hub-relay -t -C config
}

@test "a configuration file may have any line ending and a byte order mark" {
	printf '# note\nmemory 10M\n\nrack /zürich\n' | tee plain >config
	bk-ledger config -C config >expected
	for form in "${forms[@]}"; do
		saved_as "$form" <plain >config
		bk-ledger config -C config | diff expected -
	done
}

@test "an ambiguous line is refused with the reason" {
	refused 'memory 1,5G' 'decimals or thousands'
	refused 'scrub-every 1M' 'minutes or months'
	refused '[bookie]' 'section headers are not supported'
	refused 'data "/srv/bk' 'unbalanced quotes'
	refused 'data /srv/bk"' 'part of the name'
	refused 'data == /srv/bk' 'expected NAME VALUE'
	refused 'data \x93/srv/bk\x94' 'not UTF-8'
	refused 'data /srv/a,/srv/b' 'several directories'
	refused 'read-only =' 'needs a value'
	refused 'data $HOME/bk' 'not expanded'
	run -78 bk-bookied -t -C config
	mkdir -p '$HOME/bk'
	bk-bookied -t -C config
}

@test "bk-ledger config validates the settings of all programs" {
	bk-ledger config -o '%n ?!\n' >all
	grep -vE '^(.*-file|data|journal|rack|region|tls-(ca|cert|key)|user) ' \
	    all >config
	run --separate-stderr -78 bk-ledger config -C config
	[ "${#stderr_lines[@]}" -eq "$(wc -l <config)" ]
	refused 'session-timeout 2 hours' 'more than 1h'
	refused 'ack-quorum 3\nwrite-quorum 2' 'must not exceed write-quorum'
	refused 'memory 1M\ndata /srv/bk' 'at least 2 MiB'
	printf 'memory 8M\nMemory 9M\ndata /a\ndata /b\n' >config
	run --separate-stderr -0 bk-ledger config -C config
	[[ $stderr = *'config:2: memory: overrides the value at config:1'* ]]
	[ "${#stderr_lines[@]}" -eq 1 ]
	HUB='?!' run -78 bk-ledger config
}

@test "a tilde is the home directory in files, variables and options" {
	echo 'Include ~/more' >config
	printf 'cluster = local:~/store\ndata "~/my data"\n' >home/more
	serve -C config --journal=~/journal
	[ -e 'home/my data/current/VERSION' ]
	[ -e home/journal/current/VERSION ]
	BK_CLUSTER=$'"local:~/store"\r' bk-ledger bookies | grep -w ^local
	[ ! -e ./~ ]
}

@test "a bookie with data under a misread path refuses to start until it is moved" {
	local n=0 literal
	for literal in "= $dir/data" $'=\t'"$dir/data" "\"$dir/data\"" \
	    "$dir/data ; note" "$dir/data"$'\rmemory 8M'; do
		export BK_CLUSTER=local:$dir/store$((++n))
		serve --data "$literal"
		bk-add -E 1 -W 1 -A 1 -m kept log
		stop b
		echo "data $literal" >config
		run -78 bk-bookied -t -C config
		run -78 bk-ledger config -C config
		run -78 bk-bookied -q -C config --id other
		[[ $output = *"config:1: data: means '$dir/data', but data is stored"* ]]
		mkdir data
		mv "$literal"/* data
		serve -C config
		[ "$(bk-read log)" = kept ]
		stop b
		rm -r data
	done
}

@test "a metadata store under a misread path is not replaced by an empty one" {
	serve --cluster 'local:./~/store' --data "$dir/data"
	bk-add --cluster 'local:./~/store' -E 1 -W 1 -A 1 -m kept log
	stop b
	echo 'cluster local:~/store' >config
	run -78 hub-relay -t -C config
	[[ $output = *"stored under '$dir/~/store'"* ]]
	BK_CLUSTER='local:~/store' run -78 bk-read log
	run -64 bk-bookied -t --cluster 'local:~/store' --data data
	mv ./~/store home
	serve -C config --data "$dir/data"
	[ "$(bk-read -C config log)" = kept ]
}

@test "a topic list is decoded as text, but payloads are stored unchanged" {
	new_cluster
	start_bookies 3
	start_hub h
	printf '%s\n' orders '' '# note' ' zürich  # note' '" a "' '#general' >plain
	for form in "${forms[@]}"; do
		saved_as "$form" <plain | hub-sub -s "$form" -c 0 --topics - 2>warning
		grep -F "input:6: '#general' is read as a topic" warning
		hub-sub -s "$form" --lag orders zürich ' a ' '#general'
	done
	[ "$(hub-sub -s cr --lag --topics plain | wc -l)" -eq 4 ]
	# This list takes several reads and several batches of subscriptions.
	seq -f '%0100.0f' 3000 >many
	saved_as UTF-16LE <many >list
	hub-sub -s many -c 0 --topics list
	hub-sub -s many --lag --topics many | cut -f 1 | sort | diff many -
	run -65 hub-sub -s x -c 0 --topics - <<<'"orders'
	saved_as crlf <plain | saved_as bom >payload
	hub-pub orders payload
	hub-sub -s cr -c 6 orders | cmp payload -
	bk-add log payload
	bk-read log | cmp payload -
}

@test "retention rules accept units and refuse a comma within a number" {
	new_cluster
	start_bookies 3
	start_hub h
	hub-pub --keep '10min, 30 days, 1.5 GB, 1000' t
	# The first rule is ten bytes, and the second is less than a millisecond.
	hub-pub --keep 0.00001M t
	run -64 hub-pub --keep 0.00001min t
	for rule in 1,5G 1,500 7d,10,000; do
		run -64 hub-pub --keep "$rule" t
		[[ $output = *ambiguous* ]]
	done
}

@test "the strictest of repeated retention rules applies" {
	new_cluster
	start_bookies 3
	start_hub h
	# No command shows a topic's rules, so this looks for fields 1006 to 1008 of
	# the request: 100 ms, 1024 bytes and 2 messages.
	for rules in 2,100ms,1k,4,7d,1G 4,7d,1G,2,100ms,1k; do
		ASAN_OPTIONS=$ASAN_OPTIONS:detect_leaks=0 \
		    strace -o trace -xx -s 200 -e trace=sendmsg hub-pub --keep $rules t
		grep -F '\xf0\x3e\x64\xf8\x3e\x80\x08\x80\x3f\x02' trace
	done
}

@test "key and peers files work in every encoding and line ending" {
	umask 077
	new_cluster
	public=$(bk-bookied --keygen key)
	bk-ledger keygen seal
	echo "* $public" >peers
	start_bookie b --key-file key --peers-file peers
	bk-add --key-file key --peers-file peers --seal seal -E 1 -W 1 -A 1 -m kept log
	printf '%s\n' "\"127.0.0.1:*\" = '$public' Read, Add # note" '' \
	    "CN=web1 $public" 'old: PLAIN' >typed
	for form in "${forms[@]}"; do
		for file in key seal; do
			sed -E 's/^([^# ]+) (.*)/\n \1 = "\2" # note/' "$file" |
			    saved_as "$form" >"$file.saved"
		done
		saved_as "$form" <typed >peers.saved
		run -0 bk-read --key-file key.saved --peers-file peers.saved \
		    --seal seal.saved log
		[ "${lines[-1]}" = kept ]
	done
}

@test "a password file works in every encoding and line ending" {
	new_cluster
	start_bookies 3
	echo 'se cret' >plain
	for form in "${forms[@]}"; do
		saved_as "$form" <plain >saved
		id=$(bk-ledger create --digest hmac --password-file saved)
		bk-add --password-file plain -m kept "$id"
		[ "$(bk-read --password-file saved "$id")" = kept ]
		[ "$(bk-read --password-file plain "$id")" = kept ]
	done
	printf 'se cret\n  \n' >padded
	bk-read --password-file padded "$id"
	echo 'se cret ' >other
	run -77 bk-read --password-file other "$id"
}

@test "a ZooKeeper login file works in every encoding and line ending" {
	umask 077
	start_zookeeper
	export BK_CLUSTER=zk://$ZK/ledgers
	echo bk:secret >plain
	saved_as bom <plain >saved
	bk-ledger cluster init --auth-file saved
	for form in "${forms[@]}"; do
		saved_as "$form" <plain >saved
		bk-ledger list --auth-file saved
	done
	run -77 bk-ledger list
}

@test "delete reads a list in every encoding, unless it may be truncated" {
	new_cluster
	start_bookies 3
	for form in crlf cr bom UTF-16LE UTF-16BE; do
		bk-ledger create zürich
		id=$(bk-ledger create)
		printf '%s\n \n "zürich" \tnote\n' "$id" | saved_as $form >list
		run --separate-stderr -0 bk-ledger delete -y - <list
		[ "$output" = "$id"$'\nzürich' ]
	done
	bk-ledger create log
	for list in log '\tlog\n' 'log\0s\n' '"log\n'; do
		run -65 bk-ledger delete -y - < <(printf %b "$list")
	done
	run -66 bk-ledger delete -y - < <(printf '\u201clog\u201d\n')
	bk-ledger show log
}

@test "load accepts a dump with CRLF, a byte order mark and blank lines" {
	new_cluster
	start_bookies 3
	id=$(bk-ledger create)
	bk-ledger dump | sed G | saved_as crlf | saved_as bom >saved
	bk-ledger delete -y "$id"
	bk-ledger load <saved
	bk-ledger show "$id"
}

@test "a list of relative directories is ambiguous" {
	for value in 'a, b' a,b a/x,b/x; do
		refused "data = $value" 'several directories'
		run -78 bk-bookied -t -C config
	done
	mkdir a,b
	echo 'data a,b/new' >config
	bk-ledger config -C config
}

@test "a rate may end in /s, but a size may not" {
	echo 'compact-rate 10MB/s' >config
	bk-ledger config -C config
	bk-bookied -t -C config
	bk-bookied -t --compact-rate '10 MiB/sec'
	refused 'compact-rate 10MB/h' 'not a size'
	refused 'memory 10MB/s' 'not a size'
}

@test "bk-ledger config warns about memory that is enough only for a hub" {
	echo 'memory 1M' >config
	hub-relay -t -C config
	run --separate-stderr -0 bk-ledger config -C config
	[[ $stderr = *'a bookie needs at least 2 MiB' ]]
}

@test "a window that looks like a number with a thousands separator is reported" {
	run -0 bk-add --window 16,384 -m one log
	[[ $output = *'16 entries or messages and 384 bytes'* ]]
	for window in 16384 16,384B 16,16M; do
		run -0 bk-add --window $window -m one log
		[[ $output != *window* ]]
	done
}

@test "bk-ledger config shows the limits of the automatic rollover" {
	run -0 bk-ledger config -C /dev/null -o '%n %v\n'
	[[ $output = *$'\nroll-size automatic (1G)\nroll-time automatic (1h)\n'* ]]
}

@test "a default that bk-ledger config shows is accepted or explained" {
	bk-ledger config -o '%n "%v"\n' >defaults
	while read -r line; do
		echo "$line" >config
		run --separate-stderr bk-ledger config -C config
		[[ $status$stderr = 0 || $stderr = *'omit the setting' ]] ||
		    fail "$line: $stderr"
	done <defaults
	refused 'idle-exit Never' 'omit the setting'
	refused 'roll-size "Automatic (1G)"' 'omit the setting'
	run -78 bk-add -C config -m one log
	[[ $output = *'omit the setting' ]]
	printf 'metrics ?!\nmetrics none\n' >config
	bk-bookied -t -C config
	echo 'rack none' >config
	run --separate-stderr -0 bk-ledger config -C config
	[[ $stderr = *"rack: 'none' is taken literally"* ]]
}

@test "topics that look like comments are named up to a limit, and counted" {
	new_cluster
	start_bookies 3
	start_hub h
	seq -f '#t%g' 12 >list
	run --separate-stderr -0 hub-sub -s s -c 0 --topics list
	mapfile -t warnings < <(said)
	[ "${#warnings[@]}" -eq 6 ]
	[[ ${warnings[4]} = *"list:5: '#t5' is read as a topic"* ]]
	[[ ${warnings[5]} = *'list: 12 lines that look like comments'* ]]
}

@test "a refused range or window names the actual fault" {
	run -64 bk-read --range 6:4 log
	[[ $output = *'FROM is greater than TO'* ]]
	refused 'window 1,000,000' 'more than one comma'
	refused 'window 1,000' 'byte limit of 0'
	refused 'window 2000000' 'from 1 to 1000000'
}

@test "load mentions truncation only for a log that was truncated" {
	new_cluster
	start_bookies 3
	for name in grown cut cut replaced; do
		bk-add -m old $name
	done
	bk-ledger dump >saved
	bk-ledger truncate -y --count 1 cut
	bk-ledger delete -y replaced
	bk-add -m new grown
	bk-add -m new replaced
	run -73 bk-ledger load <saved
	grep 'named log grown .*differs from the dump' <<<"$output"
	grep 'named log replaced: not restored, because a different log now has this name' <<<"$output"
	[[ $(grep truncat <<<"$output") = 'bk-ledger: named log cut '* ]]
}
