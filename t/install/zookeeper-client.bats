#!/usr/bin/env bats
# Builds without ZooKeeper's C client, with unusable ones, and with Apache's source.
# limit: 300 s
# suite: ops

load ../lib/shell/common

# Creates the folder "tree", a copy of the sources with the product's objects.
copy_tree() {
	mkdir -p tree/build/obj
	cp -a "$top"/{Makefile,README,LICENSE,.ci,.debian,lib,man,bk-*,hub-*} tree
	cp -a "$build"/{command,gen,zookeeper-client} tree/build
	cp -a "$build"/obj/{lib,bk-*,hub-*} tree/build/obj
	# The objects are kept, even if they were compiled with other options.
	sed -i 's,/command: FORCE$,/command:,' tree/Makefile
	PATH=$dir/tree/build/bin:$PATH
}

make_tree() {
	env -u MAKEFLAGS -u ZOOKEEPER -u DEV make --no-print-directory -C tree CFLAGS=-O0 "$@"
}

hide_header() {
	mkdir -p include/zookeeper
	echo '#error absent' >include/zookeeper/zookeeper.h
	export CPPFLAGS=-I$dir/include
}

# Links a program with each form of libbk, as "shared" and "static".
# shellcheck disable=SC2046 # lists of options
link_with_libbk() {
	local -x PKG_CONFIG_PATH=$dir/tree/build/lib/pkgconfig
	cat >main.c <<-'END'
		#include <bk.h>
		#include <err.h>
		int main(void)
		{
			struct bk_connection *c;
			struct bk_appender *log;

			if (bk_connect(NULL, &c) || bk_write_log(c, "greetings", 0, NULL, &log) ||
			    bk_append(log, "hello", 5, NULL) || bk_appender_close(log))
				errx(1, "%s", bk_error());
			bk_disconnect(c);
		}
	END
	cc -o shared main.c $(pkg-config --cflags --libs bk) -Wl,-rpath,"$dir/tree/build/lib"
	cc -o static main.c $(pkg-config --static --cflags --libs bk | sed 's/-lbk\>/-l:libbk.a/')
}

stores_entries() {
	echo first | bk-add greetings
	./shared
	./static
	[ "$(bk-read greetings | xargs)" = 'first hello hello' ]
}

# refuses STATUS COMMAND...: the command ends with one message about ZooKeeper.
refuses() {
	run timeout 120 "${@:2}" <<<line
	[[ $status -eq $1 && $(grep -c 'built without ZooKeeper; use local:' <<<"$output") = 1 &&
	    $(grep -cv -e --help <<<"$output") = 1 ]] || fail "${*:2}: $status: $output"
}

refuses_everywhere() {
	local -x BK_CLUSTER=$1
	refuses 78 bk-add log
	refuses 78 bk-read -f log
	refuses 78 bk-ledger list
	refuses 64 bk-bookied --data data --listen 127.0.0.1:0
	refuses 78 hub-pub topic
	refuses 78 hub-sub topic
	refuses 78 hub-relay --listen 127.0.0.1:0
	refuses 1 ./shared
	refuses 1 ./static
}

