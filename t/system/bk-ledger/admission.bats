#!/usr/bin/env bats
# Bookies and hubs follow the list of admitted keys, and no revocation is ever undone.

load ../../lib/shell/common

setup() {
	enter_own_folder
	export BK_CLUSTER=local:$dir/cluster
	mkdir etc keys
	echo "127.0.0.1:* $(bk-bookied --keygen etc/server.key)" >etc/peers
	cp etc/peers keys/peers
	printf '%s\n' 'ensemble 1' 'write-quorum 1' 'ack-quorum 1' "key-file $dir/etc/server.key" \
	    "peers-file $dir/etc/peers" >etc/config
	export BK_CONFIG=$dir/etc/config
	start_bookie b1
}

# admit KEY NAME [RIGHT...]: makes the key file keys/KEY, and admits it.
admit() {
	bk-bookied --keygen "keys/$1" >"keys/$1.public"
	bk-ledger admit "$2" "$(<"keys/$1.public")" "${@:3}"
}

# as KEY PROGRAM ARGUMENT...: runs the program with that key.
as() {
	"$2" --key-file "keys/$1" --peers-file keys/peers "${@:3}"
}

# start_as NAME KEY PROGRAM ARGUMENT...: does so in the background.
start_as() {
	start "$1" "$3" --key-file "keys/$2" --peers-file keys/peers "${@:4}"
}

with_hub() {
	start_hub h1 --shards 1
	export HUB=tcp://127.0.0.1:${port[h1]}
}

is_refused() {
	run as "$1" bk-add -m line "$2"
	[ "$status" = 77 ]
}

@test "an admitted machine may use only its own logs, without a restart" {
	run -0 admit a web7.example
	[ "$output" = $'web7.example\town' ]
	bk-add -m secret app.db1
	as a bk-add -m one app.web7.example
	as a bk-add -m two app.web7_example.access.log
	[ "$(as a bk-read app.web7.example)" = one ]
	is_refused a app.db1
	run -77 as a bk-read app.db1
}

@test "a cluster that admits nobody has no list, and refuses an unknown key" {
	with_hub
	bk-bookied --keygen keys/stranger
	is_refused stranger app.web7
	prints_nothing bk-ledger admit
	run -66 bk-ledger revoke web7
	run -1 grep ^admitted <(bk-ledger dump)
	prints_nothing find . -name admitted -o -name revoked
}

@test "bad names, keys and rights change nothing" {
	local key
	admit a a.b
	key=$(bk-bookied --keygen keys/b)
	run -64 bk-ledger admit 'web*' "$key"
	run -64 bk-ledger admit web7 read
	run -64 bk-ledger admit web7 "$key" write
	run -64 bk-ledger admit web7 "$key" $'read\nkey x'
	run -64 bk-ledger admit web7 "$key" read=a,b
	run -64 bk-ledger admit web7 "$key" max-logs=0
	run -66 bk-ledger admit --rights web7 read
	run -73 bk-ledger admit web7 "$(<keys/a.public)"
	[ "$(bk-ledger admit)" = $'a.b\town' ]
}

# bats test_tags=quick
@test "a name whose logs overlap those of an admitted one is refused" {
	admit a a.b
	run -73 admit b a
	[[ $output = *'overlap those of the admitted machine a.b'* ]]
	run -73 admit c a_b
	admit d a.c
	bk-ledger revoke a.b
	admit e a_b
	[ "$(bk-ledger admit)" = $'a.c\town\na_b\town' ]
}

# bats test_tags=quick
@test "a name that overlaps a revoked one is refused while that one has logs" {
	admit a db1.example.com
	as a bk-add -m secret secret.db1.example.com
	bk-ledger revoke db1.example.com
	run -73 admit b db1
	[[ $output = *'revoked machine db1.example.com'*secret.db1.example.com* ]]
	admit c db2
	admit d db1.example.com
	[ "$(as d bk-read secret.db1.example.com)" = secret ]
	bk-ledger revoke db1.example.com
	bk-ledger delete -y secret.db1.example.com
	admit e db1
	# The machine's own logs do not keep it from getting a new key.
	as e bk-add -m line app.db1.example.com
	admit f db1
}

