#!/usr/bin/env bats
# A command that the bookies' peers file does not permit, or that would be refused
# for another reason that is known in advance, changes nothing.
# stores: zk
# files: in memory

load ../../lib/shell/common
load ../../lib/shell/index

setup() {
	enter_own_folder
	new_cluster
	local name
	for name in server owner other reader admin service stranger; do
		key[$name]=$(bk-bookied --keygen "$name.key")
		printf '%s\n' "key-file $dir/$name.key" "peers-file $dir/client.peers" \
		    'ensemble 1' 'write-quorum 1' 'ack-quorum 1' >"$name.conf"
	done
	printf '%s\n' 'ensemble 1' 'write-quorum 1' 'ack-quorum 1' >plain.conf
	echo "127.0.0.1:* ${key[server]}" >client.peers
	cat >server.peers <<-EOF
		owner ${key[owner]} add=b.* read=b.*
		other ${key[other]} add=a.* read
		reader ${key[reader]} read
		admin ${key[admin]} admin
		service ${key[service]} add read
	EOF
}

declare -gA key
restricted=(--key-file server.key --peers-file server.peers)

as() {
	BK_CONFIG=$dir/$1.conf "${@:2}"
}

# start_writer PEER LOG [OPTION...]: starts a writer that reads descriptor 7, and
# waits until it has stored the line "one".
start_writer() {
	mkfifo pipe
	start writer env "BK_CONFIG=$1.conf" sh -c 'exec bk-add -T "$@" <pipe' sh "${@:2}"
	exec 7>pipe
	echo one >&7
	wait_until 60 test -s writer.out
}

# The writer must still be able to store a line and to close its log.
finish_writer() {
	echo two >&7
	exec 7>&-
	await writer
	[ "$status" -eq 0 ] || fail "the writer exited $status: $(cat writer.log)"
}

# Prints the metadata, and the states of the bookies and of the repair service.
snapshot() {
	as service bk-ledger dump 7>&-
	as service bk-ledger bookie "127.0.0.1:${port[b1]}" 2>&1 7>&- | grep -v '^free'
	as service bk-ledger replicate --status 7>&-
}

# refused STATUS PEER COMMAND...: the exit status must match the pattern STATUS.
refused() {
	local code=0
	as "${@:2}" >/dev/null 2>refusal 7>&- || code=$?
	# shellcheck disable=SC2053
	[[ $code = $1 ]] || fail "${*:2}: exited $code: $(cat refusal)"
}

# Like refused, but the snapshot must also still equal the file "before".
unchanged() {
	refused "$@"
	snapshot | diff before - || fail "${*:2}: changed the cluster"
}

# bats test_tags=slow
@test "no changing command of a denied or unlisted peer changes anything" {
	local bookie id closed command peer
	start_bookie b1 "${restricted[@]}"
	bookie=127.0.0.1:${port[b1]}
	for id in 1 2 3; do
		as owner bk-add -m "night $id" b.log
	done
	as owner bk-ledger set -y --keep-count 3 b.log
	as other bk-add -m mine a.log
	closed=$(as owner bk-ledger list -o '%l\n' b.log | head -1)
	id=$(as service bk-ledger create)
	start_writer owner b.live
	echo line >input
	as service bk-ledger dump >metadata
	snapshot >before
	(umask 077 && echo bk:secret >auth)
	while read -ra command; do
		for peer in reader stranger plain; do
			refused '7[78]' "$peer" "${command[@]}" <metadata
		done
		unchanged 77 other "${command[@]}" <metadata
	done <<-EOF
		bk-add -m x b.log
		bk-add -m x b.new
		bk-add -m x --fence b.live
		bk-add -m x --wait b.log
		bk-ship --plain b.log input
		bk-add -m x $id
		bk-read --recover b.live
		bk-read --recover $id
		bk-ledger create --keep-count 1 b.new
		bk-ledger set -y --keep-count 1 a.log b.log
		bk-ledger close b.log
		bk-ledger close --fence a.log b.live
		bk-ledger recover $id
		bk-ledger recover --lose-entries -y --fence b.live
		bk-ledger truncate -y --count 1 b.log
		bk-ledger delete -y a.log b.log
		bk-ledger delete -y --force $closed
		bk-ledger delete -y $id
		bk-ledger index b.log
		bk-ledger index --delete a.log b.log
		bk-ledger balance
		bk-ledger compact
		bk-ledger compact --pause 1h
		bk-ledger replicate
		bk-ledger replicate b.log
		bk-ledger replicate --follow
		bk-ledger replicate --off=1h
		bk-ledger check --now
		bk-ledger bookie --read-only $bookie
		bk-ledger bookie --retire --force $bookie
		bk-ledger bookie --scrub $bookie
		bk-ledger bookie --rename new lost:1
		bk-ledger bookie --cookie delete -y lost:1
		bk-ledger cluster set lost-delay=1s
		bk-ledger cluster restored
		bk-ledger cluster protect --auth-file auth --force
		bk-ledger load
		hub-relay --listen 127.0.0.1:0 --restored
	EOF
	unchanged 77 other bk-ledger create
	unchanged 77 other bk-ledger delete -y - <<<$'a.log\nb.log'
	grep -qx "bk-ledger: b.log: permission denied; .* the right add=b.log" refusal
	finish_writer
}

