#!/usr/bin/env bats
# Runs the recipes of bk-recipes(7) for rsyslog, syslog-ng, nginx and curl as they are printed,
# restarts the sender and the receiver, and counts the stored messages.
# limit: 300 s
# suite: ops

# shellcheck disable=SC2030,SC2031,SC2154 # variables of bats and of common.bash
load ../../lib/shell/common
load ../../lib/shell/examples
load ../../lib/shell/recipes

# Starts rsyslog with bk.conf. The file "seen" gets each message after that action's queue.
start_rsyslog() {
	cat >rsyslog.conf <<-END
		global(workDirectory="$dir")
		module(load="imuxsock" SysSock.Use="off")
		input(type="imuxsock" Socket="$dir/log")
		include(file="$dir/bk.conf")
		action(type="omfile" file="$dir/seen")
	END
	rm -f log
	start rsyslog rsyslogd -n -f "$dir/rsyslog.conf" -i "$dir/rsyslog.pid"
	wait_until 60 test -S log
}

# burst_and_stop N: starts rsyslog, gives it N messages, and stops it.
burst_and_stop() {
	start_rsyslog
	seq -f 'order %g' "$1" | logger -u log -t shop
	wait_until 120 has_orders "$1" cat seen
	stop rsyslog
}

# has_orders N COMMAND...: the command prints each of the N messages once.
has_orders() {
	"${@:2}" | sed -n 's/.* shop: order //p' | sort -n | cmp -s - <(seq "$1")
}

# on_port N: prints a display of the recipe, with the port $at.
on_port() {
	recipe "$1" | sed "s/5140/$at/g"
}

# Sends numbered messages to rsyslog's socket until the file "enough" exists. The file
# "count" holds the number of the last one, also for the next run.
start_orders() {
	rm -f enough
	[ -e count ] || echo 0 >count
	start orders python3 -c 'import os, socket, time
s, n = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM), int(open("count").read())
s.settimeout(60)
while not os.path.exists("enough"):
    n += 1
    s.sendto(b"<13>shop: order %d" % n, "log")
    time.sleep(.001)
print(n, file=open("count", "w"))'
}

stop_orders() {
	touch enough
	await orders
	wait_until 60 has_orders "$(<count)" cat seen
}

# has_over N LOG
has_over() {
	(($(bk-read "$2" 2>/dev/null | wc -l) > $1))
}

# await_more LOG: waits for a hundred further entries.
await_more() {
	wait_until 60 has_over $(($(bk-read "$1" 2>/dev/null | wc -l) + 100)) "$1"
}

# restart_receiver COMMAND...: stops the receiver, if it runs, and starts the command.
restart_receiver() {
	[ -z "${pid[receiver]:-}" ] || stop receiver
	start receiver "$@"
	wait_until 60 listens "$at"
}

# forwards_through_restarts N: with the Nth display, rsyslog loses nothing of a steady stream
# when the receiver restarts, or when rsyslog restarts before it has reconnected.
forwards_through_restarts() {
	at=$(free_port)
	local receiver=(bk-listen in "tcp://127.0.0.1:$at")
	on_port "$1" >bk.conf
	restart_receiver "${receiver[@]}"
	start_rsyslog
	start_orders
	for _ in 1 2 3; do
		await_more in
		restart_receiver "${receiver[@]}"
	done
	stop_orders
	stop rsyslog
	start_rsyslog
	start_orders
	await_more in
	stop_orders
	wait_until 60 has_orders "$(<count)" bk-read in
}

@test "rsyslog: forwarding loses nothing through restarts of each side" {
	forwards_through_restarts 3
}

@test "rsyslog: each message of a burst is stored once, despite a restart" {
	bk-add -q -m started syslog
	recipe 1 >bk.conf
	recipe 2 >bk-syslog
	chmod +x bk-syslog
	burst_and_stop 1500
	start_rsyslog
	wait_until 240 has_orders 1500 bk-read syslog
}

@test "rsyslog: forwarded messages outlast a restart while the receiver is down" {
	at=$(free_port)
	on_port 3 >bk.conf
	burst_and_stop 50000
	start receiver bk-listen forwarded "tcp://127.0.0.1:$at"
	wait_until 60 listens "$at"
	start_rsyslog
	wait_until 240 has_orders 50000 bk-read forwarded
}

# The second run empties the same queue through the faster action.
@test "rsyslog: the script's backlog of 50,000 messages is saved at a stop" {
	at=$(free_port)
	bk-add -q -m started burst.script
	recipe 1 >bk.conf
	recipe 2 | sed 's/ syslog$/ burst.script/' >bk-syslog
	chmod +x bk-syslog
	burst_and_stop 50000
	on_port 3 >bk.conf
	start receiver bk-listen burst.forwarded "tcp://127.0.0.1:$at"
	wait_until 60 listens "$at"
	start_rsyslog
	wait_until 240 has_orders 50000 bk-read --match 'burst.*'
}

