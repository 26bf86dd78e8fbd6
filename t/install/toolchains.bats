#!/usr/bin/env bats
# What a build compiles, and how it works with BusyBox, a cross compiler or another C library.
# limit: 240 s
# suite: ops

load ../lib/shell/common

# make_target TARGET ARGUMENT...: runs make in the tree without rebuilding.
make_target() {
	env -u MAKEFLAGS make -s -C "$top" -o all BUILD="$build" "$@"
}

# plan TARGET ARGUMENT...: prints the commands of a first build with the default flags.
plan() {
	env -u MAKEFLAGS -u CFLAGS -u DEBUG_INFO make -n -C "$top" V=1 BUILD="$dir/new" "$@"
}

# use_busybox COMMAND...: runs the command with all of BusyBox's tools first in PATH.
use_busybox() {
	mkdir busybox
	busybox --install -s busybox
	PATH=$dir/busybox:$PATH "$@"
}

# spy NAME COMMAND: creates a program that records its arguments, and runs the command.
spy() {
	printf '#!/bin/sh\necho "$*" >>"$0.calls"\nexec %s "$@"\n' "$2" >"$1"
	chmod +x "$1"
}

@test "a compiler without C23 gets one message, but only if something must be compiled" {
	local compiler
	make_wire() { env -u MAKEFLAGS make -s -k -j4 -C "$top" BUILD="$dir/new" CFLAGS=-O0 wire "$@"; }
	# These imitate GCC 12, which lacks the option, and a compiler that ignores it.
	mkdir old
	printf '#!/bin/sh\necho unrecognized option >&2\nexit 1\n' >old/cc
	printf '#!/bin/sh\nexec cc "$@" -std=c17\n' >c17
	chmod +x old/cc c17
	for compiler in "$dir"/{old/cc,c17,absent}; do
		run -2 make_wire CC="$compiler"
		[[ ${lines[0]} = "Cannot build with \"$compiler\""* ]]
		[[ $output = *'GCC 16'*https://gcc.gnu.org/* ]]
		[ "$(grep -vc '^make' <<<"$output")" = 3 ]
	done
	make_wire CC=clang-22
	make_wire CC=cc
	# sudo resets PATH.
	PATH=$dir/old:$PATH make_wire CC=cc
}

@test "a build has debugging information only on request" {
	plan wire >default
	grep -q -e ' -O2 ' default
	run -1 grep -e ' -g ' default
	plan wire DEBUG_INFO=-g | grep -e ' -g ' >/dev/null
	plan wire CFLAGS='-g -O2' | grep -e ' -g ' >/dev/null
}

@test "the demo builds only its programs, but keeps the exports of others that were built" {
	plan demo-programs >commands
	[ "$(grep -oP -- '-o \S*/bin/\K\S+' commands | LC_ALL=C sort | xargs)" = \
	    'bk-add bk-bookied bk-ledger bk-read bk-ship hub-pub hub-relay hub-sub' ]
	run -1 grep -E 'obj/(lib/api|bk-add/bk-journal|bk-add/bk-listen)/' commands
	install -D /dev/null new/obj/bk-add/bk-listen/main.o
	plan demo-programs >commands
	[ "$(grep -c 'nm -uP .*/bk-add/bk-listen/main\.o' commands)" = 2 ]
}

@test "the other programs can be built after those of the demo" {
	mkdir -p tree/build
	ln -s "$top"/{Makefile,lib,bk-*,hub-*} tree
	cp -a "$build"/{obj,gen,command,zookeeper-client} tree/build
	rm -r tree/build/obj/bk-add/bk-listen
	env -u MAKEFLAGS make -s -C tree demo-programs
	[ ! -e tree/build/bin/bk-listen ]
	env -u MAKEFLAGS make -s -C tree build/bin/bk-{add,listen}
	tree/build/bin/bk-listen --version
}

@test "the run path leads from the programs to any LIBDIR" {
	local from to
	for from in /usr/bin / /usr/lib/bk/ /opt/../usr//lib/bk/bin; do
		for to in /usr/lib/bk /usr/lib64/ /bin/usr /; do
			[ "$(make_target BINDIR=$from LIBDIR=$to path \
			    --eval 'path: ; @echo $(call libdir_from,bk-add)')" = \
			    "$(realpath -ms --relative-to=$from $to)" ]
		done
	done
}

@test "BusyBox's tools install the same files as GNU's, and remove them" {
	local to=(PREFIX=/usr LIBDIR=/usr/lib64/bk)
	make_target install DESTDIR="$dir/gnu" "${to[@]}"
	prints_nothing use_busybox make_target install DESTDIR="$dir/root" "${to[@]}" \
	    SHELL="$dir/busybox/sh"
	root/usr/bin/bk-ship --version
	root/usr/sbin/hub-relay --version
	find gnu root -type l -name '*.gz' -delete
	gunzip -rq gnu/usr/share/{man,doc} root/usr/share/{man,doc}
	diff -r gnu root
	PATH=$dir/busybox:$PATH make_target uninstall DESTDIR="$dir/gnu" "${to[@]}"
	[ ! -e gnu/usr/lib64/bk ]
}

# bats test_tags=zk-client
@test "BusyBox's tools find the same ZooKeeper client" {
	"$top/lib/meta/zk/find-client" cc >expected
	grep '^yes ' expected
	use_busybox sh "$top/lib/meta/zk/find-client" cc | diff expected -
}

@test "a missing gzip, sed, git or nm stops the build, and leaves no result for later" {
	local tool
	for tool in gzip sed; do
		mkdir no-$tool
		spy no-$tool/$tool false
		PATH=$dir/no-$tool:$PATH run -2 make_target install DESTDIR="$dir/root"
	done
	mkdir -p tree/lib/api no-git
	cp "$top/Makefile" tree
	cp "$top/lib/install.mk" tree/lib
	cp "$top/lib/api/libbk.mk" tree/lib/api
	spy no-git/git false
	PATH=$dir/no-git:$PATH run -2 env -u MAKEFLAGS make -C tree ZOOKEEPER=no dist
	[[ -s no-git/git.calls && -z $(find tree -name '*.gz') ]]
	mkdir tree/bk-add
	echo 'int main(void) { return 0; }' >tree/bk-add/main.c
	spy no-nm false
	run -2 env -u MAKEFLAGS make -C tree ZOOKEEPER=no NM="$dir/no-nm" build/exports
	[[ -s no-nm.calls && ! -e tree/build/exports ]]
}

@test "a PREFIX that ends with a slash is recognized as that of the system" {
	local prefix
	for prefix in /usr/local /usr/local/ /usr/; do
		make_target -n install PREFIX=$prefix | grep systemd-sysusers
	done
	make_target -n install PREFIX=/usr/local/bk/ >commands
	run -1 grep systemd-sysusers commands
}

@test "a cross build of the Debian packages gets the tools of the target" {
	env -u CC dpkg-architecture -aarm64 -c make -s -f "$top/.debian/rules" tools \
	    --eval 'tools: ; @printenv CC AR LD NM OBJCOPY STRIP PKG_CONFIG' >names
	[ "$(grep -c ^aarch64-linux-gnu- names)" = 7 ]
}

@test "the installation runs the environment's STRIP and OBJCOPY instead of the system's" {
	spy cross-strip "$(command -v strip)"
	spy cross-objcopy objcopy
	mkdir native
	spy native/strip false
	export STRIP=$dir/cross-strip OBJCOPY=$dir/cross-objcopy
	PATH=$dir/native:$PATH make_target install DESTDIR="$dir/root"
	find "$dir"/root/usr/local/{bin,sbin,lib} -type f \
	    \( -name 'lib*.so*' -o -path '*bin/*' \) ! -name bk-server | sort >binaries
	sort cross-strip.calls | diff binaries -
	grep 'libbk\.a$' cross-objcopy.calls
	STRIP=false run -2 make_target install DESTDIR="$dir/root"
	STRIP=false make_target install DESTDIR="$dir/root" INSTALL_PROGRAM=install
	cmp "$build/bin/bk-add" root/usr/local/bin/bk-add
}

@test "an ordinary user can install programs that are stripped and not writable" {
	unshare --user --map-user=1000 --map-group=1000 env -u MAKEFLAGS -u STRIP \
	    make -s -C "$top" -o all BUILD="$build" install-programs DESTDIR="$dir/root" \
	    INSTALL_PROGRAM='install -s -m 555'
	[ "$(stat -c %a root/usr/local/bin/bk-add)" = 555 ]
}

@test "the build uses the environment's NM and PKG_CONFIG, with its compiler flags" {
	printf '#!/bin/sh\necho "-D$2$1"\n' >cross-pkg-config
	chmod +x cross-pkg-config
	NM="env nm" PKG_CONFIG=$dir/cross-pkg-config plan all >commands
	grep -e '-Dlibevent_core--cflags -Dlibssl--cflags .* -pthread' commands >/dev/null
	grep -e '-Dlibevent_core--libs' commands >/dev/null
	grep -q 'env nm -uP' commands
	run -1 grep -P '(?<!env )\bnm -' commands
}

@test "--line-time refuses a format that the C library cannot parse" {
	local format
	# Like musl's, this strptime() lacks %F and %z, and takes no date from %j.
	cc -D_GNU_SOURCE -shared -fPIC -o limited.so -x c - <<-'END'
		#include <dlfcn.h>
		#include <string.h>
		#include <time.h>
		char *strptime(const char *text, const char *format, struct tm *tm) {
			typeof(strptime) *real = dlsym(RTLD_NEXT, "strptime");
			struct tm unused = {0};
			if (strstr(format, "%F") || strstr(format, "%z"))
				return NULL;
			return real(text, format, strstr(format, "%j") ? &unused : tm);
		}
	END
	for format in '%F %T' '%d.%m.%Y %T %:z'; do
		LD_PRELOAD=$dir/limited.so run -64 bk-add --line-time="$format" log </dev/null
		[[ $output = *'C library cannot parse'* ]]
	done
	LD_PRELOAD=$dir/limited.so run -64 bk-add --line-time='%Y %j' log </dev/null
	LD_PRELOAD=$dir/limited.so bk-add --line-time='%d.%m.%Y %T.%f' log </dev/null
	for format in %c %D %F %s %x '%Y %j' '%-d %_m' '%Od %0m %EY' '%e %b' '%d %B' '%d %h' \
	    '%F%a%A%C%H%I%k%l%M%n%p%r%R%S%t%T%u%w%X%y%z%-z%Z%Z%%'; do
		bk-add --line-time="$format" log </dev/null
	done
}
