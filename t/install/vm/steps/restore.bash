# The procedures for backups and restores work while all units run.
# shellcheck shell=bash
delete_everything() {
	systemctl stop "${clients[@]:?}" hub-relay.{socket,service}
	follow quoted 'One machine' 'bk-ledger delete'
	edit='s/$/ -y/' follow quoted 'One machine' --wipe
	prints '' bk-ledger list
}
compare_if_rebooted delete_everything
enable_all_units bk-bookied@b2
works

seq 100 | bk-add other
follow display 'BACKING UP' 1
edit='s, backups$, /srv/backup,' follow display 'Restoring one log' 1
stores app-restored /var/log/app.log
# The bookie of the temporary cluster must have exited before the restore below.
within 600 prints 2 pgrep -cx bk-bookied
edit='s/+%M/+35/' follow display 'Dumping the metadata' 1
bk-ledger delete -y other
# The open ledgers of the running writers may differ from the dump by now.
follow display 'Dumping the metadata' 2 || [ $? -eq 73 ]
stores other <(seq 100)

# The store becomes corrupt while the units run.
bk-ledger dump >ledgers.dump
works
truncate -s 12288 /var/lib/bk-cluster/store/data.mdb
refers 'metadata store.*corrupt' 'Restore the latest dump'
follow display 'RESTORING METADATA'
no_daemon_runs
follow display 'From a dump' 3
follow display 'After either procedure' 1
check_restored
follow display 'After either procedure' 3
works
runuser -u nobody -g bk-users -- bk-add -m member other

# The bookies keep the ledgers that are newer than the copy, until status is followed.
follow display 'RESTORING METADATA'
cp -a /var/lib/bk-cluster/store /srv/copy
systemctl start bk-bookied bk-bookied@b2
bk-add -m late late
bk-ledger dump >ledgers.dump
bk-add -m later later
follow display 'RESTORING METADATA'
rm -r /var/lib/bk-cluster/store
cp -a /srv/copy /var/lib/bk-cluster/store
follow display 'From a copy of the files'
follow display 'After either procedure' 1
check_restored
exits 1 bk-ledger compact
# A ledger that was repaired above differs from the dump.
follow advice 'bookie local keeps .* no metadata' || [ $? -eq 73 ]
prints late bk-read late
follow display 'After either procedure' 3
exits 1 bk-ledger compact
follow advice 'bookie local keeps .* no metadata' 2
follow advice 'bookie b2 keeps .* no metadata' 2
save_and_reboot
