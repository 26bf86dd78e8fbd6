#!/usr/bin/env bats

# shellcheck disable=SC2030,SC2031,SC2154 # variables of bats and of lib
load ../lib/shell/common
load ../lib/shell/acceptance

setup() {
	enter_own_folder
	new_cluster
}

# serves: a client's add succeeds at once.
serves() {
	bk-add -E 1 -W 1 -A 1 -m hi t
}

# bookie OPTION...: as supervisors start it.
bookie() {
	exec bk-bookied --listen 127.0.0.1:0 --data "$dir/b1" --id one "$@"
}

@test "14: s6-svwait -U waits until it serves" {
	mkdir -p service
	echo 3 >service/notification-fd
	declare -f bookie | sed "1i#!/bin/bash\ndir='$dir'" >service/run
	echo 'bookie --ready-fd 3' >>service/run
	chmod +x service/run
	start supervise s6-supervise service
	wait_until 60 s6-svwait -U -t 20000 service
	serves
	s6-svc -dx service
	await supervise
}

@test "14: systemd is told when it serves" {
	start told socat -u UNIX-RECVFROM:notify,fork STDOUT
	wait_until 60 test -S notify
	NOTIFY_SOCKET=$dir/notify start b1 bookie
	wait_until 60 grep -q READY=1 told.out
	serves
}

@test "14: --daemon returns when it serves" {
	(bookie --daemon --pidfile "$dir/pid")
	serves
	kill "$(cat pid)"
	wait_until 60 flock -n pid true
}
