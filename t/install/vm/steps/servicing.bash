# The procedures that monitor and change a machine work while all units run.
# shellcheck shell=bash
compare_if_rebooted
enable_all_units
works

# All running writers keep two copies once a second bookie has joined.
has_two_copies() {
	[ "$(bk-ledger list --open -o '%W\n' | sort -u)" = 2 ]
}
systemctl -q enable --now bk-bookied@b2
within 180 has_two_copies

follow quoted 'Collecting logs from many machines' bk-read | grep 'round 1 ' >/dev/null
follow display 'Collecting logs from many machines'
[[ $(bk-ledger logs -o '%a\n' app.guest) = 2592000000 ]]
follow display MONITORING
follow quoted MONITORING '--list subscriptions'
follow quoted 'Servicing a machine' replicate
follow advice 'repair is suspended'

# A job that runs out of memory is set aside.
hub-sub -s me -c 0 dead
systemctl set-property --runtime hub-sub@jobs MemoryMax=48M
echo big | tee -a published | hub-pub jobs
[[ $(timeout 300 hub-sub -s me -c 1 dead) = *big* ]]
prints 0 systemctl show -P NRestarts hub-sub@jobs
works

# Root runs the bookie by hand, and then gives it another disk.
follow quoted 'Adding a disk' 'systemctl stop'
bk-bookied --daemon --pidfile /run/by-hand.pid
bk-add -m 'by hand' other
pid=$(cat /run/by-hand.pid)
kill "$pid"
within 120 test ! -e "/proc/$pid"
follow display 'Adding a disk'
systemctl start bk-bookied
works
[ -e /srv/data2/current/VERSION ]

systemctl stop bk-bookied@b2
rm -r /var/lib/bk-bookied-b2/*
exits 1 systemctl start bk-bookied@b2
edit=s/10.0.0.2:3181/b2/ follow display 'Replacing a disk'
within 180 runs bk-bookied@b2
# The first ledgers have one copy, and the repair service restores the others.
works

systemctl restart bk-bookied@b2
edit=s/10.0.0.2:3181/b2/ follow display 'Restarting the servers'
version=$(dpkg-query -W -f '${Version}' bk-tools)
for command in 'bookies -J' '--list hubs'; do
	[[ $(follow quoted 'Restarting the servers' "$command") = *"\"$version\""* ]]
done

systemctl -q enable --now bk-bookied@b3
edit=s/10.0.0.4:3181/b2/ follow display 'Removing a bookie'
edit=s/NAME/b2/ follow quoted 'Removing a bookie' systemctl

# Starting the cluster undoes stopping it.
follow quoted 'One machine' 'systemctl stop bk-cluster'
exits 1 ps -C bk-bookied,hub-relay
systemctl start bk-cluster
save_and_reboot
