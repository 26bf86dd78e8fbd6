#!/usr/bin/env bats
# bk-web.socket and bk-web.service under systemd.
# limit: 600 s
# bats file_tags=root,slow
# suite: ops

# shellcheck disable=SC2016,SC2154 # shells of the machine; variables of common.bash
load ../../lib/shell/common
load ../../lib/shell/examples
load ../../lib/shell/machine

# search_as USER: prints the body of the response to a search of the log "app".
search_as() {
	root "runuser -u $1 -- perl /mnt/client" | sed '1,/^\r$/d'
}

finds_entry() {
	[ "$(search_as www-data | jq -c '.payload? // .' | xargs)" = 'hello [exit,0]' ]
}

@test "only the web server's group can search, and the service cannot write" {
	machines create one
	cat >machines/shared/client <<-'END'
		use IO::Socket::UNIX;
		my $server = IO::Socket::UNIX->new('/run/bk-web.socket') or die "$!\n";
		print $server "POST /read HTTP/1.0\r\nHost: localhost\r\nBk-Token: none\r\n",
		    "Content-Length: 16\r\n\r\n", '{"logs":["app"]}';
		print <$server>;
	END
	chmod -R a+rX machines/shared
	root "systemctl enable --now bk-cluster; bk-add --wait -m hello app
	    $(display bk-web.1 EXAMPLES 1 | grep ^systemctl)"
	finds_entry
	run ! root 'runuser -u alice -- perl /mnt/client'
	[[ $output = *'Permission denied'* ]]
	root 'cat "/proc/$(systemctl show -P MainPID bk-web)/status"' >process
	grep -w "^Groups:.*\s$(root 'getent group bk-users' | cut -d : -f 3)" process
	run -1 grep -w "^Groups:.*\s$(root 'getent group bk-writers' | cut -d : -f 3)" process
	run -1 grep -P "^Uid:\t(0|$(root 'id -u bk'))\t" process

	root 'bk-server keys one; systemctl enable --now bk-server; bk-server wait
	    bk-server restrict'
	wait_until 120 finds_entry
	run -77 root 'systemd-run -qP -p DynamicUser=yes \
	    -p SupplementaryGroups="$(systemctl show -P SupplementaryGroups bk-web)" \
	    bk-ledger delete -y app'
	root 'systemctl stop bk-web'
	prints success 'systemctl show -P Result bk-web'
	finds_entry
	prints '' 'journalctl -q -u bk-web -t bk-web'
}
