#!/usr/bin/env bats
# A drop-in that adds state directories does not move the files of a service.
# limit: 600 s
# bats file_tags=root,slow,release
# suite: ops

# shellcheck disable=SC2016,SC2029,SC2034 # shells of the machines; variables of servers.bash
load ../../lib/shell/common
load ../../lib/shell/examples
load ../../lib/shell/servers

servers=(logs)

machines() {
	"$top/t/install/systemd/machines" "$dir/machines" "$@"
}

@test "the gate and the hub keep their own state directories if a drop-in adds others" {
	boot logs
	ssh logs 'for unit in bk-gate hub-relay; do
		printf "[Service]\nStateDirectory=added-$unit later-$unit\n" |
		    install -D -m 644 /dev/stdin /etc/systemd/system/$unit.service.d/more.conf
	    done
	    systemctl daemon-reload
	    bk-server keys logs; systemctl enable --now bk-server; bk-server wait
	    bk-server admit web7 >/dev/null'
	wait_until 60 ssh logs 'grep -q web7 /var/lib/bk-gate/admitted' || fail 'the gate has no copy'
	wait_until 60 ssh logs 'grep -q web7 /var/lib/bk-hub/admitted' || fail 'the hub has no copy'
	run -0 ssh logs 'find /var/lib/{added,later}-{bk-gate,hub-relay}/ -type f'
	[ -z "$output" ]
	# systemd lists an added directory first.
	ssh logs 'grep -z ^STATE_DIRECTORY=/var/lib/added-bk-gate: \
	    "/proc/$(systemctl show --value -p MainPID bk-gate)/environ"'
}
