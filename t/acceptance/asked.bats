#!/usr/bin/env bats
# limit: 240 s

# shellcheck disable=SC2030,SC2031,SC2154 # variables of bats and of lib
load ../lib/shell/common
load ../lib/shell/acceptance
load ../lib/shell/examples
load ../lib/shell/programs

helps() {
	run --separate-stderr -0 "$@" --help || return
	[ -z "$stderr" ] || return
	[ "${#lines[@]}" -le 24 ] || return
	[[ ${lines[0]} = "usage: $1 "* ]] || return
	awk 'length($0) > 79 { exit 1 }' <<<"$output"
}

@test "11: --help is short, narrow, on standard output, and 0" {
	each helps
}

tells_version() {
	run --separate-stderr -0 "$@" --version || return
	[ -z "$stderr" ] || return
	[ "${#lines[@]}" -eq 2 ] || return
	[[ ${lines[0]} = "$1 "* ]]
}

@test "11: --version is two lines, and 0" {
	each tells_version
}

refuses_option() {
	run --separate-stderr -64 "$@" --xyzzy || return
	[ -z "$output" ] || return
	[ "${#stderr_lines[@]}" -eq 2 ] || return
	[ "${stderr_lines[0]}" = "$1: unknown option --xyzzy" ] || return
	[ "${stderr_lines[1]}" = "try '$* --help'" ]
}

@test "11: an unknown option is named in two lines, and 64" {
	each refuses_option
}

# documented: "PROGRAM STATUS" of each exit status that a page promises. For 76 of
# hub-pub and hub-sub a hub has to break the protocol: none of ours does.
documented() {
	local page
	for page in "$top"/man/{bk,hub}-*.[18]; do
		awk -v name="$(basename "${page%.*}")" '
		    /^\.Sh/ { on = /EXIT STATUS/ }
		    on && /^\.It [0-9]+$/ { print name, $2 }' "$page"
	done | grep -v '^hub-[ps]ub 76' | sort
}

# unlucky: what the table below needs to go wrong.
unlucky() {
	region
	seq 1 100 | bk-add numbers
	# shellcheck disable=SC2034 # the table has it
	id=$(bk-ledger list numbers -o '%l\n')
	mkfifo silent
	exec 8<>silent
	start busy bk-add busy silent
	hub-sub -s x -c 0 t
	hub-sub -s y -c 0 t
	hub-pub -m hi t
	start taken hub-sub -s x t
	printf 'ledger\t4711\tZ2FyYmFnZQ==\n' | bk-ledger load
	head -c 6000000 /dev/zero >large
	echo 'numbers 999 3' >gone.cursor
	echo 'numbers x' >bad.cursor
	echo 'no-such-setting 1' >bad.config
	mkdir theirs
	chown nobody theirs
	wait_until 60 eval 'bk-ledger list --names | grep -q busy'
	wait_until 60 eval 'hub-relay --list topic t | grep -q yes'
}

