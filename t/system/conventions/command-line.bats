#!/usr/bin/env bats
# All programs follow the same conventions for --help, --version, unknown
# options and exit statuses.
# limit: 240 s
# suite: acceptance

load ../../lib/shell/common
load ../../lib/shell/acceptance
load ../../lib/shell/examples
load ../../lib/shell/programs

prints_help() {
	run --separate-stderr -0 "$@" --help || return
	[ -z "$stderr" ] || return
	[ "${#lines[@]}" -le 24 ] || return
	[[ ${lines[0]} = "usage: $1 "* ]] || return
	awk 'length($0) > 79 { exit 1 }' <<<"$output"
}

@test "--help prints at most 24 lines of 79 columns to standard output and exits 0" {
	each prints_help
}

@test "the --help of each of the four writers has at most 16 lines" {
	local program
	for program in bk-{add,ship,journal,listen}; do
		run -0 "$program" --help
		[ "$(wc -l <<<"$output")" -le 16 ] || fail "$output"
	done
}

@test "the filter bk-add has at most 700 lines of its own, and loads no decompressor of bk-ship" {
	[ "$(cat "$top"/bk-add/*.[ch] | wc -l)" -le 700 ]
	[ "$(ldd "$build/bin/bk-ship" | grep -cE 'lib(lzma|bz2)')" -eq 2 ]
	ldd "$build/bin/bk-add" >loaded
	run -1 grep -E 'lib(lzma|bz2)' loaded
}

prints_version() {
	run --separate-stderr -0 "$@" --version || return
	[ -z "$stderr" ] || return
	[ "${#lines[@]}" -eq 2 ] || return
	[[ ${lines[0]} = "$1 "* ]]
}

@test "--version prints two lines and exits 0" {
	each prints_version
}

refuses_option() {
	run --separate-stderr -64 "$@" --xyzzy || return
	[ -z "$output" ] || return
	[ "${#stderr_lines[@]}" -eq 2 ] || return
	[ "${stderr_lines[0]}" = "$1: unknown option --xyzzy" ] || return
	[ "${stderr_lines[1]}" = "try '$* --help'" ]
}

@test "an unknown option exits 64 with its name and a pointer to --help" {
	each refuses_option
}

# Prints "PROGRAM STATUS" for each exit status in the manual pages. Status 76 of
# hub-pub and hub-sub is left out, because it needs a hub that violates the
# protocol.
documented_statuses() {
	local page
	for page in "$top"/man/{bk,hub}-*.[18]; do
		awk -v name="$(basename "${page%.*}")" '
		    /^\.Sh/ { on = /EXIT STATUS/ }
		    on && /^\.It [0-9]+$/ { print name, $2 }' "$page"
	done | grep -v '^hub-[ps]ub 76' | sort
}

# Creates the files, ledgers and processes that the commands of status_table
# need.
prepare_failures() {
	region
	seq 1 100 | bk-add numbers
	# shellcheck disable=SC2034 # status_table uses it.
	id=$(bk-ledger list numbers -o '%l\n')
	mkfifo silent
	exec 8<>silent
	start busy bk-add busy silent
	hub-sub -s x -c 0 t
	hub-sub -s y -c 0 t
	hub-pub -m hi t
	start taken hub-sub -s x t
	printf 'ledger\t4711\tZ2FyYmFnZQ==\n' | bk-ledger load
	echo old >overwritten
	bk-ship shipped overwritten
	echo new >overwritten
	head -c 6000000 /dev/zero >large
	echo 'numbers 999 3' >gone.cursor
	echo 'numbers x' >bad.cursor
	echo 'no-such-setting 1' >bad.config
	mkdir -p foreign others/bk
	chown nobody foreign others/bk
	wait_until 60 eval 'bk-ledger list busy | grep -q OPEN'
	wait_until 60 eval 'hub-relay --list topic t | grep -q yes'
}

