# The advice of "bk-ledger status" on missing bookies, metadata, copies and disk space
# removes each problem.
# shellcheck shell=bash
compare_if_rebooted

# Only the hub of a new cluster runs.
begin
systemctl start bk-cluster-init
follow advice 'does not exist' | grep -F /var/lib/bk-cluster/config
systemctl start --no-block hub-relay
follow advice 'has 0 bookie'
recovers
bk-add -m one first
prints one bk-read first

enable_all_units bk-bookied@b2
works

# lose_store [UNIT...]: the store's files vanish, and a bookie and these units start.
# The bookies have not yet collected a log that was deleted just before the dump.
lose_store() {
	bk-add -E 2 -W 2 -A 2 -m brief brief
	follow display 'RESTORING METADATA'
	bk-ledger delete -y brief
	bk-ledger dump >ledgers.dump
	rm -r /var/lib/bk-cluster/store/*
	refers_to_restore 'does not exist'
	systemctl start --no-block bk-bookied@b2 "$@"
}

# After a restore, the bookies cannot tell a deleted ledger from one that the dump lacks.
resume_after_restore() {
	follow display 'After either procedure' 3
	follow advice 'bookie local keeps .* no metadata' 2
	follow advice 'bookie b2 keeps .* no metadata' 2
}

lose_store
follow advice 'has 0 bookie' 2
resume_after_restore
works
# A hub has used the new store, so loading the dump is not enough.
lose_store hub-relay
within 180 eval 'bk-ledger dump | grep ^region >/dev/null'
refers_to_restore 'has 0 bookie'
follow display 'RESTORING METADATA'
follow display 'From a dump' 3
follow display 'After either procedure' 1
check_restored
resume_after_restore
works

echo 'bk-bookied@b2.read-only yes' >>/etc/bk/config
systemctl reload bk-bookied@b2
within 180 reports 'b2 is read-only: set by the operator'
sed -i '/^bk-bookied@b2.read-only/d' /etc/bk/config
follow advice 'b2 is read-only: set by the operator'
recovers

# mount_disk SIZE: gives the bookie b3 an empty disk.
mount_disk() {
	mount -t tmpfs -o "size=$1,uid=bk,mode=700" none /srv/disk
}
mkdir /srv/disk
mount_disk 48m
printf 'bk-bookied@b3.%s\n' 'data /srv/disk' 'memory 2M' 'journal-size 1M' >>/etc/bk/config
systemctl start bk-bookied@b3
head -c 3M /dev/urandom >large
for log in old second third; do
	bk-add -E 3 -W 3 -A 3 --raw $log large
done
bk-add -m newest old
seq 30 >numbers
bk-add -E 3 -W 1 -A 1 striped numbers

# The only copy of every third entry is on a bookie that is down.
systemctl stop bk-replicate bk-bookied@b3
exits 1 follow advice 'no available copy' >remedies
grep 'b3.*start these bookies' remedies
follow advice 'bookie b3 is down'
within 180 stores striped numbers

# That bookie's disk is replaced with a smaller one.
systemctl stop bk-bookied@b3
umount /srv/disk
mount_disk 8m
follow advice 'bookie b3 is down' 3
systemctl start bk-bookied@b3
edit='s/$/ -y/' follow advice 'all their bookies responded'
exits 1 reports 'no available copy'
exits 1 bk-read striped >remaining
prints 20 grep -cxFf numbers remaining
bk-ledger delete -y striped

# The new disk has space for only one of the three large logs.
bk-ledger replicate old
follow advice 'no disk space for repair' 2 | grep ^old
advice 'no disk space for repair' >fix
bk-ledger truncate -y --count 1 old
follow cat fix
bk-ledger replicate second
within 180 reports 'no disk space for repair'
grep 'or start another bookie' report
systemctl -q enable --now bk-bookied@b4
follow advice 'too few copies: a bookie missed'
recovers
# The reboot would empty the disk of b3.
bk-ledger bookie --retire --wait b3
systemctl start bk-replicate
prints newest bk-read old
for log in second third; do
	bk-read --raw $log | cmp - large
done
save_and_reboot
