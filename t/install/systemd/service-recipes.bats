#!/usr/bin/env bats
# Follows the recipes of bk-recipes(7) for workers, port 514 and the removal of the product,
# each on its own Debian machine that runs systemd.
# limit: 300 s
# bats file_tags=root,slow
# suite: ops

# shellcheck disable=SC2016,SC2154 # shells of the machines; variables of common.bash
load ../../lib/shell/common
load ../../lib/shell/examples
load ../../lib/shell/machine

@test "Add workers to a service: four jobs run at once, and a further worker shares them" {
	boot_cluster
	printf '%s\n' '#!/bin/sh' 'echo "$(cat)" >>/srv/jobs/started' \
	    'until [ -e /srv/jobs/go ]; do sleep 0.1; done' |
	    root 'install /dev/stdin /etc/bk/sub-orders'
	root 'install -d -m 777 /srv/jobs; systemctl enable --now hub-sub@orders'
	display bk-recipes.7 'Add workers to a service' | root 'cat >/etc/bk/sub-orders.env'
	root 'systemctl restart hub-sub@orders; seq 9 | hub-pub orders'
	soon_prints '1 2 3 4' 'sort /srv/jobs/started | xargs'
	# This process runs the unit's command, as another machine would.
	root 'systemd-run -E OPTIONS=-j1 -E TOPICS=orders -E COMMAND=/etc/bk/sub-orders \
	    sh -c "exec $(systemctl cat hub-sub@ | sed -n "s/%i/orders/; s/^ExecStart=//p")"'
	soon_prints '1 2 3 4 5' 'sort /srv/jobs/started | xargs'
	root 'touch /srv/jobs/go'
	soon_prints 0 'hub-sub -s orders --lag orders'
	prints "$(seq 9)" 'sort /srv/jobs/started'
}

@test "Find out why a job failed: the status, the output and the reason are shown" {
	boot_cluster
	printf '%s\n' '#!/bin/sh' '[ ! -e /srv/fixed ] || exit 0' \
	    '[ "$(cat)" != garbage ] || exit 65' 'echo database is down >&2; exit 3' |
	    root 'install /dev/stdin /etc/bk/sub-orders'
	root 'echo OPTIONS=--retry-delay 1h --dead-letter failed >/etc/bk/sub-orders.env
	    systemctl start hub-sub@orders
	    printf "%s\n" good garbage | hub-pub orders'
	explains() {
		follow_recipe 1 >shown
		[ "$(grep '^[0-9]' shown)" = '1 1 3' ] && grep 'database is down' shown
	}
	wait_until 120 explains
	[ "$(follow_recipe 2)" = '2 (exit status 65) garbage' ]
	root "touch /srv/fixed; $(plain bk-recipes.7 | grep -o 'hub-sub --requeue all failed')"
	soon_prints 1 'hub-sub -s orders --list -o "%i\n" orders'
	prints_nothing follow_recipe 2
}

@test "Run a job every night: two crontabs publish one job with the date" {
	local name
	boot_cluster
	root 'echo COMMAND=tee -a done >/etc/bk/sub-reports.env
	    systemctl enable --now hub-sub@reports
	    usermod -aG bk-users alice'
	# The jobs run every minute, and record their day and exit status.
	for name in root alice; do
		display bk-recipes.7 'Run a job every night' |
		    sed "/^0 4/ { s/^0 4/* */; s,\$,; echo \$? >>/mnt/$name; date -I >>/mnt/days, }" |
		    root "crontab -u $name -"
		: >"machines/shared/$name"
	done
	chmod 666 machines/shared/{root,alice}
	install -m 666 /dev/null machines/shared/days
	soon_prints 0 'test -s /mnt/root -a -s /mnt/alice; sort -u /mnt/{root,alice}'
	soon_prints '' 'diff <(sort -u /mnt/days) /var/lib/hub-sub-reports/done'
	soon_prints 0 'hub-sub -s reports --lag reports'
	root 'diff <(sort -u /mnt/days) /var/lib/hub-sub-reports/done'
}