# Each line has a program, an exit status and a command that causes it. In the
# command, "=" stands for the program. A prefix selects an unreachable metadata
# store (NO_STORE), another user's store (FOREIGN) or state directory
# (FOREIGN_STATE), or a low limit of open files (FEW_FDS). "in FILE" means that the
# status needs its own setup and is checked in that file.
status_table() {
	cat <<-'END'
	bk-add 0 = -m x t
	bk-add 64 = --xyzzy
	bk-add 65 = t large
	bk-add 66 = t nowhere
	bk-add 69 = -E 9 -W 9 -A 9 -m x big
	bk-add 71 FEW_FDS = -m x t
	bk-add 73 = --unacked /nowhere/x t
	bk-add 74 = t <&-
	bk-add 75 = -m x busy
	bk-add 76 = -m x 4711
	bk-add 77 = -m x $id
	bk-add 78 = -C bad.config t
	bk-ship 1 = shipped overwritten
	bk-ship 66 = '%f' 'nowhere/*'
	bk-ship 78 in t/system/bk-add/add-line-zones.bats
	bk-listen 71 = t unix:/nowhere/x
	bk-listen 78 = t -
	bk-read 0 = numbers
	bk-read 1 = --cursor gone.cursor numbers
	bk-read 64 = --xyzzy
	bk-read 65 = --cursor bad.cursor numbers
	bk-read 66 = nowhere
	bk-read 69 NO_STORE = t
	bk-read 71 FEW_FDS = t
	bk-read 74 = numbers >/dev/full
	bk-read 75 in t/system/conventions/command-line.bats
	bk-read 76 = 4711
	bk-read 77 FOREIGN_STATE = t
	bk-read 78 = -C bad.config t
	bk-web 71 = --listen unix:/nowhere/x
	bk-web 78 in t/system/bk-web/access.bats
	bk-ledger 0 = bookies
	bk-ledger 1 in t/system/bk-ledger/ledger-scripting.bats
	bk-ledger 64 = --xyzzy
	bk-ledger 65 = load <large
	bk-ledger 66 = show nowhere
	bk-ledger 69 = create -E 9 -W 9 -A 9
	bk-ledger 71 FEW_FDS = list
	bk-ledger 73 = create numbers
	bk-ledger 74 = list >/dev/full
	bk-ledger 75 = close busy
	bk-ledger 76 = show 4711
	bk-ledger 77 = delete -y $id
	bk-ledger 78 = list -C bad.config
	hub-pub 0 = --lossy -m x t
	hub-pub 1 = --hub tcp://127.0.0.1:1 --probe t
	hub-pub 64 = --xyzzy
	hub-pub 65 = t large
	hub-pub 66 = t nowhere
	hub-pub 69 NO_STORE = -m x t
	hub-pub 71 FEW_FDS = -m x t
	hub-pub 73 = --unacked /nowhere/x t
	hub-pub 74 = t <&-
	hub-pub 75 in t/system/conventions/command-line.bats
	hub-pub 77 FOREIGN_STATE = -m x t
	hub-pub 78 = -C bad.config t
	hub-sub 0 = -s x --lag t
	hub-sub 1 in t/system/conventions/terminal.bats
	hub-sub 64 = --xyzzy
	hub-sub 65 = -s y -c 0 --topics large
	hub-sub 66 = -s nobody --attach t
	hub-sub 69 NO_STORE = -s x t
	hub-sub 71 FEW_FDS = -s x -c 0 t
	hub-sub 73 = -s y --create -c 0 t
	hub-sub 74 = -s y -c 1 --ack=write t >/dev/full
	hub-sub 75 = -s x -c 1 t
	hub-sub 77 FOREIGN_STATE = -s x t
	hub-sub 78 = -C bad.config t
	bk-bookied 0 = --cluster local:new --data new --id new --idle-exit 1ms
	bk-bookied 1 in t/system/bk-bookied/modes.bats
	bk-bookied 64 = --xyzzy
	bk-bookied 66 = --data new --inspect nowhere
	bk-bookied 69 NO_STORE = --data alone --id alone --listen 127.0.0.1:0
	bk-bookied 71 FEW_FDS = --data other --id other --listen 127.0.0.1:0
	bk-bookied 73 in t/system/bk-bookied/modes.bats
	bk-bookied 74 in t/system/bk-bookied/disk.bats
	bk-bookied 77 FOREIGN = --data other --id other --listen 127.0.0.1:0
	bk-bookied 78 = -C bad.config
	hub-relay 0 = --list hubs
	hub-relay 1 in t/system/conventions/terminal.bats
	hub-relay 64 = --xyzzy
	hub-relay 66 = --list topic nowhere
	hub-relay 69 NO_STORE = --listen 127.0.0.1:0
	hub-relay 71 FEW_FDS = --listen 127.0.0.1:0
	hub-relay 73 = --listen 127.0.0.1:0 --ports-file /nowhere/x
	hub-relay 74 = --list hubs >/dev/full
	hub-relay 75 in t/system/hub-relay/delete.bats
	hub-relay 76 in t/system/hub-relay/delete.bats
	hub-relay 77 FOREIGN = --listen 127.0.0.1:0
	hub-relay 78 = -C bad.config
	END
}

