# Helpers for the tests of bk-ship's import of older files. Load after rotation.bash.
# shellcheck shell=bash disable=SC2154

# older NAME DAYS [COMPRESSOR]: writes standard input to a file of that age in logs.
older() {
	"${3:-cat}" >"logs/$1"
	touch -d "$2 days ago" "logs/$1"
}

# make_history N: writes the lines 1 to 6 N to five rotated files and the current one.
make_history() {
	local i suffixes=(5.bz2 4.xz 3.zst 2.gz 1) tools=(bzip2 xz zstd gzip cat)
	for i in 0 1 2 3 4; do
		seq $((i * $1 + 1)) $(((i + 1) * $1)) |
		    XZ_OPT=-0 older "app.log.${suffixes[i]}" $((5 - i)) "${tools[i]}"
	done
	seq $((5 * $1 + 1)) $((6 * $1)) >"$file"
}

# rotate DIRECTIVE...: runs logrotate.
rotate() {
	printf '%s\n' "$PWD/$file {" 'rotate 99' "$@" '}' >rotate.conf
	chmod go-w rotate.conf logs
	tick
	/usr/sbin/logrotate -f -s rotate.state rotate.conf
	tick
}

# expire: deletes all lines of the log.
expire() {
	bk-add log </dev/null
	bk-ledger truncate -qy --count 1 log
	prints_nothing bk-read log
}

# behind_gate COMMAND...: the command sends a request only when the test reads from "gate".
behind_gate() {
	[ -z "${descriptors-}" ] || ulimit -n "$descriptors"
	LD_PRELOAD=$build/t/preload/slow_sender.so exec "$@" {gate}>&-
}

count_imported() {
	bk-read -q ${key:+--seal "$key"} --match '*' -o . 2>/dev/null | wc -c
}

# start_import N OPTION...: starts the process "add", and returns when it has stored N entries.
# It stalls a few hundred entries later. $log_name replaces the name of the log, $key encrypts
# it, and $descriptors limits the open files.
start_import() {
	local goal left
	goal=$(($(count_imported) + $1))
	[ -z "${gate-}" ] || exec {gate}>&-
	rm -f gate
	mkfifo gate
	exec {gate}<>gate
	start add behind_gate bk-ship --plain --window 50 ${key:+--seal "$key"} "${@:2}" \
	    "${log_name-log}" "$file"
	while left=$((goal - $(count_imported))) && ((left > 0)); do
		# A request has at most 50 entries.
		timeout 120 head -c $(((left / 50 + 2) * 4096)) <&"$gate" >/dev/null || return
	done
}

# finish_import: lets that process continue, and waits for its end.
finish_import() {
	start drain dd if=gate of=/dev/null bs=64k
	await add
	local result=$status
	stop drain
	return "$result"
}

# make_days FILES N: writes FILES compressed files of N numbered lines, and one more line to
# the current file.
make_days() {
	perl -MIO::Compress::Gzip=gzip -e 'my ($file, $files, $n) = @ARGV;
	    for my $i (0 .. $files - 1) {
		my $age = $files - $i;
		gzip(\join("", map { "$_\n" } $i * $n + 1 .. ($i + 1) * $n), "$file.$age.gz") or die;
		utime((time - $age * 86400) x 2, "$file.$age.gz");
	    }' "$file" "$@"
	echo $(($1 * $2 + 1)) >"$file"
}
