# export.bash: the speed and memory of bk-ledger export and import. Loaded by run.
# shellcheck shell=bash disable=SC2034,SC2154

import_file() { "$bin/bk-ledger" import "$1" <"$dir/export"; }

# peak_mb ARGS...: prints the peak resident size of a bk-ledger command.
peak_mb() {
	/usr/bin/time -f %M -o "$dir/peak" "$bin/bk-ledger" "$@" >/dev/null || die "$*"
	awk '{printf "%.1f\n", $1 / 1024}' "$dir/peak"
}

measure_export() {
	local -x BK_CLUSTER=local:$dir/store
	reset_servers
	link_access_log "$dir/input"
	start_bookie b1
	one_copy bk-add source "$dir/input" || die "bk-add"
	"$bin/bk-ledger" export source >"$dir/export" || die "export"
	while next_round 5; do
		compare "lines/s, bk-ledger export" bk-read \
		    "$(line_rate "$bin/bk-ledger" export source)" \
		    "$(line_rate "$bin/bk-read" source)" ">= 0.5"
		compare "lines/s, bk-ledger import" bk-add \
		    "$(line_rate import_file "imported$round")" \
		    "$(line_rate one_copy bk-add "added$round" "$dir/input")" ">= 0.5"
	done
	prints "$dir/input" "$bin/bk-read" imported5 || die "read-back"
	report "MB resident, bk-ledger export" "$(peak_mb export source)" "<= 64"
	report "MB resident, bk-ledger import" \
	    "$(peak_mb import measured <"$dir/export")" "<= 64"
}
