#!/usr/bin/env bats
# Errors and listings lead a new user to the remedy.
# shellcheck disable=SC2154 # set by run
# files: in memory

load ../../lib/shell/common
load ../../lib/shell/recipes

# on_terminal COLUMNS COMMAND: runs the command on a terminal of that width.
on_terminal() {
	script -qec "stty cols $1; $2" /dev/null | tr -d '\r'
}

as_nobody() {
	setpriv --reuid=nobody --regid=nogroup --clear-groups "$@"
}

@test "logs that a configured cluster hides are named, with a command that moves them" {
	local command
	seq 3 | bk-add numbers
	new_cluster
	start_bookies 1
	run -66 bk-read numbers
	[[ $output != *private* ]]
	mkdir -p "$XDG_CONFIG_HOME/bk"
	printf '%s\n' "cluster $BK_CLUSTER" 'ensemble 1' >"$XDG_CONFIG_HOME/bk/config"
	unset BK_CLUSTER
	[[ $(on_terminal 80 'bk-ledger logs') = *'private cluster'* ]]
	prints_nothing sh -c 'bk-ledger logs 2>&1'
	for command in 'bk-read numbers' 'bk-read --match numb?rs' 'bk-ledger show numbers'; do
		# shellcheck disable=SC2086 # The command has several words.
		run -66 $command
		[[ $output = *"private cluster in $XDG_STATE_HOME/bk "* ]]
	done
	command=${output##*"move each with '"}
	bash -o pipefail -c "${command%"'"}"
	[ "$(bk-read numbers | xargs)" = '1 2 3' ]
	run -66 bk-read other
	[[ $output != *private* ]]
}

# bats test_tags=root
@test "a permission error names the group or the user that has access" {
	open_way
	cp -r "$build/bin" "$build/lib" .
	chmod -R a+rX bin lib
	install -d -o nobody home
	install -d -g adm -m 750 logs
	install -d -g users -m 2770 store
	install -g users -m 640 /dev/null shared
	install -g users -m 600 /dev/null secret
	export XDG_STATE_HOME=$dir/home BK_CONFIG=/dev/null
	run -66 as_nobody bin/bk-add app logs/deep/x
	[[ $output = *'requires the group adm'* ]]
	run -66 as_nobody bin/bk-ship -n app shared
	[[ $output = *'requires the group users'* ]]
	run -66 as_nobody bin/bk-add app secret
	[[ $output = *'only the user root'* ]]
	for option in --config --key-file --peers-file; do
		run ! as_nobody bin/bk-add -m line "$option" "$dir/shared" app
		echo "$output"
		[[ $output = *'requires the group users'* ]]
	done
	for command in 'bk-read app' 'bk-ledger status' 'hub-pub -m x topic'; do
		# shellcheck disable=SC2086 # The command has several words.
		BK_CLUSTER=local:$dir/store run ! as_nobody bin/$command
		[[ $output = *'usermod -aG users'* ]]
	done
}

@test "bk-ledger logs omits only the columns that do not fit a terminal, and names them" {
	local name=web1.example.org.nginx.access.log
	echo line >file
	start add bk-ship --plain -F --keep-time 30d "$name" file
	# The entry is counted once the bookies know that it is confirmed.
	wait_until 60 sh -c "bk-read $name | grep -q line"
	on_terminal 80 'bk-ledger logs' >narrow
	[ "$(wc -L <narrow)" -le 80 ]
	[ "$(head -n 1 narrow | xargs)" = 'name entries size last retention' ]
	grep "^$name  1 .* time=30d" narrow
	grep 'first, writer' narrow
	on_terminal 200 'bk-ledger logs' >wide
	[ "$(head -n 1 wide | xargs)" = 'name entries size first last retention writer' ]
	[ "$(wc -l <wide)" = 2 ]
	[ "$(bk-ledger logs | awk -F '\t' '{ print NF }')" = 7 ]
}
