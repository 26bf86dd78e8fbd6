#!/usr/bin/env bats
# The recipes of bk-recipes(7), with the real programs. Those that need a mail
# server or a database are in t/recipes.
# limit: 240 s

# shellcheck disable=SC2030,SC2031,SC2154 # variables of bats and of lib
load ../lib/shell/common
load ../lib/shell/examples
load ../lib/shell/recipes

# All share one cluster.
setup() {
	enter_own_folder
	export XDG_STATE_HOME=$BATS_FILE_TMPDIR
	mkdir bin
	PATH=$dir/bin:$PATH
}

teardown_file() {
	"$top/t/lib/shell/reap" "$BATS_FILE_TMPDIR"
}

# stand_in NAME LINE...: a program of that name, for a while.
stand_in() {
	printf '%s\n' '#!/bin/sh' "${@:2}" >"bin/$1"
	chmod +x "bin/$1"
}

@test "each recipe has a test" {
	diff <(sed -n 's/^\.Ss //p' "$top/man/bk-recipes.7" | sort) \
	    <(sed -n 's/^@test "\([^"]*\)" {$/\1/p' "$top/t/ops/recipes.bats" \
		"$top"/t/recipes/*.bats | grep -v 'has a test' | sort)
}

@test "A file that grows" {
	stand_in grep "exec /bin/grep --line-buffered \"\$@\""
	echo 'an ERROR' >app.log
	recipe | sed "s,/var/log/,$dir/," >script
	start grows bash script
	wait_until 60 grep -qx 'an ERROR' grows.out
	mv app.log app.log.1
	echo 'another ERROR' >app.log
	wait_until 60 grep -qx 'another ERROR' grows.out
}

@test "rsyslog" {
	recipe 1 >bk.conf
	recipe 2 >bk-syslog
	chmod +x bk-syslog
	cat >rsyslog.conf <<-END
		global(workDirectory="$dir")
		module(load="imuxsock" SysSock.Use="off")
		input(type="imuxsock" Socket="$dir/log")
		include(file="$dir/bk.conf")
	END
	start rsyslog rsyslogd -n -f "$dir/rsyslog.conf" -i "$dir/rsyslog.pid"
	wait_until 60 test -S log
	for i in 1 2 3; do logger -u log -t shop "order $i"; done
	wait_until 60 has 'shop: order 3' syslog
	[ "$(bk-read syslog | grep -c 'shop: order')" -eq 3 ]
}

@test "logger" {
	start syslog socat -u UNIX-RECV:log STDOUT
	wait_until 60 test -S log
	stand_in logger "exec /usr/bin/logger -u '$dir/log' \"\$@\""
	hub-sub -s syslog -c 0 alerts
	echo 'too hot' | hub-pub alerts
	recipe >script
	start logger bash -e script
	wait_until 60 grep -q 'alert: too hot' syslog.out
}

@test "runit" {
	mkdir -p web/log files
	stand_in serve 'echo served' 'exec sleep 600'
	cp bin/serve web/run
	recipe 1 >web/log/run
	chmod +x web/log/run
	start web runsv web
	wait_until 60 has served web-log
	stop web
	recipe 2 >files/config
	echo s100 >>files/config
	seq -f 'kept %g' 1 100 | svlogd files
	has 'kept 50' web-log
	grep -qx 'kept 50' files/@*.s
}

@test "s6" {
	recipe | sed "s,/var/log/web,$dir/web," >script
	seq -f 'line %g' 1 100000 | bash -e script
	has 'line 50000' web-log
	grep -qx 'line 50000' web/@*.s
}

# crontab reads the lines, and cron runs the first of them.
@test "cron" {
	recipe >lines
	crontab -n lines
	seq -f 'ERROR %g' 1 7 | bk-add -q app
	hub-sub -s x -c 0 errors
	{
		cron_environment
		head -n 1 lines
	} >cron.tab
	start_cron cron.tab
	[ "$(timeout 60 hub-sub -s x -c 1 errors | cat)" = \
	    "$(bk-read app | grep -c ERROR)" ]
	stop cron
}

@test "git" {
	export GIT_CONFIG_GLOBAL=/dev/null GIT_AUTHOR_NAME=x GIT_AUTHOR_EMAIL=x \
	    GIT_COMMITTER_NAME=x GIT_COMMITTER_EMAIL=x
	git init -q --bare shop.git
	recipe 1 >shop.git/hooks/post-receive
	chmod +x shop.git/hooks/post-receive
	hub-sub -s builder -c 0 pushes
	git init -q work
	git -C work commit -q --allow-empty -m first
	git -C work push -q ../shop.git HEAD:refs/heads/main
	printf '%s\n' '#!/bin/sh' 'cat >pushed' >build
	chmod +x build
	recipe 2 >script
	start builder bash -e script
	wait_until 60 grep -q ' refs/heads/main$' pushed
	grep -q "$(git -C work rev-parse HEAD)" pushed
}

@test "xargs and parallel" {
	mkdir photos
	echo one >'photos/a b.ppm'
	echo two >photos/c.ppm
	recipe 1 >script
	run -0 bash -e script
	[ "$(zcat 'photos/a b.ppm.gz' photos/c.ppm.gz)" = $'one\ntwo' ]
	recipe 2 >script
	run -0 bash -e script
	[ "$(bk-read sums | sha256sum -c | grep -c OK)" -eq 2 ]
}

@test "tar and zstd" {
	mkdir etc
	echo text >etc/passwd
	recipe >script
	run -0 bash -e script
	[ "$output" = $'etc/\netc/passwd' ]
}

# begin_ssh: "ssh HOST" reaches a server of this test, whatever the host.
begin_ssh() {
	ssh-keygen -q -t ed25519 -N '' -f key
	cp key.pub allowed
	cat >sshd_config <<-END
		HostKey $dir/key
		AuthorizedKeysFile $dir/allowed
		StrictModes no
		SetEnv PATH=$PATH XDG_STATE_HOME=$XDG_STATE_HOME
	END
	stand_in server "exec unshare -m sh -c 'mount -t tmpfs none /run &&
	    mkdir /run/sshd && exec /usr/sbin/sshd -i -f $dir/sshd_config'"
	stand_in ssh "exec /usr/bin/ssh -F none -i '$dir/key' -o BatchMode=yes \
	    -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null \
	    -o LogLevel=ERROR -o ProxyCommand='$dir/bin/server' \"\$@\""
}

@test "ssh" {
	begin_ssh
	stand_in journalctl 'seq -f "message %g" 1 10'
	recipe 1 >script
	run -0 bash -e script
	[ "$(bk-read journal)" = "$(seq -f 'message %g' 1 10)" ]
	printf 'with\0any\nbytes' | bk-add -w bytes
	recipe 2 | sed 's/-r app/-r bytes/; s/-r app/-r copy/' >script
	run -0 bash -e script
	bk-read --raw copy | cmp - <(printf 'with\0any\nbytes')
}

# certificates NAME...: for localhost, signed by ca.pem.
certificates() {
	local name
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes \
	    -subj /CN=ours -keyout ca.key -out ca.pem 2>/dev/null
	for name; do
		openssl req -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes \
		    -subj /CN=localhost -keyout "$name.key" -out "$name.csr" 2>/dev/null
		openssl x509 -req -in "$name.csr" -CA ca.pem -CAkey ca.key \
		    -CAcreateserial -out "$name.crt" 2>/dev/null
		cat "$name.key" "$name.crt" >"$name.pem"
	done
}

# arrives_by_tls PORT: what is sent there is published, for who has a
# certificate.
arrives_by_tls() {
	hub-sub -s x --seek end -c 0 news
	BATS_TEST_DESCRIPTION='TLS with socat' recipe 2 |
	    sed "s,news\.example:4443,localhost:$1," >send
	wait_until 60 bash -o pipefail send
	[ "$(timeout 60 hub-sub -s x -c 1 news | cat)" = hello ]
}

@test "TLS with socat" {
	certificates here there
	port[tls]=$(free_port)
	recipe 1 | sed "s/4443/${port[tls]}/; 1s/^/exec /" >script
	start tls bash script
	arrives_by_tls "${port[tls]}"
	socat -u - "OPENSSL:localhost:${port[tls]},cafile=ca.pem" <<<bad || :
	wait_until 60 grep -q 'did not return a certificate' tls.log
	[ "$(hub-sub -s x --lag news)" -eq 0 ]
}

@test "TLS with stunnel" {
	certificates here there
	port[tls]=$(free_port)
	{
		printf 'foreground = yes\npid =\n'
		recipe | sed "s/4443/127.0.0.1:${port[tls]}/"
	} >stunnel.conf
	start tls stunnel "$dir/stunnel.conf"
	arrives_by_tls "${port[tls]}"
}
