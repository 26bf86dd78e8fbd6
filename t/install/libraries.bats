#!/usr/bin/env bats
# Builds programs against libbkwire and against the installed libbk.
# suite: ops

load ../lib/shell/common
load ../lib/shell/examples
load ../lib/shell/library

# install_all VARIABLE=VALUE...: installs under the folder usr without rebuilding.
install_all() {
	env -u MAKEFLAGS make -s -C "$top" -o all BUILD="$build" install \
	    PREFIX="$dir/usr" "$@"
}

@test "libbkwire builds without an event loop or a metadata store, and works alone" {
	mkdir -p absent/{event2,zookeeper,protobuf-c}
	echo '#error absent' |
	    tee absent/{event2/event,zookeeper/zookeeper,protobuf-c/protobuf-c,lmdb}.h
	env -u MAKEFLAGS make -s -C "$top" wire BUILD="$dir/build" CFLAGS=-O0 \
	    CPPFLAGS="-I$dir/absent" PKG_CONFIG=false
	[ ! -e build/gen ]
	cat >main.c <<-'END'
		#include <wire/bookie/bookie_msg.h>
		#include <stdio.h>

		int main(void)
		{
			struct bk_request sent = {.op = BK_OP_READ, .version = 2, .v2 = true,
			    .ledger_id = 7, .entry_id = 42}, received;
			struct bk_buf frame;

			bk_buf_init(&frame);
			if (bk_request_encode(&sent, &frame) != 0 ||
			    bk_request_decode(frame.data + 4, frame.end - 4, &received) != BK_OK)
				return 1;
			for (size_t i = 0; i < frame.end; i++)
				printf("%02x", frame.data[i]);
			printf(" %d:%d\n", (int)received.ledger_id, (int)received.entry_id);
		}
	END
	find build/include/bkwire -name '*.h' -printf '#include <%P>\n' >>main.c
	# shellcheck disable=SC2046 # a list of options
	cc -Wall -Werror -Iabsent -Ibuild/include/bkwire main.c \
	    -Wl,--whole-archive build/lib/libbkwire.a -Wl,--no-whole-archive \
	    $(pkg-config --libs libisal libmd libsodium libzstd)
	[ "$(./a.out)" = '00000014020200000000000000000007000000000000002a 7:42' ]
	cc -std=gnu99 -Wall -Werror -Iabsent -Ibuild/include/bkwire -fsyntax-only main.c
}

@test "libbk builds and installs from the Makefile and lib alone" {
	mkdir -p tree/build/obj
	cp -a "$top"/{Makefile,lib} tree
	# The objects are reused, even if they were compiled with other options.
	cp -a "$build"/{command,gen,zookeeper-client} tree/build
	cp -a "$build/obj/lib" tree/build/obj
	sed -i 's,/command: FORCE$,/command:,' tree/Makefile
	prints_nothing env -u MAKEFLAGS make -s -C tree install-library PREFIX="$dir/usr"
	hello_program >hello.c
	cc -Iusr/include hello.c -Lusr/lib -lbk
}

@test "the C example of libbk(3) has ten lines, and runs against the installed library" {
	install_all
	hello_program >hello.c
	[ "$(wc -l <hello.c)" -le 10 ]
	display libbk.3 C 2 >printed
	export PKG_CONFIG_PATH=$dir/usr/lib/pkgconfig LD_LIBRARY_PATH=$dir/usr/lib
	PATH=$dir/usr/bin:${PATH//"$build/bin:"/}
	run_printed
}

@test "a program links libbk.a although it defines one of the library's internal names" {
	install_all PUBLIC_LIBDIR="$dir/usr/lib/arch" INCLUDEDIR="$dir/headers"
	nm usr/lib/arch/libbk.a >symbols
	grep -w malloc symbols
	nm "$build/lib/libbk.a" | grep -w bk_buf_put
	{ hello_program; echo 'void bk_buf_put(void) { __builtin_abort(); }'; } >hello.c
	rm usr/lib/arch/libbk.so*
	# shellcheck disable=SC2046 # a list of options
	cc hello.c $(PKG_CONFIG_PATH=usr/lib/arch/pkgconfig pkg-config --static --cflags --libs bk)
	./a.out
	[ "$(bk-read greetings)" = hello ]
}

@test "each function has an installed manual page that shows its prototype" {
	local name page
	install_all
	for page in usr/share/man/man3/*; do
		[ -L "$page" ] || mandoc -T ascii -O width=300 "$page"
	done | sed 's/.\x08//g' >manual
	grep -E '^     bk_\w+\(.*\);$' -B 1 manual | grep -vx -- -- >prototypes.c
	cc -Werror -Wall -fsyntax-only -include usr/include/bk.h prototypes.c
	grep -o '\<bk_\w*' "$top/lib/api/bk.map" >names
	[ -s names ]
	while read -r name; do
		grep -q " $name(" prototypes.c || fail "no page shows $name"
		page=usr/share/man/man3/$name.3.gz
		zgrep -qE "^\.F[no] $name( |$)" "$page"
		! grep -q "^int $name(" usr/include/bk.h ||
		    zcat "$page" | sed '1,/^.Sh RETURN VALUES/d' | grep -w "Fn $name" ||
		    fail "no page lists the results of $name"
	done <names
	while read -r name; do
		grep -qw "$name" manual || fail "no page describes $name"
	done < <(grep -oP '^#define \KBK_\w+(?= +\S)' usr/include/bk.h)
}