# start_unit OPTIONS [PORT]: starts the command of bk-listen.service on the port $at and on
# PORT. systemd-socket-activate takes the place of systemd.
start_unit() {
	local unit=$top/bk-add/units/bk-listen
	grep -x Accept=no "$unit.socket"
	start systemd systemd-socket-activate -E XDG_STATE_HOME -E "OPTIONS=$1" \
	    -l "$(sed -n "s/:5140$/:$at/; s/^ListenStream=//p" "$unit.socket")" \
	    ${2:+-l "127.0.0.1:$2"} -E "$(sed -n 's/%%/%/; s/^Environment=//p' "$unit.service")" \
	    sh -c "$(sed -n 's,^ExecStart=[^ ]*/,exec ,p' "$unit.service")"
	wait_until 60 listens "${2:-$at}"
}

@test "Receive syslog: the unit stores in the host's log, with its options" {
	at=$(free_port)
	recipe 1 | grep -x 'systemctl enable --now bk-listen.socket'
	start_unit '--host web1'
	on_port 1 | sed 1d | bash -e
	wait_until 60 has hello received.web1
}

@test "Receive HTTP as a service: the unit accepts an address among its options" {
	local url options n=0
	at=$(free_port) url=http://127.0.0.1:$(free_port)
	for options in "$(recipe | sed -n "s/8514/${url##*:}/; s/^echo OPTIONS=\([^ ]*\).*/\1/p")" \
	    "--skip-empty $url --framing lines"; do
		start_unit "$options" "${url##*:}"
		curl -sSf --noproxy '*' -m 60 --data-binary $((n + 1)) "$url"
		socat -t 60 - "TCP:127.0.0.1:$at" <<<$((n + 2))
		n=$((n + 2))
		stop systemd
	done
	bk-read "received.$(uname -n)" | cmp - <(seq 4)
	run -64 bk-listen in - ftp://127.0.0.1:21
	[[ $output = *"'ftp://127.0.0.1:21' is not tcp://HOST:PORT"* ]]
}

# start_nginx LINE...: starts nginx with these lines in its section "http".
start_nginx() {
	cat >nginx.conf <<-END
		daemon off; master_process off; pid nginx.pid;
		events {}
		http {
			$(printf '%s_temp_path temp; ' client_body proxy fastcgi uwsgi scgi)
			$(printf '%s\n' "$@")
		}
	END
	start nginx nginx -e stderr -p "$dir" -c nginx.conf
}

# has_pages N: the log has one line for each of the pages 1 to N.
has_pages() {
	bk-read "received.$(uname -n)" | sed -n 's,.*"GET /\([0-9]*\) HTTP/1.1" 204 .*,\1,p' |
	    cmp -s - <(seq "$1")
}

@test "Receive syslog: the access log of nginx continues after a restart of each side" {
	local restarted n=0 web=(curl -sf -m 60 --noproxy '*' --unix-socket web)
	at=$(free_port)
	for restarted in both receiver nginx; do
		if [ $restarted != nginx ]; then
			restart_receiver bash -c "exec $(on_port 2)"
			echo ready | socat -t 60 - "TCP:127.0.0.1:$at"
		fi
		if [ $restarted != receiver ]; then
			[ $restarted = both ] || stop nginx
			start_nginx "$(on_port 3)" 'server { listen unix:web; return 204; }'
			wait_until 60 "${web[@]}" http://localhost/ready
		fi
		"${web[@]}" "http://localhost/[$((n + 1))-$((n + 50))]"
		wait_until 60 has_pages $((n += 50))
	done
}

@test "Receive syslog: rsyslog loses nothing through restarts of each side" {
	forwards_through_restarts 4
}

@test "Receive syslog: the lines that admit a network are valid in the unit" {
	cat "$top/bk-add/units/bk-listen.socket" <(recipe 5) >bk-listen.socket
	sed "s,/usr/local/bin,$build/bin," "$top/bk-add/units/bk-listen.service" >bk-listen.service
	grep '^ListenStream=10\.' bk-listen.socket
	verify_units ./bk-listen.socket
}

on_http_port() {
	recipe "$1" | sed "s/8514/$at/; s,/etc/nginx,$dir,"
}

is_connected() {
	[ -n "$(ss -Htn state all exclude listening "sport = :$at")" ]
}

@test "Send over HTTP: curl repeats a file until it is stored, through restarts of each side" {
	local receiver sender
	at=$(free_port)
	receiver=(bash -c "exec $(on_http_port 1 | sed 's/&$//; q')")
	sender=(env no_proxy='*' bash -c "exec $(on_http_port 1 | sed 1d)")
	seq 1000 >app.log
	new_cluster
	start_bookies 2
	start curl "${sender[@]}"
	wait_until 60 grep -q 'Will retry' curl.log
	stop curl
	# The first receiver cannot store anything.
	stop b1
	stop b2
	restart_receiver "${receiver[@]}"
	start curl "${sender[@]}"
	wait_until 60 is_connected
	stop receiver KILL
	start_bookies 2
	restart_receiver "${receiver[@]}"
	await curl
	[ "$status" -eq 0 ]
	bk-read web | cmp - app.log
}

# Debian's syslog-ng conflicts with rsyslog, so its packages are only unpacked.
unpack_syslog_ng() {
	local deb
	apt-get -qq download syslog-ng-{core,mod-http} libivykis0 libnet1 libpcre3 libwrap0 \
	    libjson-c5 libglib2.0-0
	for deb in *.deb; do dpkg-deb -x "$deb" ng; done
}

has_sent() {
	[ "$(bk-read ng | grep -o 'line [0-9]*$' | sort -u | wc -l)" -ge "$1" ]
}

has_got_503() {
	[ "$(grep -c "status_code='503'" ng.log)" -ge "$1" ]
}

# bats test_tags=release
@test "Send over HTTP: syslog-ng loses nothing through restarts and kills" {
	local victim n=0 libraries=("$dir"/ng/{usr/,}lib/"$(uname -m)"-linux-gnu "$dir/ng/usr/lib/syslog-ng")
	at=$(free_port)
	local receiver=(bk-listen -E 1 ng "http://127.0.0.1:$at")
	unpack_syslog_ng
	new_cluster
	start_bookie b1
	start receiver "${receiver[@]}"
	cat >ng.conf <<-END
		@version: 3.38
		$(on_http_port 2)
		log {
		    source { file("$dir/lines" flags(no-parse) log-iw-size(2000)); };
		    destination(bk);
		    flags(flow-control);
		};
	END
	touch lines
	local sender=(env no_proxy='*' LD_LIBRARY_PATH="$(IFS=: && echo "${libraries[*]}")"
	    ng/usr/sbin/syslog-ng -Fe --no-caps --module-path "$(echo "$dir"/ng/usr/lib/syslog-ng/3.*)"
	    -f "$dir/ng.conf" -R "$dir/ng.state" -p "$dir/ng.pid" -c "$dir/ng.ctl")
	start ng "${sender[@]}"
	for victim in receiver:TERM ng:TERM receiver:KILL b1:KILL; do
		seq -f 'line %.0f' $((n + 1)) $((n + 50000)) >>lines
		wait_until 120 has_sent $((n + 1))
		stop "${victim%:*}" "${victim#*:}"
		n=$((n + 50000))
		case $victim in
		receiver:*) start receiver "${receiver[@]}" ;;
		ng:*) start ng "${sender[@]}" ;;
		esac
	done
	echo "line $((++n))" >>lines
	# syslog-ng drops a batch after three attempts with some other statuses.
	wait_until 120 has_got_503 5
	start_bookie b1
	wait_until 240 has_sent "$n"
}

