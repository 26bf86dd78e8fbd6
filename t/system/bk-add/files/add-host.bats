#!/usr/bin/env bats
# "bk-add --host" replaces the host name in log names and in stored positions.
# stores: local

load ../../../lib/shell/common
load ../../../lib/shell/lifecycle

# Runs a command on a machine with the host name "sample".
on_sample() {
	LD_PRELOAD="$build/t/preload/fixed_hostname.so" "$@"
}

# Gives the files new inodes, as a volume that is restored does.
copy_volume() {
	cp -a logs copy
	rm -r logs
	mv copy logs
}

@test "--host replaces the host name in a log's name" {
	bk-add --host web1.example -m one 'app.%h'
	[ "$(bk-read app.web1.example)" = one ]
	echo two >logs/x.log
	bk-ship --plain --host web1.example '%h.%f' 'logs/*'
	[ "$(bk-read web1_example.x.log)" = two ]
}

@test "the setting host is the default for --host" {
	echo 'host web2' >>"$XDG_CONFIG_HOME/bk/config"
	bk-add -m one 'app.%h'
	bk-add --host web3 -m two 'app.%h'
	[ "$(bk-read app.web2 app.web3 | sort | xargs)" = 'one two' ]
}

@test "a machine with a new host name continues under the name that --host gives" {
	seq 3 >logs/x.log
	on_sample bk-ship --plain a.x logs/x.log
	copy_volume
	seq 4 6 >>logs/x.log
	prints_nothing bk-ship --plain --host sample a.x logs/x.log
	has 6
}

@test "two names on one machine have separate positions for the same path" {
	local round name
	mkdir one two
	for round in 1 2; do
		for name in one two; do
			echo "$name $round" >>"$name/x.log"
			ln -sfn "$name" volume
			prints_nothing bk-ship --plain --host "$name" shared volume/x.log
		done
	done
	[ "$(bk-read shared | xargs)" = 'one 1 two 1 one 2 two 2' ]
}

@test "--host refuses an invalid host name" {
	local name
	for name in '' -F 'a b' a/b $'a\n' "$(printf %065d 0)"; do
		run -64 bk-add --host "$name" -m one 'app.%h'
		[[ $output == *'is not a host name'* ]]
	done
}