@test "A reminder: the service runs as an ordinary user, and its mail is delivered" {
	PACKAGES=$(awk '$1 == "machine" { print $2 }' "$top/.ci/packages" | xargs) boot_cluster
	display hub-sub.1 'Running as a service' | sed s/=ann/=alice/ >settings
	root 'install -D -m 644 /dev/stdin \
	    /etc/systemd/system/hub-sub@mailer.service.d/override.conf' <settings
	display bk-recipes.7 'A reminder' 4 | sed s/ann@example.org/alice/ |
	    root 'cat >/etc/bk/sub-mailer.env'
	root 'systemctl enable --now hub-sub@mailer; hub-pub -m "Invoice 17" reminders'
	soon_prints $'Subject: Reminder\nInvoice 17' 'grep -e ^Subject -e ^Invoice /var/mail/alice'
	prints alice 'stat -c %U "/proc/$(systemctl show -P MainPID hub-sub@mailer)"'
	soon_prints 0 'hub-sub -s mailer --lag reminders'
	# The manual must reset every setting of the sandbox.
	diff <(sed -n '/^NoNewPrivileges/,/^$/s/^\([A-Za-z]*\)=.*/\1/p' \
	    "$top/hub-sub/units/hub-sub@.service") <(sed -n '/^NoNewPrivileges/,$s/=.*//p' settings)
}

@test "Receive syslog: the unit receives on port 514" {
	boot_cluster
	display bk-recipes.7 'Receive syslog' 5 | sed s/5140/514/ |
	    root 'install -D -m 644 /dev/stdin /etc/systemd/system/bk-listen.socket.d/network.conf'
	root 'systemctl enable --now bk-listen.socket
	    echo stream >/dev/tcp/10.0.0.1/514; echo datagram >/dev/udp/10.0.0.1/514'
	soon_prints 'datagram stream' 'bk-read received.one | sort | xargs'
}

# Lists the machine's accounts and files, except the system's own records and caches.
inventory() {
	root 'cut -d : -f 1 /etc/passwd /etc/group
	    find /etc /home /root /srv /usr/local /var/lib /var/spool ! -path "/var/lib/systemd/*" \
		\( ! -type d -o -name "bk*" -o -name "hub-*" \) ! -path "/etc/*-" | sort'
}

@test "Uninstall and delete all data: the machine has the files and accounts that it had" {
	machines create one
	root 'make -s -C /usr/src/bk uninstall BUILD=/usr/src/build
	    mv /etc/bk /var/lib/bk-bookied /tmp
	    userdel bk; groupdel bk-users; groupdel bk-writers
	    mkdir /var/lib/bkp; touch /var/lib/bkp/unrelated'
	inventory >before
	machines install one
	user 'bk-add -m private app; hub-pub --lossy -m private news
	    mkdir -p .config/bk; bk-ledger keygen .config/bk/key'
	root 'bk-add -m private app
	    usermod -aG bk-users alice
	    echo COMMAND=tee done >/etc/bk/sub-orders.env
	    mkdir /etc/systemd/system/hub-sub@orders.service.d
	    echo [Service] >/etc/systemd/system/hub-sub@orders.service.d/own.conf
	    systemctl enable --now bk-cluster bk-journal bk-listen.socket bk-{backup,index}.timer
	    systemctl enable --now bk-bookied@b2 hub-sub@orders
	    hub-pub -m job orders
	    systemctl start bk-backup
	    bk-ledger cluster credentials /etc/bk --cluster zk://one/ledgers
	    install -D /dev/null /var/lib/bk-zookeeper/version-2/snapshot.0
	    mkdir /var/lib/bk-old.Ab12Cd'
	# These private servers are still running when the recipe starts.
	user 'bk-read -C /dev/null app'

	root "timeout 300 bash -ec $(printf %q "$(display bk-recipes.7 "${BATS_TEST_DESCRIPTION%%:*}")")"
	run -1 root 'pidof bk-bookied hub-relay hub-sub bk-journal'
	root 'make -s -C /usr/src/bk uninstall BUILD=/usr/src/build'
	follow_recipe 2
	follow_recipe 3
	inventory | diff before -
	# No packages are installed here, so compare their names with those that are built.
	diff <(sed -n 's/^Package: //p' "$top/.debian/control") \
	    <(display bk-recipes.7 "${BATS_TEST_DESCRIPTION%%:*}" 2 | xargs -n 1 | tail -n +3)
}