@test "HTTP behind nginx: bodies of 2 MB are stored through restarts, but only with the password" {
	local tls send
	at=$(free_port) tls=$(free_port)
	send=(curl -s -m 120 --noproxy '*' --cacert ca.pem -o /dev/null -w '%{http_code}'
	    --data-binary @app.log "https://127.0.0.1:$tls")
	seq 300000 >app.log
	"$top/t/lib/shell/make-cert" ca bk
	printf '%s\n' secret secret | setsid -w bash -c "$(on_http_port 2)"
	local server=('access_log off;' "$(on_http_port 1 | sed "s/8443/127.0.0.1:$tls/")")
	restart_receiver bk-listen proxied "http://127.0.0.1:$at"
	start_nginx "${server[@]}"
	wait_until 60 listens "$tls"
	[ "$("${send[@]}")" = 401 ]
	[ "$("${send[@]}" -u ann:wrong)" = 401 ]
	[ "$("${send[@]}" -u ann:secret)" = 200 ]
	stop receiver
	# Senders repeat a body after a 5xx status.
	[ "$("${send[@]}" -u ann:secret)" = 502 ]
	restart_receiver bk-listen proxied "http://127.0.0.1:$at"
	[ "$("${send[@]}" -u ann:secret)" = 200 ]
	stop nginx
	start_nginx "${server[@]}"
	wait_until 60 listens "$tls"
	[ "$("${send[@]}" -u ann:secret)" = 200 ]
	stop receiver
	bk-read proxied | cmp - <(cat app.log app.log app.log)
}
