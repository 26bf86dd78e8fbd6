#!/usr/bin/env bats
# make install, make dist, the build's output and the check for dependencies.
# limit: 240 s
# suite: ops

load ../lib/shell/common

MB=1048576

# make_target TARGET ARGUMENT...: runs make in the tree without rebuilding.
make_target() {
	env -u MAKEFLAGS make -s -C "$top" -o all BUILD="$build" "$@"
}

@test "make install installs every part and replaces /usr/local by PREFIX" {
	make_target install DESTDIR="$dir/root" PREFIX=/opt/bk
	cd root/opt/bk
	for name in add ship journal listen; do
		"bin/bk-$name" --version
		zgrep -q "^.Dt BK-${name^^} 1" "share/man/man1/bk-$name.1.gz"
		[ -s "share/bash-completion/completions/bk-$name" ]
		[ -s "share/fish/vendor_completions.d/bk-$name.fish" ]
	done
	sbin/bk-bookied --version
	[ -s share/bash-completion/completions/hub-relay ]
	[ -s share/doc/bk/examples/bk-bookied/inetd.conf ]
	[ -s share/bk/hub-relay/prometheus-alerts.yml ]
	[ -s share/doc/bk/examples/libbk/c/kv.c ]
	[ "$(readlink lib/libbk.so)" = libbk.so.1 ]
	[ "$(PKG_CONFIG_PATH=lib/pkgconfig pkg-config --cflags --libs bk | xargs)" = \
	    '-I/opt/bk/include -L/opt/bk/lib -lbk' ]
	run -1 grep -r /usr/local/ "$dir/root"
	grep -qx 'ExecStart=/opt/bk/sbin/bk-bookied -C /etc/bk/config' \
	    lib/systemd/system/bk-bookied.service
}

@test "the programs find a library in another LIBDIR, and make uninstall removes all files" {
	local to=(DESTDIR="$dir/root" LIBDIR=/usr/lib64/bk SBINDIR=/sbin)
	make_target install "${to[@]}"
	[ "$(ls root/usr/lib64/bk)" = $'libbkadd.so\nlibbkprivate.so' ]
	[ -s root/usr/lib64/libbk.so ]
	LD_LIBRARY_PATH=root/usr/lib64 root/usr/local/bin/bk-add --version
	root/usr/local/bin/bk-ship --version
	root/sbin/hub-relay --version
	grep -q '^ExecStart=/sbin/hub-relay ' root/usr/local/lib/systemd/system/hub-relay.service
	make_target uninstall "${to[@]}"
	prints_nothing find root ! -type d -o -name bk
}

@test "make install and uninstall refuse a directory with a blank or a tilde" {
	local target setting
	echo precious >my
	for target in uninstall install install-library; do
		for setting in "DESTDIR=$dir/my $dir/stage" "PREFIX=/my $dir/stage" 'PREFIX=~/x'; do
			run -2 make_target $target DESTDIR="$dir/" "$setting"
			[[ $output = *"${setting%%=*} must not contain a blank"* ]]
		done
	done
	[ "$(<my)" = precious ]
	[ ! -e stage ]
}

@test "create-cluster.sh fails if it cannot read the configuration" {
	sed "s|/usr/local/bin/||; s|/etc/bk/|$dir/|; s|^dir=.*|dir=$dir/cluster|" \
	    "$top/bk-bookied/units/create-cluster.sh" >create
	run -78 sh create
	echo "cluster local:$dir/store" >config
	sh create
	[ ! -e cluster ]
}

