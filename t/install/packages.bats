#!/usr/bin/env bats
# Builds the Debian packages from the committed tree, checks them with lintian,
# and installs, upgrades and purges them on a new system. Each case depends on
# the one before it.
# limit: 600 s
# bats file_tags=root,release
# suite: ops

load ../lib/shell/common
load ../lib/shell/examples
load ../lib/shell/debian
load ../lib/shell/library

setup_file() {
	export fresh=$BATS_FILE_TMPDIR/fresh
	new_debian bookworm &
	# Optimization changes nothing in the packaging, and triples the compile time. The
	# flags for link-time optimization are those that Ubuntu sets.
	DEB_BUILD_OPTIONS='noopt optimize=+lto' env -u MAKEFLAGS -u GLIBC_TUNABLES \
	    make -s -C "$top" deb >"$BATS_FILE_TMPDIR/log" 2>&1 || {
		tail -n 40 "$BATS_FILE_TMPDIR/log"
		return 1
	}
	wait $!
	mkdir "$fresh/debs"
	cp "$top"/build/deb/{bk-{tools,bookie,hub},libbk1,libbk-dev}_*.deb "$fresh/debs"
}

teardown_file() {
	rm -rf "$fresh"
}

# inside COMMAND...: runs the command as root in the new system. All processes
# that it starts end with it.
inside() {
	unshare --mount --pid --fork --kill-child --mount-proc="$fresh/proc" \
	    env -i HOME=/root PATH=/usr/sbin:/usr/bin:/sbin:/bin LC_ALL=C.UTF-8 \
	    DEBIAN_FRONTEND=noninteractive GLIBC_TUNABLES="$GLIBC_TUNABLES" \
	    chroot "$fresh" "$@"
}

# as USER SCRIPT: runs the shell script as that user of the new system.
as() {
	inside setpriv --reuid="$1" --regid="$1" --clear-groups \
	    env HOME="/home/$1" sh -ec "$2"
}

@test "lintian reports no error or warning" {
	run --separate-stderr -0 env -u GLIBC_TUNABLES \
	    lintian --allow-root --fail-on error,warning "$top"/build/deb/*.changes
	[ -z "$output" ]
}

@test "after installation, any user can store data, and the services are valid but disabled" {
	inside sh -c 'apt-get -q update && apt-get -qy --no-install-recommends \
	    install /debs/*.deb'
	inside useradd --create-home joe
	as joe 'seq 1 1000 | bk-add -q numbers; [ "$(bk-read numbers | wc -l)" = 1000 ]
	    hub-sub -s me -c 0 news; hub-pub -m hi news; [ "$(hub-sub -s me -c 1 news)" = hi ]'
	[ "$(inside stat -c '%U %a' /var/lib/bk-bookied)" = 'bk 700' ]
	inside getent group bk-users bk-writers
	run inside systemctl is-enabled bk-bookied.socket hub-relay.service
	[ "$output" = $'disabled\ndisabled' ]
	printf '[Service]\nExecStart=/nowhere\n' >"$fresh/tmp/wrong.service"
	run inside systemd-analyze verify --man=no bk-bookied.service \
	    bk-journal.service bk-ship@app.service bk-bookied@b2.service \
	    bk-cluster.service bk-compact.timer bk-backup.timer bk-index.timer hub-sub@jobs.service \
	    bk-bookied.socket bk-replicate.service hub-relay.service \
	    bk-listen.socket bk-listen.service bk-ship-dir@app.service \
	    bk-web.socket bk-web.service hub-relay.socket /tmp/wrong.service
	[[ $output = *wrong.service:* ]]
	run grep -e bk- -e hub- <<<"$output"
	[ "$status" -eq 1 ] || fail "$output"
}

@test "a program built with libbk-dev runs with libbk1, and starts a local cluster" {
	hello_program >hello.c
	cp "$fresh/usr/include/bk.h" "$fresh/usr/lib/$(cc -print-multiarch)/libbk.so" .
	cc -I. -o "$fresh/tmp/hello" hello.c -L. -lbk
	inside useradd --create-home ann
	as ann '/tmp/hello; [ "$(bk-read greetings)" = hello ]'
}

@test "both packages of libbk have the notice of each package that they were built with" {
	local package source
	for package in libbk1 libbk-dev; do
		inside dpkg-query -W -f '${Built-Using}' $package | tr , '\n' >sources
		grep zookeeper sources
		while read -r source _ || [ -n "$source" ]; do
			zgrep -xE "==== (lib)?${source#lib} ====" \
			    "$fresh/usr/share/doc/$package/NOTICES.gz"
		done <sources
	done
}

# with_bookie SCRIPT: runs the script as the user bk while a bookie of the
# configured cluster is running.
with_bookie() {
	as bk "cd /tmp; mkfifo ready; bk-bookied -C /etc/bk/config --ready-fd 3 3>ready &
	    read -r _ <ready; rm ready; $1; kill \$!; wait \$!"
}

@test "an upgrade keeps the configuration and the entries" {
	local deb
	inside sed -i 's|^#cluster .*|cluster local:/var/lib/bk-bookied/store|' \
	    /etc/bk/config
	printf 'id one\nlisten 127.0.0.1:0\n' >>"$fresh/etc/bk/config"
	with_bookie 'echo kept | bk-add -E 1 -W 1 -A 1 log'
	for deb in "$fresh"/debs/*.deb; do
		dpkg-deb -R "$deb" next
		sed -i -e 's/^Version: .*/Version: 99/' -e 's/(= [^)]*)/(= 99)/' \
		    next/DEBIAN/control
		dpkg-deb --root-owner-group -b next "$deb" >/dev/null
		rm -r next
	done
	inside sh -c 'apt-get -qy install /debs/*.deb'
	[ "$(inside dpkg-query -W -f '${Version} ' bk-tools bk-bookie bk-hub)" = \
	    '99 99 99 ' ]
	run --separate-stderr -0 with_bookie 'bk-read log'
	[ "$output" = kept ]
	# Restarting the job of a timer would make the upgrade wait for its end.
	run -0 grep try-restart "$fresh/var/lib/dpkg/info/bk-bookie.postinst"
	[[ $output = *bk-bookied.service* && ! $output =~ backup|compact|index ]]
}

@test "a purge removes everything except the bookie's data, which the recipe then deletes" {
	inside systemctl enable bk-cluster bk-ship@app bk-bookied@b2 hub-relay.socket
	inside sh -c "$(display bk-recipes.7 'Uninstall and delete all data' 2)"
	run find "$fresh"/{etc,usr,lib,var} -name 'bk-*' -o -name 'hub-*' -o -name bk \
	    -o -name 'libbk*' -o -name 'bk_*'
	[ "$output" = "$fresh/var/lib/bk-bookied" ]
	[ -d "$fresh/var/lib/bk-bookied/current" ]
	inside bash -c "$(display bk-recipes.7 'Uninstall and delete all data' 3)"
	[ ! -e "$fresh/var/lib/bk-bookied" ]
	run -2 inside getent group bk bk-users bk-writers
	[ -z "$output" ]
}
