# backup.bash: the time, space and memory of bk-ledger backup and restore. Loaded by run.
# shellcheck shell=bash disable=SC2034,SC2154

backup_logs=300
backup_quorums=(-E 3 -W 3 -A 2)

# Replaces the cluster with an empty one of three bookies.
renew_backup_cluster() {
	local name
	kill_bookies
	rm -rf "$dir"/{store,b1,b2,b3}
	for name in b1 b2 b3; do start_bookie $name; done
	sync
}

add_large_log() { "$bin/bk-add" "${backup_quorums[@]}" log.all "$dir/input"; }

add_small_logs() {
	"$bin/bk-ship" --plain "${backup_quorums[@]}" 'log.%f' "$dir/parts/*"
}

# backup_cost backup|restore: prints the ms, the kB read and the peak MB of the command.
backup_cost() {
	"$tools/command_cost" /dev/null 0 "$bin/bk-ledger" "$1" "$dir/backups" | cut -d' ' -f2-4
}

# Prints the kB that one of the three copies of all logs takes on the bookies' disks.
one_copy_kb() {
	"$bin/bk-ledger" du --disk -J | jq -s 'map(.disk) | add / 3000 | floor'
}

# Adds the file "more" twice: to a ledger that is closed, and to one that stays open.
add_closed_and_open() {
	"$bin/bk-add" "${backup_quorums[@]}" closed "$dir/more" || die "bk-add"
	"$bin/bk-ship" --plain "${backup_quorums[@]}" -F open "$dir/more" \
	    2>"$dir/shipper.log" &
	pids+=($!)
	until prints "$dir/more" "$bin/bk-read" open 2>/dev/null; do
		kill -0 "${pids[-1]}" || die "bk-ship -F"
		sleep 0.5
	done
}

# backup_round DESCRIPTION ADD_FUNCTION PROGRAM
backup_round() {
	local add_ms copy_kb allowed_mb ms kb mb first_kb
	rm -rf "$dir/backups"
	renew_backup_cluster
	add_ms=$(duration "$2")
	copy_kb=$(one_copy_kb)
	allowed_mb=$("$bin/bk-ledger" list | awk 'END {print 100 + NR * 0.004}')
	sync
	read -r ms first_kb mb < <(backup_cost backup)
	compare "ms, first backup, $1" "$3" "$ms" "$add_ms" "<= 2"
	compare "MB resident, backup, $1" "allowed" "$mb" "$allowed_mb" "<= 1"
	compare "kB of the backup, $1" "one copy" \
	    "$(du -s -B1000 "$dir/backups" | cut -f1)" "$copy_kb" "<= 1.2"

	# The restore gets only the data that the timed program has stored.
	cp -a "$dir/backups" "$dir/first"
	read -r ms kb mb < <(backup_cost backup)
	compare "kB read, unchanged backup, $1" "first backup" "$kb" "$first_kb" "<= 0.05"
	add_closed_and_open
	read -r ms kb mb < <(backup_cost backup)
	compare "kB read, second backup, $1" "new and open" \
	    "$kb" $(($(one_copy_kb) - copy_kb)) "<= 1.2"
	rm -r "$dir/backups"
	mv "$dir/first" "$dir/backups"

	renew_backup_cluster
	read -r ms kb mb < <(backup_cost restore)
	compare "ms, restore, $1" "$3" "$ms" "$add_ms" "<= 2"
	compare "MB resident, restore, $1" "allowed" "$mb" "$allowed_mb" "<= 1"
	prints "$dir/input" "$bin/bk-read" -o '%s\n' --match 'log.*' || die "read-back"
}

measure_backup() {
	local -x BK_CLUSTER=local:$dir/store
	reset_servers
	link_access_log "$dir/input"
	head -n $((access_lines / 10)) "$dir/input" >"$dir/more"
	mkdir "$dir/parts"
	split -d -a 3 -n "l/$backup_logs" "$dir/input" "$dir/parts/p" || die "split"
	while next_round 3; do backup_round "1 log" add_large_log bk-add; done
	while next_round 3; do backup_round "$backup_logs logs" add_small_logs bk-ship; done
}