# bats test_tags=quick
@test "a first admission lists the existing logs of the name" {
	bk-add -m 1 app.web7
	bk-add -m 1 app.web7.access
	bk-add -m 1 app.web8
	run -0 --separate-stderr admit a web7
	[ "$output" = $'web7\town' ]
	[[ $stderr = *'log app.web7'$'\n'*'log app.web7.access' && $stderr != *web8* ]]
	[ "$(admit b web7 2>&1)" = $'web7\town' ]
}

# bats test_tags=quick
@test "a name that would own another machine's log needs --force" {
	admit a web7 {add,read}=php.app.web7
	as a bk-add -m secret php.app.web7
	bk-add -m 1 php.db.xweb7
	run -73 admit b app
	[[ $output = *'php.app.web7, which may belong to the admitted machine web7'*--force* ]]
	[ "$(bk-ledger admit | cut -f 1)" = web7 ]
	admit c db
	admit d app --force
	[ "$(as d bk-read php.app.web7)" = secret ]
	admit e app
}

# bats test_tags=quick
@test "a name that would own a server's log needs --force" {
	bk-add -m 1 "journal.db.$HOSTNAME"
	bk-add -m 1 journal.web.127.0.0.1
	run -73 admit a db
	[[ $output = *"may belong to the server $HOSTNAME"* ]]
	run -73 admit b web
	[[ $output = *'may belong to the server 127.0.0.1'* ]]
}

@test "--test tells which rights a log needs" {
	prints_nothing bk-ledger admit --test app.web7 web7
	prints_nothing bk-ledger admit --test orders web7 'add=o*' read
	run -77 bk-ledger admit --test orders web7
	[ "$output" = 'add=orders read=orders' ]
}

# bats test_tags=quick
@test "the old key works until the new one first connects, and the rights stay" {
	admit old web7 read
	[ "$(admit new web7)" = $'web7\town read' ]
	as old bk-add -m 1 app.web7
	as new bk-add -m 2 app.web7
	wait_until 30 is_refused old other.web7
	run -73 bk-ledger admit web7 "$(<keys/old.public)"
	[ "$(as new bk-read app.web7)" = $'1\n2' ]
}

# bats test_tags=quick
@test "a hub names the missing right, and a change of rights reaches a subscriber" {
	with_hub
	admit a laptop subscribe=orders
	run -77 as a hub-pub -m 1 orders
	[[ $output = *'needs the right publish=orders'* ]]
	run -77 as a hub-sub -s reader -c 0 --match 'other.*'
	[[ $output = *'needs the right subscribe=other.*'* ]]
	bk-ledger admit --rights laptop subscribe=orders publish=orders
	as a hub-sub -s reader -c 0 orders
	start_as sub a hub-sub -s reader orders
	as a hub-pub -m 1 orders
	wait_until 30 grep -qx 1 sub.out
	bk-ledger admit --rights laptop
	hub-pub -m 2 orders
	await sub
	[ "$status" = 77 ]
	[ "$(<sub.out)" = 1 ]
}

@test "admitting another machine disconnects nobody" {
	with_hub
	admit a laptop subscribe
	as a hub-sub -s reader -c 0 orders
	start_as sub a hub-sub -s reader orders
	hub-pub -m 1 orders
	wait_until 30 grep -qx 1 sub.out
	admit b web7
	bk-ledger revoke web7
	hub-pub -m 2 orders
	wait_until 30 grep -qx 2 sub.out
	run -1 grep 'connection from' h1.log
}

# bats test_tags=quick
@test "revoke closes the connections of all keys, and the name can be admitted again" {
	with_hub
	admit a web7 subscribe
	as a hub-sub -s reader -c 0 orders
	start_as sub a hub-sub -s reader orders
	as a bk-add -m 1 app.web7
	hub-pub -m 1 orders
	wait_until 30 grep -qx 1 sub.out
	admit b web7
	bk-ledger revoke web7
	hub-pub -m 2 orders
	is_refused a app.web7
	is_refused b app.web7
	await sub
	[ "$(<sub.out)" = 1 ]
	grep -q 'key is revoked' h1.log
	[ "$(admit c web7)" = $'web7\town' ]
	as c bk-add -m 2 app.web7
}

