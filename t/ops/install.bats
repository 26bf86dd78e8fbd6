#!/usr/bin/env bats
# make install, make dist, and what make says to who lacks packages.
# limit: 240 s

# shellcheck disable=SC2030,SC2031,SC2154 # variables of bats and of lib
load ../lib/shell/common

MB=1048576

# of_top TARGET WORD...: make's, without building anything anew.
of_top() {
	env -u MAKEFLAGS make -s -C "$top" -o all BUILD="$build" "$@"
}

@test "what is installed names the place it is in, and has all parts" {
	of_top install DESTDIR="$dir/root" PREFIX=/opt/bk
	cd root/opt/bk
	bin/bk-add --version
	sbin/bk-bookied --version
	[ -s share/man/man1/bk-add.1 ]
	[ -s share/bash-completion/completions/hub-relay ]
	[ -s share/doc/bk/examples/bk-bookied/inetd.conf ]
	[ -s share/bk/hub-relay/prometheus-alerts.yml ]
	run -1 grep -r /usr/local/ "$dir/root"
	grep -qx 'ExecStart=/opt/bk/sbin/bk-bookied -C /etc/bk/config' \
	    lib/systemd/system/bk-bookied.service
}

@test "the units as installed are content with their programs and each other" {
	of_top install PREFIX="$dir/root"
	verify_units root/lib/systemd/system/*
	cp -r root/lib/sysusers.d root/lib/tmpfiles.d .
	mkdir -p fresh/etc
	systemd-sysusers --root="$dir/fresh" "$dir"/sysusers.d/*
	grep -q '^bk:' fresh/etc/passwd
	systemd-tmpfiles --root="$dir/fresh" --create "$dir"/tmpfiles.d/*
	[ "$(stat -c %a fresh/var/lib/bk-bookied)" = 700 ]
}

@test "the settings that come with it are settings" {
	sed 's/^#\([a-z]\)/\1/' "$top/bk-bookied/etc/config" >config
	bk-ledger config -C config | grep -F 'zk://zk1,zk2,zk3/ledgers'
}

@test "all of it takes little room" {
	local size
	of_top install DESTDIR="$dir/root" PREFIX=/usr
	size=$(find root -type f -printf '%s\n' | awk '{ n += $1 } END { print n }')
	echo "# installed: $((size / 1024)) kB" >&3
	[ "$size" -le $((2 * MB)) ]
}

@test "make dist gives the same bytes whenever and by whomever, and they build" {
	of_top dist
	cp "$top"/build/bk-*.tar.gz first.tar.gz
	(umask 077; faketime -f +400d env -u MAKEFLAGS make -s -C "$top" dist)
	cmp first.tar.gz "$top"/build/bk-*.tar.gz
	tar xf first.tar.gz
	make -n -C bk-*/ all >plan
	grep -q 'bin/bk-add' plan
}

# without PACKAGE... COMMAND...: as an ordinary user of a machine that lacks them.
without() {
	mkdir -p fake
	cat >fake/dpkg-query <<-END
		#!/bin/sh
		for name; do :; done
		case " $1 " in *" \$name "*) exit 1 ;; esac
		echo installed
	END
	chmod +x fake/dpkg-query
	shift
	PATH=$dir/fake:$PATH unshare --user --map-user=1000 --map-group=1000 "$@"
}

@test "make demo without packages names them in one line, and is 69" {
	without 'liblmdb-dev uthash-dev' true
	run --separate-stderr -69 without 'liblmdb-dev uthash-dev' \
	    "$top/.ci/install" build
	[ -z "$output" ]
	[ "$stderr" = "missing packages: liblmdb-dev uthash-dev (as root: \
apt-get install liblmdb-dev uthash-dev)" ]
	run --separate-stderr -2 without 'liblmdb-dev uthash-dev' \
	    env -u MAKEFLAGS make -C "$top" demo
	[ "${#stderr_lines[@]}" -eq 2 ]
	[[ ${stderr_lines[0]} = 'missing packages: liblmdb-dev uthash-dev '* ]]
	[[ ${stderr_lines[1]} = *'Error 69' ]]
}
