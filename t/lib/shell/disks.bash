# shellcheck shell=bash disable=SC2034,SC2154
# Helpers for a bookie on a small disk that a test can fill. Load after common.

# small_disk SIZE [FOLDER...]: mounts a file system of that size on b1, and one on each
# FOLDER, in a private mount namespace, in which all later bookies run. The test reaches
# the first file system through the path $disk. Compression is turned off, so that the
# disk fills at the rate of the input.
small_disk() {
	mkdir -p b1 "${@:2}" bin "$XDG_CONFIG_HOME/bk"
	echo 'compression none' >>"$XDG_CONFIG_HOME/bk/config"
	start disk unshare --user --map-root-user --mount sh -c \
	    "for d in b1 ${*:2}; do mount -t tmpfs -o size=$1 none \$d || exit; done
	    echo mounted && exec tail -f /dev/null"
	wait_until 60 grep -qx mounted disk.out
	cat >bin/bk-bookied <<-END
		#!/bin/sh
		exec nsenter --target ${pid[disk]} --user --mount \
		    --preserve-credentials --wd="$dir" \
		    $build/bin/bk-bookied "\$@"
	END
	chmod +x bin/bk-bookied
	PATH=$dir/bin:$PATH
	disk=/proc/${pid[disk]}/root$dir/b1
}

# small_bookie: starts b1 with small buffers and sets $addr to its address.
small_bookie() {
	start_bookie b1 --memory 2M --journal-size 1M --ballast 4M \
	    --gc-interval 300ms
	addr=127.0.0.1:${port[b1]}
}

# one_copy: configures one replica. The window is smaller than the space that
# the journal reserves, because a recovery writes up to one window again.
one_copy() {
	printf '%s\n' 'ensemble 1' 'write-quorum 1' 'ack-quorum 1' 'window 1000' \
	    'compression none' >config
	export BK_CONFIG=$dir/config
}

# lines: prints endless lines of 1000 bytes, numbered from 1.
lines() {
	yes "$(head -c 990 /dev/zero | tr '\0' x)" | awk '{ printf "%08d %s\n", NR, $0 }'
}

# mode_is MODE: the only bookie is registered as writable or as read-only.
mode_is() {
	[ "$(bk-ledger bookies -o '%m\n')" = "$1" ]
}

# fill_disk: fills the remaining space with the file $disk/fill. A running bookie can
# free space at any time afterwards, so a test must not assume that none is left.
fill_disk() {
	dd if=/dev/zero of="$disk/fill" bs=4k 2>dd.log || :
	grep -q 'No space left' dd.log
}
