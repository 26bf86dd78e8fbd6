# The cluster moves to ZooKeeper while all units are enabled, and the procedures and
# the advice that need ZooKeeper work.
# shellcheck shell=bash
remove_zookeeper() {
	clear_machine
	systemctl -q disable --now zookeeper
}
compare_if_rebooted remove_zookeeper
enable_all_units
systemctl -q enable --now bk-bookied@b2
works

echo '127.0.0.1 zk1 zk2 zk3' >>/etc/hosts
systemctl -q enable --now zookeeper
title='Moving from one machine to ZooKeeper'
follow display 'RESTORING METADATA'
BK_CLUSTER=zk://zk1/other within 600 reports 'does not exist'
BK_CLUSTER=zk://zk1/other follow advice 'does not exist'
bk-ledger cluster --cluster zk://zk1/other
follow display "$title" 1
display "$title" 3 >>/etc/bk/config
# The guest has no other address.
printf '%s 127.0.0.1\n' advertise bk-bookied@{b2,3183}.advertise >>/etc/bk/config
systemctl start bk-bookied bk-bookied@b2
systemctl -q enable --now bk-bookied@3183
systemctl start bk-cluster
follow advice 'nothing restores the replicas'
follow display 'After either procedure' 3
works

systemctl stop zookeeper
follow advice 'ZooKeeper'
within 600 eval '! reports ZooKeeper'
works

title='Securing a running cluster'
restart_all_units() {
	local unit
	for unit in bk-bookied{,@b2,@3183} hub-relay bk-replicate "${clients[@]:?}"; do
		systemctl restart "$unit"
	done
}
reload_daemons() {
	systemctl reload bk-bookied{,@b2,@3183} hub-relay bk-replicate
}
follow display "$title" 1
restart_all_units
edit=/PUBLIC-KEY/d follow display "$title" 3
reload_daemons
works
follow display "$title" 5
reload_daemons
follow display "$title" 6
works

title='Changing the ZooKeeper password'
(umask 077 && echo bk:another >new.auth)
edit=s/FILE/new.auth/ follow quoted "$title" 'protect FILE'
cat new.auth >/etc/bk/auth
restart_all_units
edit='s/ FILE//' follow quoted "$title" protect
save_and_reboot
