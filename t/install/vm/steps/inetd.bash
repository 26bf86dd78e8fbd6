# The supplied inetd lines start the daemons on demand, which log to syslog.
# shellcheck shell=bash
begin
sh /usr/share/bk/bk-bookied/create-cluster.sh
printf '%s\n' 'bookie 3181/tcp' 'hub 4080/tcp' >>/etc/services
sed 's/10m$/5s/' /usr/share/doc/bk-{bookie/examples/bk-bookied,hub/examples/hub-relay}/inetd.conf \
    >/etc/inetd.conf
systemctl restart inetd
hub-pub --lossy -m first news
hub-sub -s me -c 0 news
bk-add -m one app
within 120 no_daemon_runs
hub-pub -m second news
prints second hub-sub -s me -c 1 news
prints one bk-read app
for daemon in bk-bookied hub-relay; do
	journalctl -q -t $daemon _TRANSPORT=syslog | grep serving >/dev/null
done
within 120 no_daemon_runs
: >/etc/inetd.conf
systemctl stop inetd
