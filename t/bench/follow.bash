# follow.bash: the delay until a follower prints a line. Loaded by run.
# shellcheck shell=bash disable=SC2154

# Writes lines 50 ms apart to the local cluster. For each, prints the microseconds
# until "bk-read -F" has printed it, and until bk-add has reported it as stored.
time_followed_lines() {
	local began stored line
	mkfifo "$dir/input" "$dir/stored" "$dir/printed"
	"$bin/bk-add" --ready-fd 1 -o '%e\n' t <"$dir/input" >"$dir/stored" &
	exec 6>"$dir/input" 7<"$dir/stored"
	read -r -t 60 -u 7 || die bk-add
	"$bin/bk-read" -F -c 100 t >"$dir/printed" 6>&- &
	exec 8<"$dir/printed"
	for line in $(seq 100); do
		sleep 0.05
		began=${EPOCHREALTIME/[.,]/}
		echo "$line" >&6
		read -r -u 7 || die bk-add
		stored=${EPOCHREALTIME/[.,]/}
		read -r -u 8 || die bk-read
		echo $((${EPOCHREALTIME/[.,]/} - began)) $((stored - began))
	done
	exec 6>&-
	wait
}

# Stops the on-demand bookies, which would otherwise stay until they are idle.
stop_local_bookies() {
	"$bin/bk-ledger" bookies -o '%p\n' | grep -x '[1-9][0-9]*' | xargs -r kill
}

measure_follow() {
	local times printed stored
	local -x HOME XDG_STATE_HOME XDG_CONFIG_HOME
	reset_servers
	export HOME=$dir/home XDG_STATE_HOME=$dir/home/state XDG_CONFIG_HOME=$dir/home/config
	mkdir -p "$HOME"
	unset BK_CLUSTER BK_CONFIG
	times=$(time_followed_lines)
	stop_local_bookies
	while read -r printed stored; do
		compare "us until a follower prints a line" "until it is stored" \
		    "$printed" "$stored" "<= 3"
	done <<<"$times"
}