# check_status PROGRAM STATUS WORD...: checks one line of status_table.
check_status() {
	local program=$1 want=$2 status=0
	shift 2
	if [ "$1" = in ]; then
		grep -qE -- "(run [a-z -]*-| -eq )$want " "$top/$2" ||
		    fail "$2 does not check that $program exits $want"
		return
	fi
	case $1 in
	NO_STORE) set -- env BK_CLUSTER=zk://127.0.0.1:1/x "${@:2}" ;;
	FOREIGN) set -- env "BK_CLUSTER=local:$dir/foreign" "${@:2}" ;;
	FOREIGN_STATE) set -- env -u BK_CLUSTER "XDG_STATE_HOME=$dir/others" "${@:2}" ;;
	FEW_FDS) set -- prlimit --nofile=12 "${@:2}" ;;
	esac
	eval "timeout 60 ${*/#=/$program}" </dev/null >stdout 2>"stderr.$program$want" ||
	    status=$?
	[ "$status" -eq "$want" ] || {
		cat "stderr.$program$want"
		fail "$program exited $status, expected $want: $*"
	}
}

# bats test_tags=root
@test "every exit status in the manual pages can be produced" {
	local program status words
	diff <(documented_statuses) <(status_table | cut -d ' ' -f 1,2 | sort)
	prepare_failures
	while read -r program status words; do
		# The commands that wait for a timeout run concurrently.
		# shellcheck disable=SC2086 # The command consists of several words.
		case $words in
		NO_STORE* | *--probe*)
			check_status "$program" "$status" $words 3>&- || touch failed &
			;;
		*) check_status "$program" "$status" $words || touch failed ;;
		esac
	done < <(status_table)
	wait_until 90 eval '[ -z "$(jobs -r | grep check_status)" ]'
	[ ! -e failed ]
}

@test "a partly stored input and a read timeout both exit 75" {
	region
	seq 1 100 | bk-add numbers
	mkfifo lines
	exec 8<>lines
	start pub sh -c 'exec hub-pub --lossy -v -o "%s\n" t <lines 8>&-'
	echo one >&8
	wait_until 60 grep -qx one pub.out
	stop h1 KILL
	echo two >&8
	# The connection error shows that hub-pub has read the second line. A
	# second SIGTERM makes it exit without waiting for a hub.
	wait_until 60 grep -q 'Connection refused' pub.log
	kill "${pid[pub]}"
	wait_until 60 grep -q 'received a signal; stopping' pub.log
	stop pub
	[ "$status" -eq 75 ]
	suspend_process b1 b2 b3
	run -75 timeout 60 bk-read numbers
	kill -CONT "${pid[b1]}" "${pid[b2]}" "${pid[b3]}"
}

# fails_without_descriptors PROGRAM [ARGUMENT...]: with a limit of five open
# files, the program exits 71 and names the cause.
fails_without_descriptors() {
	run --separate-stderr sh -c 'ulimit -n 5; exec "$@"' sh "$@" 3>&-
	[ "$status" -eq 71 ] && [[ $stderr = "$1: "*"Too many open files" ]]
}

@test "a limit of open files that is too low exits 71 and is reported" {
	fails_without_descriptors bk-add t
	fails_without_descriptors bk-read t
	fails_without_descriptors bk-ledger list
	fails_without_descriptors hub-pub t
	fails_without_descriptors hub-sub t
	fails_without_descriptors bk-bookied
	fails_without_descriptors hub-relay
}

@test "each command names a missing password file and the reason" {
	local command
	for command in bk-add bk-read 'bk-ledger create' 'bk-ledger close'; do
		# shellcheck disable=SC2086 # the command has two words
		run ! $command --password-file nowhere log </dev/null
		[[ $output = *'password file nowhere: No such file or directory' ]]
	done
}
