# shellcheck shell=bash disable=SC2034,SC2154
# disks: a bookie whose disk is small, so that it can be filled. Loaded after lib.

# small_disk SIZE: bookies started from now on have their directories on a file
# system of that size, seen by them alone; from here it is $disk.
small_disk() {
	mkdir b1 bin
	start disk unshare --user --map-root-user --mount sh -c \
	    "mount -t tmpfs -o size=$1 none b1 && echo mounted &&
	    exec tail -f /dev/null"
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

small_bookie() {
	start_bookie b1 --memory 2M --journal-size 1M --ballast 4M \
	    --gc-interval 300ms
	at=127.0.0.1:${port[b1]}
}

# With less on its way than the journal keeps room for: a recovery writes that much
# again.
one_copy() {
	printf '%s\n' 'ensemble 1' 'write-quorum 1' 'ack-quorum 1' 'window 1000' \
	    >config
	export BK_CONFIG=$dir/config
}

# Lines of 1000 bytes, numbered from 1.
lines() {
	yes "$(head -c 990 /dev/zero | tr '\0' x)" | awk '{ printf "%08d %s\n", NR, $0 }'
}

# The state it is listed in.
mode_is() {
	[ "$(bk-ledger bookies -o '%m\n')" = "$1" ]
}

# top_up: what is left of the disk is taken by others.
top_up() {
	dd if=/dev/zero of="$disk/fill" bs=4k 2>dd.log || :
	grep -q 'No space left' dd.log
}
