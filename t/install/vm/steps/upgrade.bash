# An upgrade from the newest release under load restarts what ran, and loses nothing.
# A refused upgrade restarts nothing.
# shellcheck shell=bash
begin_without_packages
install_packages old
install -d -o bk -m 700 /srv/store /srv/hub
printf '%s\n' 'cluster local:/srv/store' 'ensemble 1' >>/etc/bk/config
# Only the owner of this store can open it.
mkdir -p /etc/systemd/system/bk-ship@.service.d
printf '%s\n' '[Service]' User=bk ReadWritePaths=/srv \
    >/etc/systemd/system/bk-ship@.service.d/owner.conf
systemctl daemon-reload
touch /var/log/app.log
units=(bk-bookied hub-relay bk-ship@app)
systemctl enable --now bk-bookied
systemctl enable --now "${units[@]}"
runuser -u bk -- hub-sub -s me -c 0 numbers

write_log 1 &
writer=$!
tail -n +1 -f --pid=$writer /var/log/app.log | runuser -u bk -- hub-pub --wait numbers &
publisher=$!
ships() {
	[ "$(runuser -u bk -- bk-read app.guest 2>/dev/null | wc -l)" -gt 0 ]
}
within 120 ships
before=$(systemctl show -P MainPID "${units[@]}" | grep .)
echo OPTIONS=--history >/etc/bk/add-app.env
exits 1 install_packages new
[ "$(systemctl show -P MainPID "${units[@]}" | grep .)" = "$before" ]
rm /etc/bk/add-app.env
install_packages new
[ -z "$(find /lib/systemd /var/lib/systemd -name 'bk-add@*' -o -name 'bk-receive*')" ]
within 120 runs "${units[@]}"
for pid in $before; do
	[ ! -e "/proc/$pid" ]
done
exits 3 systemctl --quiet is-active bk-replicate bk-bookied.socket bk-cluster
prints enabled systemctl is-enabled bk-bookied

within 120 has_lines app.guest $(($(wc -l </var/log/app.log) + 100))
touch stop
wait $writer
wait $publisher
within 300 stores app.guest /var/log/app.log
timeout 300 hub-sub -s me -c "$(wc -l </var/log/app.log)" numbers | cmp - /var/log/app.log
rm -r /etc/systemd/system/bk-ship@.service.d
