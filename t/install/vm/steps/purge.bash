# A purge stops every service and removes its links, but keeps the data.
# shellcheck shell=bash
begin
touch /var/log/app.log
systemctl enable --now bk-cluster
systemctl enable --now bk-bookied@b2 bk-replicate bk-ship@app bk-journal
bk-add -m kept other
dpkg -P bk-bookie bk-hub bk-tools >/dev/null
no_daemon_runs
prints '' systemctl list-units --no-legend --state=active,activating 'bk-*.service' \
    'hub-*.service' 'bk-*.timer'
prints '' find /etc/systemd -type l \( -name 'bk-*' -o -name 'hub-*' \)
[ -d /var/lib/bk-bookied/current ]
[ -s /var/lib/bk-cluster/store/data.mdb ]