@test "a build without the client says so, refuses its URIs, and uses it once installed" {
	local server uri program
	copy_tree
	hide_header
	run -0 make_tree
	[[ ${lines[-2]} = 'Built without ZooKeeper: zookeeper.h was not found'* ]]
	[[ ${lines[-1]} = *' 3.7 or later.' ]]
	grep -F "ZooKeeper's C client Ta 3.7 " "$top/man/bk-operate.7"
	[ "$(grep -c '^CC ' <<<"$output")" -le 5 ]
	for program in "$build"/bin/*; do
		[ "$("${program##*/}" --version)" = "$("$program" --version); built without ZooKeeper" ]
	done
	readelf -d tree/build/{bin/*,lib/libbk.so,lib/bk/*} >needed
	run -1 grep -e libzookeeper -e -lzookeeper needed tree/build/lib/pkgconfig/bk.pc
	link_with_libbk
	server=127.0.0.1:$(free_port)
	for uri in {zk,ZK,zk+hierarchical}"://$server/l" {metadata-store:,}"zk:$server"; do
		refuses_everywhere "$uri"
	done
	refuses 78 bk-add --cluster "zk://$server/l" --wait log
	stores_entries

	rm -r include
	run -0 make_tree build/bin/bk-add
	[ "$(bk-add --version)" = "$("$build/bin/bk-add" --version)" ]
	run -78 bk-add --cluster "zk://$server" log </dev/null
	[[ $output = *'missing ledgers root path'* ]]
}

# configure VARIABLE=VALUE...: prints the Makefile's choice, 0 or 1.
configure() {
	env -u MAKEFLAGS make -s -C "$top" BUILD="$dir/build" "$@" \
	    "$dir/build/gen/with_zookeeper.h" && cut -d ' ' -f 3 build/gen/with_zookeeper.h
}

@test "ZOOKEEPER=no omits the client, and ZOOKEEPER=yes requires it" {
	[ "$(configure ZOOKEEPER=yes)" = 1 ]
	[ "$(configure ZOOKEEPER=no)" = 0 ]
	[ "$(ZOOKEEPER=host:2181 configure)" = 1 ]
	run -2 configure ZOOKEEPER=1
	[[ $output = *'ZOOKEEPER must be yes or no'* ]]
	hide_header
	run -2 configure ZOOKEEPER=yes
	[[ ${lines[0]} = 'Cannot build with ZOOKEEPER=yes: zookeeper.h was not found'* ]]
}

@test "make install refuses to drop the client that the build has used" {
	local install=(-o install install)
	unset ZOOKEEPER
	[ "$(configure)" = 1 ]
	hide_header
	run -2 configure "${install[@]}"
	[[ ${lines[0]} = *'install with the same variables'* ]]
	[ "$(configure "${install[@]}" ZOOKEEPER=no)" = 0 ]
	[ "$(configure "${install[@]}")" = 0 ]
}

# archive NAME CODE: creates libNAME.a.
archive() {
	cc -fPIC -c -o "$1.o" -x c - <<<"$2"
	ar rcs "lib$1.a" "$1.o"
}

find_client() {
	"$top/lib/meta/zk/find-client" cc -I"$dir" -L"$dir" 2>/dev/null
}

@test "the probe explains why a client is unusable, and finds what a usable one needs" {
	local recent='void zoo_set_servers_resolution_delay(void)'
	# This linker script hides the system's library.
	echo 'INPUT(-labsent)' >libzookeeper_st.a
	archive zookeeper_mt "$recent {}"
	[[ $(find_client) = 'no libzookeeper_st was not found'* ]]
	archive hashtable ''
	archive zookeeper "$recent {} void zoo_create(void) {}"
	[[ $(find_client) = "no $dir/libzookeeper.a is multi-threaded"* ]]
	archive zookeeper 'void zookeeper_init(void) {}'
	[[ $(find_client) = "no $dir/libzookeeper.a is older than 3.7"* ]]
	archive zookeeper "void SSL_new(void); $recent { SSL_new(); }"
	[ "$(find_client)" = "yes -L$dir -lzookeeper -lhashtable -lm -lssl -lcrypto \
$dir/libzookeeper.a $dir/libhashtable.a" ]
	printf '#define ZOOKEEPER_H_\nvoid zookeeper_init(void);\n' >zookeeper.h
	[ "$(find_client)" = 'no zookeeper.h is older than 3.7' ]
}

# commands_without PATTERN...: fills the folder bin with the other commands of the system.
commands_without() {
	local pattern
	mkdir bin
	ln -s -t bin /usr/bin/*
	# Debian's compiler and Python are older than those in PATH.
	ln -sf -t bin "$(command -v cc)" "$(command -v gcc)"
	ln -sf "$(python3 -c 'import sys; print(sys.executable)')" bin/python3
	for pattern; do
		find bin -name "$pattern" -delete
	done
}

@test "t/run omits the tests that need a missing client or server, unless ZOOKEEPER=yes" {
	local needs_server='^zk |/(gate_link|meta_zk|zk_dial)\.c'
	local list=("$top/t/run" -l t/unit/meta t/system/hub-pub/pub.bats)
	unset ZOOKEEPER
	"${list[@]}" >all 2>&1
	[ "$(grep -cE "$needs_server|zk_log|zk_verify" all)" -eq 6 ]
	commands_without java
	run --separate-stderr -0 env PATH="$dir/bin" "${list[@]}"
	[[ $stderr = 'omitting the tests that need ZooKeeper: its server needs java '* ]]
	[ "$output" = "$(grep -vE "$needs_server" all)" ]
	run -69 env PATH="$dir/bin" ZOOKEEPER=yes "${list[@]}"

	configure ZOOKEEPER=no
	run --separate-stderr -0 env BUILD="$dir/build" "${list[@]}"
	[[ $stderr = 'omitting '*'built without its client' ]]
	[ "$output" = "$(grep -vE "$needs_server|zk_log|zk_verify" all)" ]
	run -69 env BUILD="$dir/build" ZOOKEEPER=yes "${list[@]}"
	run -69 env BUILD="$dir/build" "$top/t/run" meta_zk
	"$top/t/run" -L t/system/libbk | grep "a signal handler interrupts each"
	run -0 env BUILD="$dir/build" "$top/t/run" -L t/system/libbk
	[[ $output != *"a signal handler interrupts each"* ]]
}

# script FILE LINE...
script() {
	rm -f "$1"
	printf '%s\n' '#!/bin/sh' "${@:2}" >"$1"
	chmod +x "$1"
}

@test "without dpkg or root, .ci/install accepts the absence of ZooKeeper and Java" {
	unset ZOOKEEPER
	commands_without java 'dpkg*' 'apt*'
	hide_header
	prints_nothing env PATH="$dir/bin" "$top/.ci/install" build test
	script bin/dpkg-query 'case $4 in *zookeeper* | *jre*) ;; *) echo installed ;; esac'
	script bin/id 'echo 1000'
	prints_nothing env PATH="$dir/bin" "$top/.ci/install" build test
	run -69 env PATH="$dir/bin" ZOOKEEPER=yes "$top/.ci/install" build
	[[ $output = 'missing packages: libzookeeper-st-dev '* ]]
}

# Creates a tree without sources, on a system without a compiler.
bare_tree() {
	mkdir -p tree/{.ci,lib/meta/zk,t/sim/cluster}
	(cd "$top" && cp --parents Makefile {lib,lib/api,t}/*.mk "$dir/tree")
	cp "$top"/lib/meta/zk/{find-client,zk_client.h} tree/lib/meta/zk
	: >tree/t/sim/cluster/wrap
	commands_without cc '*gcc*' 'pkg*conf*' 'ld*' as ar nm objcopy git
}

bare_make() {
	env -i PATH="$dir/bin" make -s -C tree "$@"
}

@test "make prints nothing before .ci/install, and most targets require ZooKeeper" {
	local target
	bare_tree
	script tree/.ci/install 'echo "install $ZOOKEEPER"' 'exit 69'
	prints_nothing bare_make clean
	prints_nothing bare_make clean SAN=1
	for target in demo: check: deb:yes $(grep -oP '^check-\w+(?=:)' tree/t/checks.mk |
	    sed 's/$/:yes/'); do
		run -2 bare_make "${target%:*}"
		[[ ${lines[0]} = "install ${target#*:}" && ${#lines[@]} -eq 2 ]] ||
		    fail "$target: $output"
	done
	grep -x 'export ZOOKEEPER=yes' "$top/.ci/run"
}

@test "make probes the system again after .ci/install" {
	bare_tree
	script tree/.ci/install "cp -sn /usr/bin/* '$dir/bin' 2>/dev/null" true
	script tree/.ci/demo
	printf '%s\n\t%s\n' probes: \
	    'echo $(LDFLAGS) $(LIBS) $(long_size) $(gold) $(embedded_archives)' >>tree/Makefile
	run -0 bare_make demo parallel='$(MAKE) -o demo-programs probes'
	[[ $output = *-lzookeeper_st* ]]
	[ "$output" = "$(bare_make probes)" ]
}

# bats test_tags=release,slow
@test "make check passes without the client and Java" {
	copy_tree
	cp -a "$top/t" tree
	cp -a "$build/obj/t" tree/build/obj
	hide_header
	commands_without java 'dpkg*' 'apt*'
	env -i PATH="$dir/bin:/usr/sbin" HOME="$HOME" TMPDIR="${TMPDIR:-/tmp}" \
	    CPPFLAGS="$CPPFLAGS" JOBS=2 make --no-print-directory -C tree check \
	    >log 2>&1 3>&- || fail "$(grep -vE '^(ok|CC|LINK) ' log)"
	run -0 cat log
	[[ $output = *'Built without ZooKeeper: '*'omitting the tests that need ZooKeeper: '* ]]
	[[ ${lines[-1]} =~ ^[0-9]{3,}' passed, 0 failed'$ ]]
}

# Unpacks Apache's source, without Debian's patches, and sets $client to the client's folder.
download_client() {
	local apt=(apt-get -qq -o Dir::Etc::sourcelist="$dir/source.list" -o Dir::Etc::sourceparts=-
	    -o Dir::State::lists="$dir/lists" -o Dir::Cache="$dir")
	mkdir -p lists/partial apache
	echo 'deb-src [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg]' \
	    'http://deb.debian.org/debian trixie main' >source.list
	"${apt[@]}" update
	"${apt[@]}" source --download-only zookeeper
	tar xf zookeeper_*.orig.tar.?z -C apache --strip-components=1
	client=$dir/apache/zookeeper-client/zookeeper-client-c
	mkdir "$client/generated"
	env -C "$client/generated" java -cp /usr/share/java/zookeeper-jute.jar \
	    org.apache.jute.compiler.generated.Rcc -l c \
	    "$dir/apache/zookeeper-jute/src/main/resources/zookeeper.jute"
}

# works_with NAME LIBRARY_FOLDER CPPFLAGS
works_with() {
	local number
	make_tree ZOOKEEPER=yes LDFLAGS="-L$2" CPPFLAGS="$3"
	grep -F "$2" tree/build/zookeeper-client
	link_with_libbk
	ldd shared static tree/build/bin/bk-add >loaded
	run -1 grep -E '=> (/usr)?/lib.*libzookeeper' loaded
	store=zk new_cluster
	for number in 1 2 3; do
		start_bookie "$1$number"
	done
	stores_entries
}

# bats test_tags=release,slow
@test "the programs and libbk work with both builds of Apache's source" {
	copy_tree
	download_client
	start_zookeeper
	cmake -S "$client" -B cmake -DWANT_SYNCAPI=OFF -DWANT_CPPUNIT=OFF >cmake.log
	env -u MAKEFLAGS make -s -C cmake zookeeper
	works_with cmake "$dir/cmake" "-I$client/include -I$client/generated"

	autoreconf -if "$client"
	env -C "$client" ./configure -q --without-cppunit --without-syncapi \
	    --prefix="$dir/usr" CFLAGS=-w
	env -u MAKEFLAGS make -s -C "$client" install
	works_with configure "$dir/usr/lib" "-I$dir/usr/include"
}
