# Every unit keeps working during each step of "Securing a running cluster".
# shellcheck shell=bash
compare_if_rebooted
enable_all_units bk-bookied@b2
useradd -m -G bk-users billing
works

title='Securing a running cluster'
# shellcheck disable=SC2016 # a sed script
embedded='/^# Only with ZooKeeper/,$d'
as_client() {
	runuser -l billing -c "set -e; $1"
}
reload_daemons() {
	systemctl reload bk-bookied bk-bookied@b2 hub-relay bk-replicate
}

edit=$embedded follow display "$title" 1
for unit in bk-bookied bk-bookied@b2 hub-relay bk-replicate "${clients[@]:?}"; do
	systemctl restart "$unit"
done
works
key=$(as_client "$(display "$title" 2)")
edit="s,PUBLIC-KEY,$key," follow display "$title" 3
reload_daemons
install -o billing -m 644 /etc/bk/peers ~billing/.config/bk
as_client "$(display "$title" 4 | sed "$embedded")"
works
edit=$embedded follow display "$title" 5
reload_daemons
edit=$embedded follow display "$title" 6 2>warnings
prints '' cat warnings

as_client 'bk-add -m paid bills; hub-pub --lossy -m one orders'
prints paid as_client 'bk-read bills'
exits 77 as_client 'hub-pub -m forbidden jobs'
exits 77 hub-pub -C /dev/null --hub tcp://127.0.0.1:4080 -m keyless jobs
systemctl start bk-compact.service
save_and_reboot
