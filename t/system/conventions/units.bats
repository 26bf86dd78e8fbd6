#!/usr/bin/env bats
# Values that the shell has split or left unexpanded, or whose unit is missing.
# shellcheck disable=SC2154 # set by run
# files: in memory

load ../../lib/shell/common

@test "every program refuses a unit that could be an operand" {
	echo line | tee app >topic
	refused() {
		run -64 "${@:2}" </dev/null
		[[ $output = *"needs quotes, as in $1"* ]]
	}
	refused "--keep-time '7 days'" bk-ledger set --keep-time 7 days app
	refused "--keep-time '7 days'" bk-ledger set app --keep-time=7 days
	refused "--keep-time '1 h 30 min'" bk-ledger set --keep-time 1 h 30 min app
	refused "--size '10 GB'" bk-ledger truncate -y --size 10 GB -- web
	refused "--keep-size '1.5 G'" bk-ledger create --keep-size 1.5 G
	refused "--roll-size '1 GB'" bk-add --roll-size 1 GB app
	refused "--window '9,1 MB'" bk-add --window 9,1 MB app
	refused "--keep-time '7 d'" bk-ledger set --roll-size 1 G --keep-time 7 d app
	refused "--keep '7 d'" hub-pub --keep 7 d topic
	refused "--keep '7 days'" hub-pub --keep 7 days topic
	[[ $output = *"7 days lacks quotes; if 'days' is an operand"* ]]
	refused "--since '10 minutes'" hub-sub --since 10 minutes topic
	refused "--retry-delay '5 minutes'" hub-sub --retry-delay 5 minutes topic -- true
	refused "--memory '64 M'" bk-bookied -t --memory 64 M
	prints_nothing ls -A home
}

@test "a log may be named like a unit" {
	bk-add -q --roll-time 3600 days </dev/null
	bk-add -m x app
	bk-ledger set --keep-time 7d days app
	bk-ledger set days app --roll-time 60
	bk-ledger set --roll-time 60 -- days app
	run -0 bk-read --wait 5s app -c 0
	[[ $output = *"'5s' is taken as an operand"*"--wait='5s'" ]]
	echo line >input
	run -0 bk-add --roll-size 4096 b input
	[[ $output = *"'b' is taken as an operand"*"--roll-size='4096 b'" ]]
	[ "$(bk-read b)" = line ]
}

# bats test_tags=quick
@test "every retention limit needs a unit, and a time may not have the unit m" {
	local command value
	bk-add -q -m x app
	for command in 'bk-ledger '{set,create,import}' app --keep-time' \
	    'bk-ledger '{'truncate -y',list}' app --older' 'hub-relay -t --peer-keep' \
	    bk-{add,ship,journal,listen}' app --keep-time'; do
		for value in 7 1.5 ' 7 '; do
			# shellcheck disable=SC2086 # several words
			run -64 $command "$value" </dev/null
			[[ $output = *'has no unit; add s, min, h, d or w'* ]]
		done
		for value in 6m '6 m' 1h30m 1h30M 1m30s; do
			# shellcheck disable=SC2086 # several words
			run -64 $command "$value" </dev/null
			[[ $output = *'minutes or months'*5min* ]]
		done
	done
	for command in 'bk-ledger '{set,create,import}' app --keep-size' \
	    'bk-ledger truncate -y app --size' 'hub-relay -t --peer-keep-size' \
	    bk-{add,ship,journal,listen}' app --keep-size'; do
		# shellcheck disable=SC2086 # several words
		run -64 $command 1073741824 </dev/null
		[[ $output = *'has no unit; add B, k, M, G or T'* ]]
	done
	for value in 6m 1G,6m,5; do
		run -64 hub-pub --keep $value t
		[[ $output = *'minutes or months'* ]]
	done
	for value in 'peer-keep 7' 'peer-keep 6m' 'peer-keep-size 7'; do
		echo "$value" >conf
		run -78 hub-relay -t -C conf
		[[ $output = *"conf:1: ${value% *}: "* ]]
		run -78 bk-ledger config -C conf
	done
	[ "$(bk-ledger logs -o %r app)" = none ]
}

@test "no limit, counts and other times need no unit, and printed limits are accepted" {
	bk-add -q -m x app
	prints_nothing bk-ledger set --keep-time 0 --keep-size 0 --keep-count 9 app
	prints_nothing bk-ledger set --keep-time 0m --keep-size 10m --keep-count none app
	prints_nothing bk-ledger set --roll-time 5m --roll-size 4096 app
	prints_nothing bk-ledger set --keep-time 1h30min --keep-size 1000B app
	[ "$(bk-ledger logs -o %r app)" = time=90min,size=1000B ]
	run -0 bk-add --keep-time 5min --keep-size 2000B -m y app
	[[ $output = *"set --keep-size 2000B app'"*"set --keep-time 5min app'" ]]
}

@test "a home that cannot be entered has no configuration file" {
	local home plain=()
	((EUID)) || plain=(setpriv '--bounding-set=-dac_override,-dac_read_search')
	mkdir -p {closed,open,hidden}/.config/bk
	echo nonsense | tee {closed,open,hidden}/.config/bk/config >/dev/null
	chmod 0 closed hidden/.config open/.config/bk/config
	config() {
		env -u XDG_CONFIG_HOME "$@" "${plain[@]}" bk-ledger config
	}
	for home in "$PWD"/closed{,/,/below} /dev/null; do
		run -0 config HOME="$home"
	done
	run -0 config HOME="$PWD/closed" XDG_CONFIG_HOME="$PWD/closed/.config"
	run -78 config HOME="$PWD/closed" XDG_CONFIG_HOME="$PWD/open/.config"
	for home in open hidden; do
		run -78 config HOME="$PWD/$home"
		[[ $output = *"$home/.config/bk/config: Permission denied"* ]]
	done
	chmod 700 closed hidden/.config
}

@test "a number after an option with an optional value causes a warning" {
	bk-add -q -m x app
	bk-add -m y other
	id=$(bk-ledger list -o %l other)
	run -0 --separate-stderr bk-read --wait "$id" app
	[[ $stderr = *"'$id' is taken as an operand"*"--wait='$id'" ]]
	run -0 --separate-stderr bk-read --wait "$id" --match 'a*'
	[[ $stderr = *"--wait='$id'"* ]]
	[ "$(bk-read --wait "$id" 2>&1)" = y ]
	bk-add -m z d
	run -0 --separate-stderr bk-read --wait "$id" d
	[[ $stderr = *"--wait='$id d'"* ]]
	run -0 hub-sub -s x -c 0 --wait 30 jobs
	[[ $output = *"--wait='30'"* ]]
	echo jobs >list
	run -0 hub-sub -s x -c 0 --wait 30 --topics list
	[[ $output = *"--wait='30'"* ]]
	run -64 bk-add --wait 30 app
}

# shellcheck disable=SC2088 # the programs expand the tilde
@test "a file operand and a file pattern are completed and expanded like any path" {
	mkdir -p "$HOME"
	echo home >"$HOME/a.log"
	bk-add -q operand '~/a.log'
	bk-ship --plain 'glob.%f' '~/*.log'
	[ "$(bk-read operand --match 'glob.*' | xargs)" = 'home home' ]
	run -66 bk-ship --plain --exclude '~/a.log' 'excluded.%f' '~/*.log'
	[ "$(bk-ship --complete -- --exclude '')" = $'\tFILE' ]
	[ "$(bk-read --complete -- --match op | cut -f 1)" = operand ]
	mkdir '~'
	echo literal >'~/a.log'
	bk-add literal '~/a.log'
	[ "$(bk-read literal)" = literal ]
}
