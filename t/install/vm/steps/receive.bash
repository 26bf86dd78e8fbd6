# The supplied inetd line of bk-add stores the lines of concurrent senders that connect
# and leave during an outage.
# shellcheck shell=bash

has_all_lines() {
	bk-read received | sort -n | cmp -s - <(seq 1000 5999)
}

waiting_senders() {
	journalctl -q -t bk-add | grep -c 'received: waiting' || :
}

# has_waiting_senders N
has_waiting_senders() {
	[ "$(waiting_senders)" -ge "$1" ]
}

receive_through_outage() {
	local i before
	before=$(waiting_senders)
	systemctl stop bk-bookied.service
	for i in 1 2 3 4 5; do seq "${i}000" "${i}999" >/dev/tcp/127.0.0.1/5140; done
	within 120 has_waiting_senders $((before + 5))
	systemctl start bk-bookied.service
	within 180 has_all_lines
	within 60 bk-ledger delete -y received
}

begin
systemctl start bk-cluster
cp /usr/share/doc/bk-tools/examples/bk-add/inetd.conf /etc/inetd.conf
systemctl restart inetd
receive_through_outage
: >/etc/inetd.conf
systemctl stop inetd
