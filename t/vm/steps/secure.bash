# Every unit keeps working during each step of "Securing a running cluster".
# shellcheck shell=bash
compare_if_rebooted
enable_all_units
systemctl -q enable --now bk-bookied@b2
useradd -m -G bk-users billing
works

title='Securing a running cluster'
as_client() {
	runuser -l billing -c "set -e; $1"
}
reload_daemons() {
	systemctl reload bk-bookied bk-bookied@b2 hub-relay bk-replicate
}

follow display "$title" 1
for unit in bk-bookied bk-bookied@b2 hub-relay bk-replicate "${clients[@]:?}"; do
	systemctl restart "$unit"
done
works
key=$(as_client "$(display "$title" 2)")
edit="s,PUBLIC-KEY,$key," follow display "$title" 3
reload_daemons
install -o billing -m 644 /etc/bk/{auth,peers} ~billing/.config/bk
as_client "$(display "$title" 4)"
works
follow display "$title" 5
reload_daemons
# Only ZooKeeper checks the password.
edit=/zk1/d follow display "$title" 6 2>warnings
prints '' cat warnings

as_client 'bk-add -m paid bills; hub-pub -m one orders'
prints paid as_client 'bk-read bills'
exits 77 as_client 'bk-read app'
exits 77 bk-read -C /dev/null --cluster local:/var/lib/bk-cluster/store app
systemctl start bk-compact.service
save_and_reboot