@test "the add right covers its own logs, and the admin right the bookies" {
	local n bookie
	start_bookie b1 "${restricted[@]}"
	bookie=127.0.0.1:${port[b1]}
	for n in b.1 b.1 b.2; do
		as owner bk-add -m x "$n"
	done
	as owner bk-ledger set --keep-time 1d b.1
	[ "$(as owner bk-ledger truncate -y --count 1 b.1 | wc -l)" -eq 1 ]
	[ "$(as reader bk-ledger delete -n b.1)" = b.1 ]
	as owner bk-ledger delete -y b.1
	as admin bk-ledger delete -y b.2
	as service bk-ledger compact
	as service bk-ledger replicate
	as service bk-ledger replicate --off=1h
	run -77 as service bk-ledger bookie --read-only "$bookie"
	as admin bk-ledger bookie --read-only "$bookie"
}

@test "while all bookies are down, only a cluster without rights allows deletion" {
	start_bookie b1 "${restricted[@]}"
	as owner bk-add -m x b.log
	stop b1
	run -69 as other bk-ledger delete -y b.log
	[[ $output = *"b.log: cannot check this program's rights"* ]]
	as admin bk-ledger cluster set lost-delay=1m
	start_bookie b1
	stop b1
	[ "$(as plain bk-ledger delete -y b.log)" = b.log ]
}

@test "a peers file that a reload adds also covers deletion" {
	is_denied() {
		! as reader bk-ledger set --roll-time 1h b.log
	}
	: >bookie.conf
	start_bookie b1 -C bookie.conf
	as plain bk-add -m x b.log
	printf '%s\n' "key-file $dir/server.key" "peers-file $dir/server.peers" >bookie.conf
	kill -HUP "${pid[b1]}"
	wait_until 30 is_denied
	refused 77 reader bk-ledger delete -y b.log
	as owner bk-ledger delete -y b.log
}

@test "hub-relay --unlink and --wipe need the add right on all logs" {
	start_bookie b1 "${restricted[@]}"
	start_hub h1 -C service.conf --peer "far=unix:$dir/none"
	stop h1
	snapshot >before
	unchanged 77 owner hub-relay --wipe -y
	unchanged 77 owner hub-relay --unlink far -y
	as service hub-relay --unlink far -y
	as service hub-relay --wipe -y
}

@test "hub-sub changes no subscription if the right for one topic is missing" {
	start_bookie b1
	echo "other ${key[other]} publish subscribe=a.*" >hub.peers
	echo '127.0.0.1:* plain' >>hub.peers
	start_hub h1 -C plain.conf --key-file server.key --peers-file hub.peers
	as other hub-sub -s x -c 0 a.old
	as other hub-pub -m kept a.old
	run -77 as other hub-sub -s x -c 0 --seek end a.old a.new b.new
	run -77 as other hub-sub -s x -c 0 a.new b.new
	run -77 as other hub-sub -s x --unsubscribe -y a.old b.new
	run -66 as other hub-sub -s x --lag a.new
	[ "$(as other hub-sub -s x --lag a.old)" = 1 ]
}

@test "a wrong password, key or TLS setting does not stop a log's writer" {
	local right=(--password-file right) wrong=(--password-file wrong)
	start_bookie b1
	cp plain.conf service.conf
	(umask 077 && echo right >right && echo wrong >wrong)
	bk-ledger keygen seal.key
	bk-ledger keygen wrong.key
	start_writer plain b.live "${right[@]}" --seal seal.key
	snapshot >before
	unchanged 77 plain bk-add -m x --fence "${wrong[@]}" --seal seal.key b.live
	unchanged 77 plain bk-add -m x --fence "${right[@]}" b.live
	unchanged 77 plain bk-ledger close --fence "${wrong[@]}" b.live
	unchanged 77 plain bk-read --recover "${right[@]}" b.live
	unchanged 77 plain bk-read --recover "${right[@]}" --seal wrong.key b.live
	unchanged 66 plain bk-read --recover "${right[@]}" --seal seal.key b.live typo
	echo '* tls' >tls.peers
	unchanged 77 plain bk-add -m x --peers-file tls.peers b.new
	unchanged 77 plain bk-ledger recover --fence --peers-file tls.peers b.live
	finish_writer
}

# bats test_tags=slow
@test "with too few responding bookies, a log is neither trimmed nor recovered" {
	local quorum=(-E 3 -W 3 -A 2) name
	start_bookies 3
	cp plain.conf service.conf
	bk-add "${quorum[@]}" -m old b.log
	bk-ledger set -y --keep-count 1 b.log
	start_writer plain b.live "${quorum[@]}"
	bk-ledger dump >before
	suspend_process b2 b3
	start add bk-add "${quorum[@]}" -m new b.log 7>&-
	start close bk-ledger close --fence b.live 7>&-
	for name in add=69 close=75; do
		await "${name%=*}"
		[ "$status" -eq "${name#*=}" ]
	done
	kill -CONT "${pid[b2]}" "${pid[b3]}"
	bk-ledger dump | diff before -
	finish_writer
}

@test "an index needs the rights of its log" {
	start_bookie b1 "${restricted[@]}"
	padded_lines 1 1100 >lines
	as owner bk-add b.log lines
	as other bk-add a.log lines
	as owner bk-ledger index b.log
	as other bk-ledger index a.log
	mapfile -t ids < <(index_ledgers)
	[ "$(as owner bk-read --raw -c 1 "${ids[0]}" | head -c 4)" = bkix ]
	refused 77 owner bk-read --raw "${ids[1]}"
	refused 77 owner bk-ledger delete -y --force "${ids[1]}"
}

@test "a peer that may not read parks no ledger, which it could never close" {
	echo "stranger ${key[stranger]} add" >>server.peers
	start_bookie b1 "${restricted[@]}"
	as stranger bk-add --reuse-ledger b.log </dev/null
	for peer in stranger stranger owner owner; do
		as $peer bk-add --reuse-ledger -m text b.log
	done
	[ "$(as reader bk-read -o '%e ' b.log)" = '0 0 0 1 ' ]
}
