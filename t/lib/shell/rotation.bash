# The fixture of the tests of log rotation: one bookie, and the log file $file.
# Load after common.bash.
# shellcheck shell=bash disable=SC2154

setup() {
	enter_own_folder
	new_cluster
	start_bookies 1
	mkdir -p logs "$XDG_CONFIG_HOME/bk"
	echo 'ensemble 1' >"$XDG_CONFIG_HOME/bk/config"
	file=logs/app.log
}

# resume [OPTION...]: runs bk-ship, which must succeed without a warning.
resume() {
	run -0 bk-ship --plain "$@" log "$file"
	[ -z "$output" ]
}

# has N: the log consists of the lines 1 to N.
has() {
	bk-read log 2>/dev/null | cmp -s - <(seq "$1")
}

ends_with() {
	bk-read log | grep -qx "$1"
}

is_newer_than() {
	touch now
	[ now -nt "$1" ]
}

# Waits until the next file gets a later time than all earlier ones.
tick() {
	touch before
	wait_until 60 is_newer_than before
}

# rotate_to NAME LINE: renames the file, and starts a new one with this line.
rotate_to() {
	mv "$file" "logs/$1"
	tick
	echo "$2" >"$file"
}

# has_open NAME FILE: the process has the file open, and has finished the scan that opened
# it. A scan that is interrupted by a rotation closes its files and starts again.
has_open() {
	local fd
	for fd in "/proc/${pid[$1]}"/fd/*; do
		[ "$fd" -ef "$2" ] && grep -q '^State:.S' "/proc/${pid[$1]}/status" &&
		    [ "$fd" -ef "$2" ] && return 0
	done
	return 1
}

# copy_and_restart: copies the file to app.log.1, and starts it again with a header.
copy_and_restart() {
	tick
	cp "$file" "$file.1"
	tick
	echo header >"$file"
}
