#!/usr/bin/env bats
# bk-backup.service either makes a backup that outlasts it, or fails.
# limit: 300 s
# bats file_tags=root,slow
# suite: ops

load ../../lib/shell/common
load ../../lib/shell/examples
load ../../lib/shell/machine

@test "a backup to a private or volatile directory fails, unless the unit is given that directory" {
	local place
	boot_cluster
	root 'bk-add -m saved app
	    install -d -o bk /var/tmp/kept
	    ln -s /var/tmp /srv/link'
	for place in /tmp/b /var/tmp/b /var/tmp/kept /srv/link/b /dev/shm/b /dev/b /run/b /home/b; do
		root "echo DIR=$place >/etc/bk/backup.env; systemctl reset-failed"
		run ! root 'systemctl start bk-backup'
		soon_prints 1 "journalctl -u bk-backup | grep -cF \"ReadWritePaths=$place'\""
		run root 'bk-ledger status'
		[[ $output = *'no good backup'*'the last backup failed'* ]]
	done
	root 'echo DIR=/srv/link/kept >/etc/bk/backup.env
	    printf "[Service]\nReadWritePaths=/var/tmp/kept\n" |
		install -D -m 644 /dev/stdin /etc/systemd/system/bk-backup.service.d/dir.conf
	    systemctl daemon-reload
	    systemctl reset-failed
	    systemctl start bk-backup
	    bk-ledger restore -n /var/tmp/kept'
	run root 'bk-ledger status'
	[[ $output = *'last good backup at'* && $output != *'backup failed'* ]]
}
