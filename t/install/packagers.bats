#!/usr/bin/env bats
# The build works with the flags and libraries of other distributions, and installs the
# licence notices of the code that libbk includes.
# limit: 240 s
# suite: ops

load ../lib/shell/common
load ../lib/shell/library

make_copy() {
	env -u MAKEFLAGS make -s -C "$top" BUILD="$dir/copy" "$@"
}

# remake FILES VARIABLE...: builds files in the copy, and reuses its objects even though
# the compiler command differs.
remake() {
	local files
	read -ra files <<<"$1"
	make_copy "${@:2}" "$dir/copy/command" && touch -d 2000-01-01 copy/command &&
	    make_copy "${@:2}" "${files[@]/#/$dir/copy/}"
}

copy_build() {
	mkdir -p copy/obj
	cp -a "$build"/{gen,sources} copy
	cp -a "$build"/obj/{lib,bk-*,hub-*} copy/obj
}

# hello LIBRARY...: links and runs a program that appends to the log "greetings".
hello() {
	hello_program >hello.c
	cc hello.c -I"$top/lib/api" -Lcopy/lib -Wl,-rpath,"$dir/copy/lib",--no-as-needed "$@" &&
	    ./a.out
}

# builds_with COMPILER FLAGS: recompiles some objects of each kind, and uses the results.
builds_with() {
	copy_build
	rm copy/obj/{lib/api/{connection/connection,isolation/isolation},lib/base/buf,bk-read/main}.o
	remake 'bin/bk-read lib/libbk.so lib/libbk.a lib/pkgconfig/bk.pc' \
	    CC="$1" CFLAGS="-g -O2 $2" LDFLAGS="$2" DEV=
	hello -lev -lbk
	# shellcheck disable=SC2046 # a list of options
	hello -flto -lev copy/lib/libbk.a $(sed -n 's/^Libs.private://p' copy/lib/pkgconfig/bk.pc)
	[ "$(copy/bin/bk-read greetings | xargs)" = 'hello hello' ]
}

@test "libbk and the programs build with Ubuntu's link-time optimization" {
	builds_with gcc '-flto=auto -ffat-lto-objects'
	readelf -p .debug_str copy/bin/bk-read | grep 'GNU GIMPLE'
}

@test "libbk and the programs build with plain -flto" {
	builds_with gcc -flto
}

@test "libbk and the programs build with clang's link-time optimization" {
	builds_with clang-22 -flto=thin
}

@test "without libevent's archive, the build warns, and libbk refuses to run after libev" {
	copy_build
	prints_nothing remake lib/libbk.so
	run -0 remake lib/libbk.so EMBEDDED=
	[[ $output = *warning:*libevent_core.a*'use libev'* ]]
	hello -lbk
	run -1 hello -lbk -lev
	[[ $output = *'hides the functions of libevent'* ]]
	hello -lbk -levent_core -lev
	[ "$(bk-read greetings | xargs)" = 'hello hello' ]
}

@test "the installation has the whole notice of each library whose code is in libbk" {
	local archive package included=0
	install_library "$dir/root"
	zcat root/share/doc/bk/NOTICES.gz >notices
	nm -P --defined-only "$build/lib/libbk.so" | cut -d' ' -f1 >symbols
	while read -r package; do
		# OpenSSL is loaded at run time, but shares a few names with libsodium.
		[ "$package" != libssl-dev ] || continue
		for archive in $(dpkg -L "$package" | grep '\.a$'); do
			nm -gP --defined-only "$archive" 2>/dev/null
		done | cut -d' ' -f1 | grep -xFf symbols >/dev/null || continue
		run -1 grep -vxFf notices "/usr/share/doc/$package/copyright"
		included=$((included + 1))
	done < <(sed '/^$/q' "$top/.debian/control" | grep -o '[a-z0-9-]*-dev\b')
	[ $included -ge 8 ]
	run -1 grep -vxFf notices /usr/share/common-licenses/Apache-2.0
}

@test "a missing notice stops only a staged installation, and can be supplied" {
	local install=(make_copy -o all install-library)
	mkdir -p copy own/lib64 own/share/licenses/jansson 'my notices/jansson'
	cp -a "$build/lib" copy
	echo "$dir/own/lib64/libjansson.a" >copy/embedded
	run -2 "${install[@]}" DESTDIR="$dir/root"
	[[ $output = *libjansson.a*DIR/jansson/LICENSE*LICENSES=DIR* ]]
	[ ! -e root ]
	run -0 "${install[@]}" PREFIX="$dir/home"
	[[ $output = *'notice was not found'* ]]
	echo 'supplied terms' >'my notices/jansson/LICENSE'
	"${install[@]}" DESTDIR="$dir/root" LICENSES="$dir/my notices"
	zgrep -x 'supplied terms' root/usr/local/share/doc/bk/NOTICES.gz
	echo 'packaged terms' | gzip >own/share/licenses/jansson/COPYING.gz
	"${install[@]}" DESTDIR="$dir/root"
	zgrep -x 'packaged terms' root/usr/local/share/doc/bk/NOTICES.gz
}

@test "the manual says when to rebuild libbk, and how to upgrade to this version" {
	grep 'security update .* rebuilt' "$top/man/libbk.3"
	sed -n '1s/^bk (\(.*\)).*/\1/p' "$top/.debian/changelog" | grep . >newest
	sed -n 's/^\.Nd upgrade to release //p' "$top/man/bk-upgrade.7" | diff newest -
}
