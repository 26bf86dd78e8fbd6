#!/bin/bash
# prepare-server.sh: checks that this machine can be a server, and gives its bookies and its
# hub their addresses. Run this script as root.

# shellcheck source=bk-ledger/etc/machines.sh
. /usr/local/share/bk/bk-ledger/machines.sh

# /etc/bk/config overrides this file.
own_settings=/var/lib/bk-cluster/config

# add_setting NAME VALUE: adds the line, unless the file has this setting.
add_setting() {
	touch $own_settings
	! cut -d ' ' -f 1 $own_settings | grep -qxF "$1" || return 0
	{ cat $own_settings && echo "$1 $2"; } >$own_settings.new
	sync $own_settings.new
	mv $own_settings.new $own_settings
}

# keep_id SETTING [OPTION...]: if this bookie has data, sets its id to the one in its cookie.
keep_id() {
	local cookie id
	cookie=$(/usr/local/sbin/bk-bookied -C /etc/bk/config "${@:2}" --inspect 2>/dev/null |
	    awk -F '\t' '$1 == "cookie" && !n++ { print $2 }') || :
	[ -n "$cookie" ] || return 0
	id=$(sed -n 's/^bookieHost: *"\([A-Za-z0-9._:-]*\)"$/\1/p' "$cookie")
	[[ -z $id || $id = "$own_host":* ]] || add_setting "$1" "$id"
}

# A further bookie of bk-cluster has only a Unix socket, so it needs a port.
prepare_further_bookie() {
	local scope=bk-bookied@$1 port=3182
	keep_id "$scope.id" --instance "$1"
	[[ $1 = *[!0-9]* ]] && ! grep -qsF "$scope.listen" /etc/bk/config || return 0
	while [ -e /var/lib/bk-bookied-$port ] || grep -qsw $port $own_settings /etc/bk/config; do
		port=$((port + 1))
	done
	add_setting "$scope.listen" $port
}

umask 022
check_machine
require_packages

# The mark travels with the keys, and makes "bk-server create" refuse on a replacement.
if [[ -d $keys && ! -e $keys/started ]] && may_vote; then
	touch "$keys/started"
	sync "$keys"
fi

# The bookies of a growing cluster need their old settings until it has moved.
! has_store || exit 0
mkdir -p "${own_settings%/*}"
exec 9<"${own_settings%/*}"
flock 9
keep_id id
add_setting advertise "$own_host"
for dir in /var/lib/bk-bookied-*/; do
	name=${dir#/var/lib/bk-bookied-}
	[ ! -d "$dir" ] || prepare_further_bookie "${name%/}"
done
sync "${own_settings%/*}"
