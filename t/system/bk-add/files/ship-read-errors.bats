#!/usr/bin/env bats
# bk-ship meets a read error while it searches for its position or reads an archive.
# t/unit/add/search_faults.c and t/unit/add/archive_end.c test the parts.
# stores: local
# files: in memory

# shellcheck disable=SC2154 # variables of bats and common.bash
load ../../../lib/shell/common
load ../../../lib/shell/rotation

# bats test_tags=ci
@test "no failed transaction of the metadata store repeats or omits a line" {
	local n failures=0
	seq 2 | gzip >"$file.1.gz"
	tick
	echo 3 >"$file"
	bk-ship log "$file"
	for ((n = 1; n < 200; n++)); do
		rm -f fault
		echo $((3 + n)) >>"$file"
		STORE_FAULT=$n LD_PRELOAD=$build/t/preload/store_fault.so \
		    bk-ship log "$file" || failures=$((failures + 1))
		[ -e fault ] || break
	done
	[ ! -e fault ]
	has $((3 + n))
	((failures > 3))
}

# bats test_tags=quick
@test "an archive that is cut off is reported" {
	echo 1 >"$file"
	bk-ship log "$file"
	mv "$file" "$file.2"
	tick
	echo 2 | gzip | head -c -4 >"$file.1.gz"
	tick
	echo 3 >"$file"
	run -1 bk-ship log "$file"
	[[ $output = *'app.log.1.gz: '*'corrupt or incomplete'* ]]
	has 3
}

# unprivileged COMMAND...: runs a command that must obey file modes, even as root.
unprivileged() {
	((EUID)) || set -- setpriv '--bounding-set=-dac_override,-dac_read_search' "$@"
	"$@"
}

# bats test_tags=quick
@test "a rotated file that cannot be read is stored by a later run" {
	echo 1 >"$file"
	bk-ship log "$file"
	rotate_to app.log.3 2
	rotate_to app.log.2 3
	rotate_to app.log.1 4
	chmod 0 "$file.2"
	run -1 unprivileged bk-ship log "$file"
	[[ $output = *'app.log.2: cannot read'* ]]
	chmod 600 "$file.2"
	bk-ship log "$file"
	[ "$(bk-read log | sort | xargs)" = '1 2 3 4' ]
}
