#!/usr/bin/env bats
# libbk works beside other libraries that define the names of its dependencies, and under
# valgrind.
# stores: local zk
# limit: 240 s
# suite: ops

load ../../lib/shell/common
load ../../lib/shell/library

setup_file() {
	start_store
	install_library "$BATS_FILE_TMPDIR/prefix"
}

# with_libev: prints the manual's program, which also runs the event loop of libev.
with_libev() {
	hello_program | sed '1i #include <ev.h>
	    /^int main/a ev_run(ev_default_loop(0), EVRUN_NOWAIT);'
}

# functions_of FILE: prints the functions that a shared library of the system exports.
functions_of() {
	nm -DP --defined-only "$(cc -print-file-name="$1")" |
	    awk '$2 ~ /^[TWi]$/ && !/^_/ { sub(/@.*/, "", $1); print $1 }'
}

# Builds impostor.so, in which each function of libbk's dependencies is data, so that
# a call crashes.
build_impostor() {
	local name
	functions_of libc.so.6 >standard
	for name in {event_core,protobuf-c,sodium,md,isal,zstd,jansson,lmdb}.so \
	    {zookeeper_st,ssl,crypto}.so bsd.so.0; do
		functions_of "lib$name"
	done | sort -u | grep -vxFf standard | sed 's/.*/char & = 1;/' >impostor.c
	grep -w event_add impostor.c
	cc -w -fno-builtin -shared -fPIC -o impostor.so impostor.c
}

# bats test_tags=store:local
@test "a program links libev before or after either form of libbk" {
	local shared static libraries
	shared=$(pkg-config --libs bk) static=$(pkg-config --static --libs bk)
	static=${static/-lbk/-l:libbk.a}
	with_libev >hello.c
	for libraries in "-lev $shared" "$shared -lev" "-lev $static" "$static -lev"; do
		# shellcheck disable=SC2046,SC2086 # lists of options
		cc hello.c $(pkg-config --cflags bk) $libraries
		./a.out
	done
	[ "$(bk-read greetings | xargs)" = 'hello hello hello hello' ]
}

# bats test_tags=store:local
@test "a program with libev loads libbk with dlopen" {
	# shellcheck disable=SC2046 # a list of options
	hello_program | cc -shared -fPIC -Dmain=hello -o plugin.so -x c - \
	    $(pkg-config --cflags --libs bk)
	cc -x c - -lev <<-'END'
		#include <dlfcn.h>
		#include <ev.h>

		int main(void)
		{
			void *plugin = dlopen("./plugin.so", RTLD_NOW | RTLD_GLOBAL);

			ev_run(ev_default_loop(0), EVRUN_NOWAIT);
			((int (*)(void))dlsym(plugin, "hello"))();
		}
	END
	./a.out
	[ "$(bk-read greetings)" = hello ]
}

@test "libbk calls no foreign function that has the name of one in a dependency" {
	new_cluster
	"$top/t/lib/shell/make-cert" ca bookie
	start_bookies 3 --tls-cert bookie.pem --tls-key bookie.key --tls-only
	echo 'tls-ca ca.pem' >config
	export BK_CONFIG=$dir/config
	echo "bk-seal-1 $(printf '%064d' 1)" | install -m 600 /dev/stdin key
	bk-add --seal key -m tool secret
	build_impostor
	# shellcheck disable=SC2046 # a list of options
	cc -D_GNU_SOURCE -I"$top" -I"$top/lib" "$top/t/lib/helper/libbk_log.c" \
	    $(pkg-config --libs bk)
	LD_PRELOAD=./impostor.so ./a.out ledger
	LD_PRELOAD=./impostor.so ./a.out keys
}

@test "libbk leaves the program's random numbers alone" {
	new_cluster
	start_bookies 3
	# shellcheck disable=SC2046 # a list of options
	cc -x c - $(pkg-config --cflags --libs bk) <<-'END'
		#include <bk.h>
		#include <stdlib.h>

		int main(void)
		{
			struct bk_connection *c;
			long first = (srandom(1), srand48(1), random() ^ lrand48());

			srandom(1);
			srand48(1);
			return bk_connect(NULL, &c) || first != (random() ^ lrand48());
		}
	END
	./a.out
}

# bats test_tags=store:local
@test "valgrind finds no error or leak in the manual's program on the local cluster" {
	# shellcheck disable=SC2046 # a list of options
	hello_program | cc -x c - $(pkg-config --cflags --libs bk)
	run -0 valgrind -q --error-exitcode=1 --leak-check=full ./a.out
	[ -z "$output" ]
	[ "$(bk-read greetings)" = hello ]
}
