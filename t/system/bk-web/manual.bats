#!/usr/bin/env bats
# Runs the examples of bk-web(1) and bk-tour(7), including the configuration of nginx.
# t/install/systemd/web.bats runs the units.
# files: in memory

# shellcheck disable=SC2016,SC2034,SC2154 # inner shells; variables of the helpers
load ../../lib/shell/common
load ../../lib/shell/examples
load ../../lib/shell/web-server

finds_entry() {
	[ "$(query read '{"options":[["find","7f3a"]],"logs":["app"]}' | jq -r 'objects.payload')" = \
	    'request 7f3a' ]
}

@test "the examples print an address that searches the logs" {
	local example at
	bk-add -q -m 'request 7f3a' app
	at=$(free_port)
	for example in "$(page_block bk-web.1 1 | commands | tr -d '&')" \
	    "$(grep '^\.Ss Asking by time' -A 40 "$top/man/bk-tour.7" | grep -oP '^\.Ql \Kbk-web')" \
	    "$(page_block bk-web.1 2 | commands | sed "s/8080/$at/")"; do
		start_web sh -c "exec $example"
		finds_entry
		stop web
	done
	[ "$site" = "http://127.0.0.1:$at/" ]
}

# serves_through_nginx LOCATION
serves_through_nginx() {
	local at anonymous
	at=$(free_port)
	bk-add -q -m 'request 7f3a' app
	start_web bk-web --listen "unix:$dir/socket"
	"$top/t/lib/shell/make-cert" ca bk DNS:logs.test
	display bk-web.1 EXAMPLES 1 | sed -n 's,/etc/nginx/,,; s/passwd -apr1/& -stdin/p' >script
	sh -e script <<<secret
	cat >nginx.conf <<-END
		daemon off; master_process off; pid nginx.pid;
		events {}
		http {
			access_log off;
			$(printf '%s_temp_path temp; ' client_body proxy fastcgi uwsgi scgi)
			$(display bk-web.1 EXAMPLES 2 | sed "s,443,127.0.0.1:$at,; s,/etc/nginx,$dir,
			    s,/run/bk-web.socket,$dir/socket,; s,location /bk/,location $1,")
		}
	END
	start nginx nginx -e stderr -p "$dir" -c nginx.conf
	wait_until 60 listens "$at"
	site=https://logs.test:$at$1
	anonymous=(curl -sS -N --noproxy '*' -m 120 --cacert ca.pem --resolve "logs.test:$at:127.0.0.1")
	client=("${anonymous[@]}")
	[ "$(query logs '{}' -o /dev/null -w '%{http_code}')" = 401 ]
	[ "$(query logs '{}' -o /dev/null -w '%{http_code}' -u ann:wrong)" = 401 ]
	client+=(-u ann:secret)
	"${client[@]}" -L "${site%/}" | cmp - "$top/bk-read/bk-web/page/index.html"
	finds_entry
	token='' is_refused 403 token query logs '{}'
	for version in --http1.1 --http2; do
		client+=("$version")
		start_query follower '{"options":[["follow-name"]],"logs":["app"]}'
		wait_until 60 grep -q 7f3a follower.out
		bk-add -m "new$version" app
		wait_until 60 grep -q "new$version" follower.out
		has_searches 1
		stop follower
		wait_until 60 has_searches 0
	done
}

@test "nginx adds TLS and logins below a path, streams a follower and ends it" {
	serves_through_nginx /bk/
	node "$BATS_TEST_DIRNAME/browser.mjs" behindProxy "${site/logs.test/127.0.0.1}"
}

@test "the same configuration of nginx works at the root" {
	serves_through_nginx /
}
