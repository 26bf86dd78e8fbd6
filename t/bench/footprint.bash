# footprint.bash: the memory of idle daemons and the installed size. Loaded by run.
# shellcheck shell=bash disable=SC2154

resident_mb() { awk '/^VmRSS/ {printf "%.1f", $2 / 1024}' "/proc/$1/status"; }

installed_mb() {
	make -s install-programs DESTDIR="$dir/root" >/dev/null || die "make install"
	find "$dir/root" -type f -printf '%s\n' |
	    awk '{n += $1} END {printf "%.1f", n / 1048576}'
}

measure_footprint() {
	reset_servers
	start_bookie b1
	report "MB resident, idle bookie" "$(resident_mb "${pids[-1]}")" "<= 8"
	start_hub h1
	report "MB resident, idle hub" "$(resident_mb "${pids[-1]}")" "<= 8"
	report "MB installed, without dependencies" "$(installed_mb)" "<= 4.5"
	reset_servers
}