@test "each crontab in the manual has a PATH with the installed programs" {
	make_target install DESTDIR="$dir/root" PREFIX=/opt/bk
	zcat root/opt/bk/share/man/*/* | awk '/^\.Bd/ { path = 0 }
	    /^PATH=\/opt\/bk\/bin:/ { path = 1 }
	    /[0-9*] \* \* \* |^@hourly/ { print path }' >found
	[ "$(sort -u found)" = 1 ]
}

@test "Build-Depends has every library, and only the names of LLVM's packages have a version" {
	awk '$1 == "build" && $2 ~ /-dev$/ && $2 != "libc6-dev" { print $2 }' \
	    "$top/.ci/packages" | sort >needed
	sed '/^$/q' "$top/.debian/control" | grep -o '[a-z0-9-]*-dev\b' | sort | diff needed -
	prints_nothing awk '!/^#/ && $2 !~ /clang|llvm/ && $2 ~ /-[0-9.]+(-|$)/' \
	    "$top/.ci/packages"
}

@test "every installed file belongs to a Debian package" {
	local pattern
	make_target install DESTDIR="$dir/root" PREFIX=/usr PUBLIC_LIBDIR=/usr/lib/arch \
	    UNITDIR=/lib/systemd/system INSTALL_PROGRAM=install
	cd root
	[ -s usr/bin/bk-add ]
	cat "$top"/.debian/{*.install,not-installed} | while read -r pattern _; do
		# shellcheck disable=SC2086 # the shell expands the pattern
		[[ $pattern = '#'* || -z $pattern ]] || rm -rf ./$pattern
	done
	prints_nothing find . ! -type d
}

@test "systemd accepts the installed units, users and directories" {
	make_target install PREFIX="$dir/root"
	verify_units root/lib/systemd/system/*
	cp -r root/lib/sysusers.d root/lib/tmpfiles.d .
	mkdir -p fresh/etc
	systemd-sysusers --root="$dir/fresh" "$dir"/sysusers.d/*
	grep -q '^bk:' fresh/etc/passwd
	grep -q '^bk-users:.*:bk$' fresh/etc/group
	systemd-tmpfiles --root="$dir/fresh" --create "$dir"/tmpfiles.d/*
	[ "$(stat -c %a fresh/var/lib/bk-bookied)" = 700 ]
}

@test "every setting in the example configuration is valid" {
	sed 's/^#\([a-z]\)/\1/' "$top/bk-bookied/units/config" >config
	bk-ledger config -C config | grep -F 'zk://zk1,zk2,zk3/ledgers'
}

# installs_at_most BYTES TARGET
installs_at_most() {
	local size
	make_target "$2" DESTDIR="$dir/root" PREFIX=/usr
	size=$(find root -type f -printf '%s\n' | awk '{ n += $1 } END { print n }')
	echo "# $2: $((size / 1024)) kB" >&3
	[ "$size" -le "$1" ]
}

@test "the programs with their private libraries and manual take at most 4.5 MB" {
	installs_at_most $((45 * MB / 10)) install-programs
}

@test "both forms of libbk with its header, manual and examples take at most 3.6 MB" {
	installs_at_most $((36 * MB / 10)) install-library
}

@test "make dist is reproducible, and its archive has a complete build" {
	make_target dist
	cp "$top"/build/bk-*.tar.gz first.tar.gz
	(umask 077; with_clock +400d env -u MAKEFLAGS make -s -C "$top" dist)
	cmp first.tar.gz "$top"/build/bk-*.tar.gz
	tar xf first.tar.gz
	make -n -C bk-*/ all >plan
	grep -q 'bin/bk-add' plan
}

# without PACKAGES COMMAND...: runs the command as an ordinary user of a machine
# that lacks the packages.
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

@test "make demo names the missing packages in one line and exits 69" {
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

# Fills the folder bin with the system's commands, except those of dpkg and apt.
commands_without_dpkg() {
	mkdir bin
	ln -s -t bin /usr/bin/*
	rm bin/dpkg* bin/apt*
	ln -sf "$(python3 -c 'import sys; print(sys.executable)')" bin/python3
}

@test "without dpkg, dependencies that are present are accepted" {
	commands_without_dpkg
	prints_nothing env PATH="$dir/bin" "$top/.ci/install" build test
}

@test "without dpkg, a missing command and a missing header are named" {
	commands_without_dpkg
	rm bin/socat
	mkdir include
	echo '#error absent' >include/lmdb.h
	run -69 env PATH="$dir/bin" CPPFLAGS="-I$dir/include" \
	    "$top/.ci/install" build test
	[ "$output" = "missing dependencies, by their Debian names: \
liblmdb-dev (<lmdb.h>) socat (socat)" ]
}

@test "the build prints one line per file, or the command with V=1" {
	local object=$dir/build/obj/lib/base/array.o
	run -0 env -u MAKEFLAGS -u MAKELEVEL make --no-print-directory -C "$top" \
	    BUILD="$dir/build" "$object"
	[ "${lines[-1]}" = "CC      $object" ]
	rm "$object"
	run -0 env -u MAKEFLAGS make -C "$top" BUILD="$dir/build" V=1 "$object"
	[[ $output = *" -c -o $object lib/base/array.c"* ]]
}
