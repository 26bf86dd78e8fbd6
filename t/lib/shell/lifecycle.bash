# Ships the files of the folder "logs" to the logs "a.*" on one bookie. Load after common.bash.
# shellcheck shell=bash disable=SC2154

setup() {
	enter_own_folder
	new_cluster
	start_bookies 1
	mkdir -p logs "$XDG_CONFIG_HOME/bk"
	echo 'ensemble 1' >"$XDG_CONFIG_HOME/bk/config"
}

# has N: the logs together have each number from 1 to N once.
has() {
	bk-read --match 'a.*' 2>/dev/null | sort -n | cmp -s - <(seq "$1")
}

has_logs() {
	[ "$(bk-ledger list --names -o '%n\n' | xargs)" = "$*" ]
}

# resume PATTERN [OPTION...]: ships the matching files once, which must cause no warning.
resume() {
	run -0 bk-ship --plain "${@:2}" 'a.%f' "$1"
	[ -z "$output" ]
}

# holds TEXT: the shipper has a descriptor whose target ends with the text.
holds() {
	find "/proc/${pid[add]}/fd" -lname "*$1" | grep -q .
}

# Sets the array "skipping" to the start of a command for which skip_time lets time pass.
prepare_skips() {
	skip_time 0
	# shellcheck disable=SC2034 # for the caller
	skipping=(env "TIME_SKIP_FILE=$dir/time-skips" "LD_PRELOAD=$build/t/preload/time_skip.so")
}

# skip_time SECONDS [PID]
skip_time() {
	python3 -B "$top/t/random/shipping/time_skip.py" "$@"
}
