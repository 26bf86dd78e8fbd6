# One command gives a cluster that root, the services and one group share.
# shellcheck shell=bash
begin
systemctl enable --now bk-cluster
runs bk-bookied hub-relay bk-compact.timer
useradd -m -G bk-users member
useradd -m stranger

bk-add -m root shared
runuser -u member -- bk-add -m member shared
exits 77 runuser -u stranger -- bk-add -m stranger shared
exits 77 runuser -u stranger -- bk-read shared
exits 77 runuser -u stranger -- hub-pub -m stranger jobs
prints $'root\nmember' runuser -u member -- bk-read shared
prints '' ss -Hltn

seq 100 >/var/log/app.log
printf '#!/bin/sh\ncat >>received\n' >/etc/bk/sub-jobs
chmod +x /etc/bk/sub-jobs
hub-sub -s jobs -c 0 jobs
systemctl enable --now bk-ship@app hub-sub@jobs
runuser -u member -- hub-pub -m work jobs
within 120 stores app.guest /var/log/app.log
within 120 grep -qsx work /var/lib/hub-sub-jobs/received

systemctl enable --now bk-bookied@b2 bk-bookied@b3
runuser -u member -- bk-add -E 3 -m copies three
systemctl start bk-compact.service
bk-ledger status

systemctl stop bk-ship@app hub-sub@jobs bk-cluster
within 60 no_daemon_runs
