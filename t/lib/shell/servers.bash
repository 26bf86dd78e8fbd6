# Helpers for the machines one, two and three, which run bk-server under systemd. Load this
# file after examples.bash.
# shellcheck shell=bash disable=SC2016,SC2029,SC2154 # shells of the machines; variables of lib

servers=(one two three)

machines() {
	PACKAGES=zookeeper "$top/t/install/systemd/machines" "$dir/machines" "$@"
}

teardown() {
	local host
	if [ -z "${BATS_TEST_COMPLETED:-}" ]; then
		for host in "${servers[@]}"; do
			ssh "$host" 'journalctl -n 300 -u "bk-*" -u "hub-*" |
			    grep -vP ": \s+(at|\.\.\.) " | cut -c 1-200 | tail -n 25' || :
		done
	fi
	machines destroy
	leave_own_folder
}

ssh() {
	machines root "$1" "set -e -o pipefail; ${*:2}"
}

# set_up HOST: maps the machine's own name to 127.0.1.1, as Debian does. Few shards and
# Java's quick compiler save processor time.
set_up() {
	ssh "$1" "sed -i 's/^.* $1\$/127.0.1.1 $1/' /etc/hosts
	    echo shards 4 >>/etc/bk/config
	    echo JAVA_OPTIONS=-Xmx128m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 \
		>/etc/bk/zookeeper.env"
}

# boot HOST...
boot() {
	local host
	machines create "$@"
	for host; do
		set_up "$host"
	done
}

# create_zookeeper_keys MACHINE: for a lone ZooKeeper, which saves booting two more.
# "bk-server keys one" would set up a server without ZooKeeper.
create_zookeeper_keys() {
	local machine=$1
	ssh "$machine" 'for file in machines server-keys single-server grow; do
		. /usr/local/share/bk/bk-ledger/$file.sh
	    done
	    zookeeper_keys '"$machine"
}

# create_keys_without_gates HOST URI: creates the keys of a cluster that is not converted.
create_keys_without_gates() {
	ssh "$1" "bk-ledger cluster credentials /etc/bk --cluster $2"'
	    for file in machines server-keys; do . /usr/local/share/bk/bk-ledger/$file.sh; done
	    make_password $keys/quorum.auth ""; make_password $keys/super.auth super:'
}

# java_options HOST OPTIONS
java_options() {
	ssh "$1" "sed -i '/^JAVA_OPTIONS=/s|\$| $2|' /etc/bk/zookeeper.env"
}

# debian_jars NAME...: prints a class path.
debian_jars() {
	printf '/usr/share/java/%s.jar:' "$@"
}

# Downloads the newest ZooKeeper, and sets $new_zookeeper to its class path on the machines.
# shellcheck disable=SC2034 # for the tests
fetch_new_zookeeper() {
	local jars
	jars=$("$top/t/interop/run" --zookeeper) || fail "$jars"
	mkdir -p machines/shared/netty
	cp -r "$jars" machines/shared/zookeeper
	mv machines/shared/zookeeper/netty-* machines/shared/netty
	new_zookeeper='/mnt/zookeeper/*:/mnt/netty/*'
}

# Makes the machine one a secured cluster by itself.
create_single_server() {
	create_zookeeper_keys one
	ssh one 'echo ensemble 1 >>/etc/bk/config; bk-server create
	    systemctl enable --now bk-server; bk-server init'
}

# run_as_root: runs the commands on standard input as root on the machine $from, or on one.
run_as_root() {
	local line first
	while read -r -u 5 line; do
		first=${line%% | *}
		[[ $line = ssh* ]] || line="ssh ${from:-one} ${first@Q} ${line#"$first"}"
		echo "$SECONDS s: $line"
		eval "set -o pipefail; $line" </dev/null
	done 5<&0
}

procedure() {
	{ display bk-operate.7 "$1" && display bk-upgrade.7 "$1"; } | grep .
}

# follow TITLE [COMMANDS]: runs this procedure of bk-operate(7) or bk-upgrade(7), or only
# its first commands.
follow() {
	procedure "$1" >script
	run_as_root < <(head -n "${2:--0}" script)
}

# follow_with_interruptions TITLE: runs the procedure's first command, then its first two,
# and so on up to the whole procedure.
follow_with_interruptions() {
	local n
	for n in $(seq "$(procedure "$1" | wc -l)"); do
		follow "$1" "$n"
	done
}

# ask HOST WORD: prints the response of the machine's ZooKeeper to a four-letter command.
# A starting server may leave the connection open for ever.
ask() {
	ssh "$1" "exec 3<>/dev/tcp/127.0.0.1/2181; echo $2 >&3; timeout 10 cat <&3"
}

# has_mode HOST PATTERN
has_mode() {
	ask "$1" srvr 2>/dev/null | grep -E "^Mode: ($2)" >/dev/null
}

# serves HOST: the machine's ZooKeeper belongs to a quorum.
serves() {
	has_mode "$1" 'leader|follower'
}

# refuses STATUS TEXT HOST COMMAND
refuses() {
	run "-$1" ssh "${@:3}"
	[[ $output = *"$2"* ]] || fail "expected '$2' in: $output"
}

etc_files() {
	ssh "$1" 'find /etc/bk -type f ! -name started | sort | xargs sha256sum'
}

# has_logged HOST TEXT
has_logged() {
	ssh "$1" 'journalctl -u bk-zookeeper' | grep -F -- "$2" >/dev/null
}

# Without the keys, a program can neither read nor change the metadata.
excludes_strangers() {
	local command
	for command in 'bk-ledger list' 'bk-ledger cluster set lost-delay=1h' 'bk-add -m line log'; do
		run -77 ssh two "$command -C /dev/null --cluster zk://127.0.0.1/ledgers"
	done
	run -77 ssh two bk-ledger cluster init -C /dev/null --cluster zk://127.0.0.1/other
}

is_healthy() {
	ssh "${from:-one}" bk-ledger status >status.out 2>&1
}

await_health() {
	wait_until 300 is_healthy || fail "$(<status.out)"
}
