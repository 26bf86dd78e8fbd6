# Each command that "bk-ledger status" advises on one machine removes its problem.
# shellcheck shell=bash
compare_if_rebooted
enable_all_units bk-bookied@b2
works

# The advice for one bookie leaves the other one alone.
healthy=$(pid_of bk-bookied)
systemctl stop bk-bookied@b2
follow advice 'bookie b2 is down'
recovers
kill -STOP "$(pid_of bk-bookied@b2)"
follow advice 'bookie b2 does not respond'
recovers
truncate -s 10 /var/lib/bk-bookied-b2/current/*.index
follow advice 'index file of bookie b2'
recovers
prints "$healthy" pid_of bk-bookied
systemctl stop bk-bookied.{socket,service}
follow advice 'bookie local is down'
works

systemctl stop hub-relay.{socket,service}
follow advice 'no hub serves'
recovers
kill -STOP "$(pid_of hub-relay)"
follow advice 'hub .* does not respond'
recovers
bk-ledger bookie --read-only b2
follow advice 'b2 was made read-only'
bk-ledger compact --pause 1h --bookie b2
follow advice 'compaction is paused'
works

# No bookie can free the space of another program's file.
read -r size free < <(df -B1 --output=size,avail / | tail -n 1)
fallocate -l $((free - size / 40)) /srv/filler
follow advice 'read-only for lack of disk space'
follow advice 'has only .* free' 2
rm /srv/filler
works

# A bookie loses its disk while no repair service runs.
systemctl stop bk-replicate bk-bookied@b2
rm -r /var/lib/bk-bookied-b2/*
exits 1 systemctl start bk-bookied@b2
follow advice 'bookie b2 is down' 3
within 180 runs bk-bookied@b2
follow advice 'too few copies'
recovers

bk-ledger create wide
bk-ledger set -E 4 -W 3 -A 2 wide
follow advice 'the ensemble size of' 2
recovers
bk-ledger set -E 3 -W 2 -A 2 wide
follow advice 'the ensemble size of'
recovers
bk-ledger delete -y wide

bk-ledger bookie --retire b3
follow advice 'retirement of bookie b3' 2
recovers
bk-ledger bookie --retire b3
follow advice 'retirement of bookie b3'
systemctl -q disable bk-bookied@b3
recovers

# A bookie is lost for good.
systemctl -q enable --now bk-bookied@b4
systemctl -q disable --now bk-bookied@b2
follow advice 'bookie b2 is down' 2
systemctl start bk-replicate
works

# A shipper waits for another writer.
echo first >first.log
echo third >third.log
bk-ship -F mail first.log &
within 180 has_line mail first
bk-ship -F mail third.log &
follow advice 'ships nothing to log mail'
within 180 stores mail.guest.third.log third.log
# A second shipper of the same file is not needed.
bk-ship -F mail first.log &
follow advice 'ships nothing to log mail' 2
recovers
stores mail first.log
save_and_reboot
