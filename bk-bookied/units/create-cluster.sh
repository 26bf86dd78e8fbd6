#!/bin/sh
# Unless /etc/bk/config sets a cluster, creates one on this machine for root and the
# members of the group bk-users, and makes it the default. Run this script as root.
set -eu
umask 022

dir=/var/lib/bk-cluster

# bk-ledger prints no settings, only the reason, if it cannot read the file.
sources=$(/usr/local/bin/bk-ledger config -C /etc/bk/config -o '%n %w\n') ||
    [ -n "$sources" ] || exit 78
echo "$sources" | grep -qx 'cluster built in' || exit 0

install -d -m 755 "$dir"
install -d -o bk -g bk-users -m 2770 "$dir/store"
echo "cluster local:$dir/store" >"$dir/config.new"
chmod 644 "$dir/config.new"
sync "$dir/config.new" "$dir/store" "$dir"
mv "$dir/config.new" "$dir/config"
sync "$dir" "${dir%/*}"