# A line has program, status, and what to run: "=" is the program, "AWAY" a
# cluster that is not there, "THEIRS" one of another user, "FEW" few descriptors.
# "in FILE": it takes a fault of its own, and is shown there.
statuses() {
	cat <<-'END'
	bk-add 0 = -m x t
	bk-add 64 = --xyzzy
	bk-add 65 = t large
	bk-add 66 = t nowhere
	bk-add 69 = -E 9 -W 9 -A 9 -m x big
	bk-add 71 FEW = -m x t
	bk-add 73 = --unacked /nowhere/x t
	bk-add 74 = t <&-
	bk-add 75 = -m x busy
	bk-add 76 = -m x 4711
	bk-add 77 = -m x $id
	bk-add 78 = -C bad.config t
	bk-read 0 = numbers
	bk-read 1 = --cursor gone.cursor numbers
	bk-read 64 = --xyzzy
	bk-read 65 = --cursor bad.cursor numbers
	bk-read 66 = nowhere
	bk-read 69 AWAY = t
	bk-read 71 FEW = t
	bk-read 74 = numbers >/dev/full
	bk-read 75 in t/acceptance/asked.bats
	bk-read 76 = 4711
	bk-read 77 THEIRS = t
	bk-read 78 = -C bad.config t
	bk-ledger 0 = bookies
	bk-ledger 1 in t/acceptance/answers.bats
	bk-ledger 64 = --xyzzy
	bk-ledger 65 = load <large
	bk-ledger 66 = show nowhere
	bk-ledger 69 = create -E 9 -W 9 -A 9
	bk-ledger 71 FEW = list
	bk-ledger 73 = create numbers
	bk-ledger 74 = list >/dev/full
	bk-ledger 75 = close busy
	bk-ledger 76 = show 4711
	bk-ledger 77 = delete -y $id
	bk-ledger 78 = list -C bad.config
	hub-pub 0 = -m x t
	hub-pub 1 = --hub tcp://127.0.0.1:1 --probe t
	hub-pub 64 = --xyzzy
	hub-pub 65 = t large
	hub-pub 66 = t nowhere
	hub-pub 69 AWAY = -m x t
	hub-pub 71 FEW = -m x t
	hub-pub 73 = --unacked /nowhere/x t
	hub-pub 74 = t <&-
	hub-pub 75 in t/acceptance/asked.bats
	hub-pub 77 THEIRS = -m x t
	hub-pub 78 = -C bad.config t
	hub-sub 0 = -s x --lag t
	hub-sub 1 in t/system/tools/terminal.bats
	hub-sub 64 = --xyzzy
	hub-sub 65 = -s y -c 0 --topics large
	hub-sub 66 = -s nobody --attach t
	hub-sub 69 AWAY = -s x t
	hub-sub 71 FEW = -s x -c 0 t
	hub-sub 73 = -s y --create -c 0 t
	hub-sub 74 = -s y -c 1 --ack=write t >/dev/full
	hub-sub 75 = -s x -c 1 t
	hub-sub 77 THEIRS = -s x t
	hub-sub 78 = -C bad.config t
	bk-bookied 0 = --cluster local:new --data new --id new --idle-exit 1ms
	bk-bookied 1 in t/system/bookie/modes.bats
	bk-bookied 64 = --xyzzy
	bk-bookied 66 = --data new --inspect nowhere
	bk-bookied 69 AWAY = --data other --id other --listen 127.0.0.1:0
	bk-bookied 71 FEW = --data other --id other --listen 127.0.0.1:0
	bk-bookied 73 in t/system/bookie/modes.bats
	bk-bookied 74 in t/system/bookie/disk.bats
	bk-bookied 77 THEIRS = --data other --id other --listen 127.0.0.1:0
	bk-bookied 78 = -C bad.config
	hub-relay 0 = --list hubs
	hub-relay 1 in t/system/tools/terminal.bats
	hub-relay 64 = --xyzzy
	hub-relay 66 = --list topic nowhere
	hub-relay 69 AWAY = --listen 127.0.0.1:0
	hub-relay 71 FEW = --listen 127.0.0.1:0
	hub-relay 73 = --listen 127.0.0.1:0 --ports-file /nowhere/x
	hub-relay 74 = --list hubs >/dev/full
	hub-relay 77 THEIRS = --listen 127.0.0.1:0
	hub-relay 78 = -C bad.config
	END
}

# ends_so PROGRAM STATUS WORD...: it does.
ends_so() {
	local program=$1 want=$2 status=0
	shift 2
	if [ "$1" = in ]; then
		grep -qE -- "(run [a-z -]*-| -eq )$want " "$top/$2" ||
		    fail "$program: no $want in $2"
		return
	fi
	case $1 in
	AWAY) set -- env BK_CLUSTER=zk://127.0.0.1:1/x "${@:2}" ;;
	THEIRS) set -- env "BK_CLUSTER=local:$dir/theirs" "${@:2}" ;;
	FEW) set -- prlimit --nofile=12 "${@:2}" ;;
	esac
	eval "timeout 60 ${*/#=/$program}" </dev/null >answer 2>"said.$program$want" ||
	    status=$?
	[ "$status" -eq "$want" ] || {
		cat "said.$program$want"
		fail "$program: $status, not $want: $*"
	}
}

@test "11: every exit status that a page promises is reached" {
	local program status words
	diff <(documented) <(statuses | cut -d ' ' -f 1,2 | sort)
	unlucky
	while read -r program status words; do
		# Those that wait for somebody who is not there do it together.
		# shellcheck disable=SC2086 # words
		case $words in
		AWAY* | *--probe*)
			ends_so "$program" "$status" $words 3>&- || touch missed &
			;;
		*) ends_so "$program" "$status" $words || touch missed ;;
		esac
	done < <(statuses)
	wait_until 90 eval '[ -z "$(jobs -r | grep ends_so)" ]'
	[ ! -e missed ]
}

@test "11: what is stored in part, and what has no answer in time, is 75" {
	region
	seq 1 100 | bk-add numbers
	mkfifo lines
	exec 8<>lines
	start pub sh -c 'exec hub-pub -v -o "%s\n" t <lines 8>&-'
	echo one >&8
	wait_until 60 grep -qx one pub.out
	stop h1 KILL
	echo two >&8
	# Asked twice it waits for nothing; two was read when it complains.
	wait_until 60 grep -q 'Connection refused' pub.log
	kill "${pid[pub]}"
	wait_until 60 grep -q 'asked to end' pub.log
	stop pub
	[ "$status" -eq 75 ]
	stand_still b1 b2 b3
	run -75 timeout 60 bk-read numbers
	kill -CONT "${pid[b1]}" "${pid[b2]}" "${pid[b3]}"
}

# starved PROGRAM [COMMAND]: with room for one more open file.
starved() {
	run --separate-stderr sh -c 'ulimit -n 5; exec "$@"' sh "$@" 3>&-
	[ "$status" -eq 71 ] && [[ $stderr = "$1: "*"Too many open files" ]]
}

@test "11: a limit of open files that is too low is named, and 71" {
	starved bk-add t
	starved bk-read t
	starved bk-ledger list
	starved hub-pub t
	starved hub-sub t
	starved bk-bookied
	starved hub-relay
}
