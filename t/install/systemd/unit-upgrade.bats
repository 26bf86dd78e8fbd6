#!/usr/bin/env bats
# Upgrades a machine whose shipping units run the newest release, with "make install".
# limit: 300 s
# bats file_tags=root,release
# suite: ops

# shellcheck disable=SC2016,SC2154 # shells of the machine; variables of lib
load ../../lib/shell/common
load ../../lib/shell/examples
load ../../lib/shell/machine
load ../../lib/shell/releases

setup_file() {
	build_release
	RELEASE_TREE=$(realpath "${old%/build/bin}")
	export RELEASE_TREE
}

# The logs, and the files in /var/log that they store.
declare -gA file_of=([app.one]=app.log [dir.one.a.log]=dir/a.log
    [de.a.txt]=de/a.txt [empty.one.a.log]=empty/a.log)
files='app.log dir/a.log empty/a.log'
shippers='bk-ship@app bk-ship-dir@dir bk-ship-dir@de bk-ship-dir@empty bk-journal'

# write DAY: appends a record of two lines to each file, and writes to the journal.
write() {
	root "cd /var/log
	    printf '%s\n' '2025-03-0$1 10:00:00 failed' '  at frame' | tee -a $files >/dev/null
	    printf '%s\n' '0$1.03.2025 10:00:00 failed' 'continued $1' >>de/a.txt
	    logger day $1"
}

rotate() {
	root "cd /var/log
	    for file in $files de/a.txt; do
		[ ! -e \$file.1 ] || mv \$file.1 \$file.2
		mv \$file \$file.1
	    done"
}

# has_stored DAY: each log has each line up to that day once, and in order.
has_stored() {
	local log
	for log in "${!file_of[@]}"; do
		soon_prints "$(root "cat \$(ls -r /var/log/${file_of[$log]}*)")" "bk-read $log"
	done
	soon_prints "$(seq -f 'day %g' "$1")" 'bk-read journal.one | jq -r .MESSAGE | grep "^day "'
}

send() {
	root "echo $1 >/dev/tcp/127.0.0.1/5141"
}

# entries LOG DAY: prints the entries that are dated on this day.
entries() {
	root "bk-read --since 2025-03-0$2 --until '2025-03-0$2 23:00' -o '[%s]' $1"
}

@test "the units continue every log after make install" {
	local log
	machines create one
	root 'cat >/etc/bk/ship-dir-de.env' <<-'END'
		FILES=/var/log/de/*.txt
		LOG=de.%f
		LINE_TIME='%d.%m.%Y %T'
		MULTILINE='^\d'
		LIMITS=--keep-size 10G
	END
	root 'cd /etc/bk
	    mkdir /var/log/{dir,de,empty} /etc/systemd/system/bk-listen.socket.d
	    printf "%s\n" LINE_TIME= MULTILINE= >ship-dir-empty.env
	    echo "OPTIONS=http://127.0.0.1:8514 --with-sender" >listen.env
	    printf "%s\n" [Socket] ListenStream= ListenStream=127.0.0.1:{5141,8514} \
		>/etc/systemd/system/bk-listen.socket.d/ports.conf'
	write 1
	root "systemctl enable --now bk-cluster
	    systemctl enable --now $shippers bk-listen.socket"
	send before
	has_stored 1
	soon_prints '127.0.0.1 before' 'bk-read received.one'

	write 2
	has_stored 2

	root "systemctl stop $shippers"
	write 3
	rotate
	write 4
	machines install one
	root "systemctl restart bk-cluster bk-listen $shippers"
	has_stored 4
	rotate
	write 5
	has_stored 5

	for log in app.one dir.one.a.log empty.one.a.log; do
		[ "$(entries $log 4)" = $'[2025-03-04 10:00:00 failed\n  at frame]' ]
	done
	[ "$(entries de.a.txt 4)" = $'[04.03.2025 10:00:00 failed\ncontinued 4]' ]
	# An empty MULTILINE is not --multiline, which would join all undated lines.
	root 'seq -f "request %g" 200 >>/var/log/empty/a.log'
	soon_prints '[request 200]' 'bk-read -n 1 -o "[%s]" empty.one.a.log'
	root 'printf "POST / HTTP/1.0\r\nContent-Length: 5\r\n\r\nafter" >/dev/tcp/127.0.0.1/8514'
	soon_prints $'127.0.0.1 before\n127.0.0.1 after' 'bk-read received.one'
	root 'bk-ledger status'
}