# bats test_tags=quick
@test "revoke exits 75 and names the daemons that have not confirmed" {
	with_hub
	start_bookie b2
	admit a web7
	stop b2
	suspend_process h1
	run -75 bk-ledger revoke web7
	[[ $output = *"by hub ${HUB#tcp://}, bookie 127.0.0.1:${port[b2]};"* ]]
	kill -CONT "${pid[h1]}"
	start_bookie b2
	wait_until 60 bk-ledger revoke web7
}

# bats test_tags=quick
@test "revoke names a hub that has lost its session, but not one that was stopped" {
	with_hub
	admit a web7
	hub-sub -s reader -c 0 orders
	stop h1
	bk-ledger revoke web7
	with_hub
	hub-pub -m 2 orders
	stop h1 KILL
	run -75 bk-ledger revoke web7
	[[ $output = *'a hub that has lost its session'* ]]
	with_hub
	wait_until 60 bk-ledger revoke web7
}

@test "a hub restores a revocation that the metadata store and the bookie have lost" {
	mkdir state
	admit a web7
	stop b1
	cp -a cluster snapshot
	start_bookie b1
	STATE_DIRECTORY=$dir/state with_hub
	bk-ledger revoke web7
	stop h1
	stop b1
	rm -r cluster etc/revoked "$(find b1 -name admitted)"
	mv snapshot cluster
	start_bookie b1
	[ "$(bk-ledger admit)" = $'web7\town' ]
	STATE_DIRECTORY=$dir/state with_hub
	wait_until 30 prints_nothing bk-ledger admit
}

# bats test_tags=quick
@test "a load does not readmit a revoked key, nor replace a newer one" {
	admit a web7
	admit b web8 read
	bk-ledger dump >metadata
	bk-ledger revoke web7
	bk-ledger admit --rights web8
	run -0 bk-ledger load <metadata
	[[ $output = *'saved key of web7, because it is revoked or replaced'*'admits web8: own' ]]
	[ "$(bk-ledger admit)" = $'web8\town' ]
	is_refused a app.web7
}

@test "cluster restored applies the saved revocations, and lists the admitted machines" {
	admit a web7
	admit b web8 read
	stop b1
	cp -a cluster copy
	run -75 bk-ledger revoke web7
	rm -r cluster
	mv copy cluster
	run -0 bk-ledger cluster restored
	[[ $output = *'saved key of web7, because it is revoked or replaced'*'admits web8: own read' ]]
	[ "$(bk-ledger admit)" = $'web8\town read' ]
}

# bats test_tags=quick
@test "a bookie restores a revocation that the metadata store has lost" {
	admit a web7
	stop b1
	cp -a cluster snapshot
	start_bookie b1
	bk-ledger revoke web7
	stop b1
	rm -r cluster etc/revoked
	mv snapshot cluster
	[ "$(bk-ledger admit)" = $'web7\town' ]
	start_bookie b1
	wait_until 30 prints_nothing bk-ledger admit
	is_refused a app.web7
}

# bats test_tags=quick
@test "a restore prints whom it admits, and honours the file of revocations" {
	admit a web7
	admit b web8 read
	as a bk-add -m 1 app.web7
	as b bk-add -m 1 app.web8
	bk-ledger backup backup
	bk-ledger revoke web7
	stop b1
	rm -r cluster b1
	mv etc/revoked .
	start_bookie b1
	mv revoked etc
	run -0 bk-ledger restore backup
	[[ $output = *'saved key of web7, because it is revoked or replaced'*'admits web8: own read'* ]]
	wait_until 30 as b bk-add -m 2 app.web8
	[ "$(bk-read app.web8)" = $'1\n2' ]
	is_refused a app.web7
}

@test "concurrent commands lose no change" {
	local i
	for i in {1..8}; do
		bk-bookied --keygen "keys/$i" >"keys/$i.public"
		start "admit$i" bk-ledger admit "web$i" "$(<"keys/$i.public")"
	done
	for i in {1..8}; do
		await "admit$i"
		[ "$status" = 0 ]
	done
	[ "$(bk-ledger admit | wc -l)" = 8 ]
}
