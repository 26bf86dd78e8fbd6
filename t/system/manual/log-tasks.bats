#!/usr/bin/env bats
# Runs the recipes of bk-recipes(7) that import, query, rename and delete logs. Each test has
# its own cluster, and computes the expected result without the programs under test.
# limit: 200 s
# suite: ops
# files: in memory

# shellcheck disable=SC2154 # variables of bats and of common.bash
load ../../lib/shell/common
load ../../lib/shell/examples
load ../../lib/shell/journal
load ../../lib/shell/recipes

# follow [N]: runs a display, with the test's folder in place of the system's.
follow() {
	recipe "$@" | sed -E "s,/var/(log|lib)/,$dir/,g" >script
	[ -s script ] && timeout 120 bash -e script
}

# trace SECOND TEXT: prints an entry of three lines, dated that long after 1 March 2025.
trace() {
	TZ=UTC printf '%(%FT%TZ)T %s\n  at %s\n  at main\n' $((1740787200 + $1)) "$2" "$2"
}

# rotated_files FILE: writes the file and three rotated versions, two of them over a week old.
rotated_files() {
	trace 1 "oldest of $1" | gzip >"$1.3.gz"
	trace 2 "older of $1" | gzip >"$1.2.gz"
	trace 3 "recent of $1" | gzip >"$1.1.gz"
	trace 4 "current of $1" >"$1"
	touch -d '30 days ago' "$1.3.gz"
	touch -d '170 hours ago' "$1.2.gz"
	touch -d '166 hours ago' "$1.1.gz"
}

# all_lines FILE: prints what rotated_files has written, and any lines added since.
all_lines() {
	zcat -f "$1".{3,2,1}.gz "$1"
}

@test "Import old logs: TZ gives the time zone of the lines" {
	local setting
	setting=$(plain bk-recipes.7 | grep -o -m 1 'TZ=[A-Z]*')
	echo '2025-03-09 14:30:00 wanted' >app.log
	TZ=CET-1 env "$setting" bk-ship app app.log
	[ "$(bk-read -o '%T{iso}' app)" = 2025-03-09T14:30:00.000Z ]
}

@test "Import only recent files: old files stay out, also in later runs" {
	mkdir app
	rotated_files app/web.log
	rotated_files 'app/my worker.log'
	trace 0 retired >app/retired.log
	touch -d '30 days ago' app/retired.log
	zcat -f app/{'my worker',web}.log{.1.gz,} >expected
	follow
	follow
	bk-read --match 'app.*' | cmp - expected

	# The excluded names now belong to files with new lines.
	trace 5 late | tee -a expected >>app/web.log
	for n in 3 2 1; do mv app/web.log.{$n,$((n + 1))}.gz; done
	gzip <app/web.log >app/web.log.1.gz
	rm app/web.log
	trace 6 new | tee -a expected >app/web.log
	bk-ship --exclude retired.log 'app.%h.%f' "$dir/app/*.log"
	bk-read --match 'app.*' | cmp - expected
}

@test "Import only recent files: brackets in names and symbolic links change nothing" {
	mkdir real
	ln -s real app
	trace 1 old | tee 'app/web[1].log' 'app/web*.log' 'app/a\b.log' >outside
	ln -s ../outside app/linked.log
	touch -d '30 days ago' app/*.log
	trace 2 recent | tee expected >app/web1.log
	follow
	bk-read --match 'app.*' | cmp - expected
}

@test "Undo an import: only its logs go, and a corrected import stores each line once" {
	mkdir app
	rotated_files app/web.log
	rotated_files app/debug.log
	bk-add -m kept apple
	for host in one two; do bk-ship --host $host 'app.%h.%f' 'app/*.log'; done
	recipe | sed -n 1p | bash -e >listed
	[ "$(xargs <listed)" = "$(echo app.{one,two}.{debug,web}.log)" ]
	[ "$(bk-ledger list --names | wc -l)" = 5 ]
	# The deletion asks for confirmation on a terminal.
	recipe >script
	echo y | timeout 120 script -qec 'bash -e script' /dev/null
	[ "$(bk-ledger list --names -o '%n\n')" = apple ]
	bk-ship --host one --exclude debug.log 'app.%h.%f' 'app/*.log'
	bk-read --match 'app.*' | cmp - <(all_lines app/web.log)
}

@test "Rename a log: entries, times and limits move, and the shipper continues" {
	rotated_files app.log
	bk-ship --keep-time 30d app app.log
	bk-add -m taken shop
	run -73 follow
	bk-read app | cmp - <(all_lines app.log)
	bk-ledger delete -y shop
	follow
	run ! follow
	[ "$(bk-ledger logs -o '%n %a\n')" = "shop $((30 * 86400000))" ]
	trace 5 new >>app.log
	bk-ship shop app.log
	bk-read shop | cmp - <(all_lines app.log)
	[ "$(bk-read -o '%T\n' shop)" = "$(seq -f '174078720%g000' 5)" ]
}

@test "Docker logs: each container's file is followed into its own log" {
	local id text
	for text in web db; do
		id=$(sha256sum <<<$text | cut -c 1-64)
		mkdir -p "docker/containers/$id"
		echo '{}' >"docker/containers/$id/config.v2.json"
		jq -cn --arg log $text '{log: "\($log)\n", stream: "stdout",
		    time: "2025-03-09T14:05:07.25Z"}' >"docker/containers/$id/$id-json.log"
	done
	recipe | sed "1s/^/exec /; s,/var/lib/,$dir/," >script
	start shipper bash -e script
	has_both() { bk-read --match 'docker.*' | cmp - <(cat docker/containers/*/*-json.log); }
	wait_until 60 has_both
	stop shipper
	[ "$(bk-ledger list --names | wc -l)" = 2 ]
	[ "$(bk-read --match 'docker.*' -o '%T{iso}\n' | uniq)" = 2025-03-09T14:05:07.250Z ]
}

# request MINUTE STATUS PATH ID: prints an access line that ends with a request's id.
request() {
	printf '::1 - - [01/Mar/2025:14:%s:00 +0000] "GET %s HTTP/1.1" %s 502 "-" "-" request_id=%s\n' \
	    "$1" "$3" "$2" "$4"
}

@test "Investigate an incident: the errors are counted, and their requests are found" {
	export TZ=UTC FAKETIME_DONT_FAKE_MONOTONIC=1
	{ request 19 200 / a && request 20 502 /pay b && request 26 500 /pay c; } |
	    bk-add -q --line-time web.1
	{ request 20 503 '/?q' d && request 21 404 /pay e; } | bk-add --line-time web.2
	echo '2025-03-01T14:20:02Z request b failed' | tee later | bk-add --line-time app.1
	printf '2025-03-01T14:20:01Z request %s failed\n' c d | bk-add --line-time app.2
	recipe 1 >script
	with_clock '2025-03-01 14:30:30' bash -e script >counts
	[ "$(grep -c ^2025 counts)" = 61 ]
	diff - <(grep -v $'\t0$' counts | tr '\t' ' ') <<-'END'
		2025-03-01T14:20:00+00:00 2
		2025-03-01T14:26:00+00:00 1
		2 web.1 /pay
		1 web.2 /
	END
	request 22 500 /pay - | bk-add -q --line-time web.2
	echo '2025-03-01T14:20:03Z request - succeeded' | bk-add -q --line-time app.1
	recipe 2 >script
	[ "$(with_clock '2025-03-01 14:30:30' bash -e script | cut -d ' ' -f 3 | xargs)" = 'd b' ]
}

# cron_mail: prints what the jobs of the recipe's crontab print, when run as cron runs them.
cron_mail() {
	local variables
	mapfile -t variables < <(recipe | grep '^[A-Z]*=' | grep -v ^PATH)
	recipe | sed -n 's/^\*\/5 \* \* \* \* *//p' >script
	env "${variables[@]}" sh script 2>&1
}

@test "Alert on errors or silence: cron mails only beyond the threshold, and when the log is silent" {
	recipe >lines
	crontab -n lines
	run -1 grep % lines
	printf '%s status=500\n' "$(date -d '16 minutes ago' -Is)"{,,} | bk-add -q --line-time web
	[ "$(cron_mail)" = 'web is silent' ]
	{ seq -f 'n=%g status=502' 100 && seq -f 'n=%g status=200 bytes=502' 9; } | bk-add web
	prints_nothing cron_mail
	seq -f 'n=%g status=500' 101 | bk-add web
	[ "$(cron_mail)" = '101 errors' ]
	prints_nothing cron_mail
	bk-ledger delete -y web
	[[ $(cron_mail) = *'web: '* ]]
}

# scrape_web FOLDER: runs the recipe's cron job, and saves what the node exporter then serves.
scrape_web() {
	PATH=$dir:$PATH sh -c "$(recipe 2 | sed -n 's/^\(\* \)\{5\}//p')"
	mkdir -p "$1"
	wait_until 60 curl -sf --noproxy '*' -m 20 -o "$1/node:n1" "http://$exporter/metrics"
	grep -qx 'node_textfile_scrape_error 0' "$1/node:n1"
}

# web_alerts: prints the alerts that fire if the second scrape follows the first for 40 minutes.
web_alerts() {
	python3 "$top/t/lib/python/firing_alerts.py" before after 40 rules.yml >firing &&
	    tr -d '\n' <firing
}

# next_run: dates the first scrape's file a minute back, as if cron had written it then.
next_run() {
	awk '/^node_textfile_mtime/ { $2 = sprintf("%.0f", $2 - 60) } 1' after/node:n1 >before/node:n1
	scrape_web after
}

@test "Dashboards and alerts with Prometheus: errors, a silent host and a stopped job fire" {
	local exporter
	exporter=127.0.0.1:$(free_port)
	mkdir textfiles before
	recipe 1 | sed "s,/var/lib/prometheus/node-exporter,$dir/textfiles," >web-metrics
	chmod +x web-metrics
	recipe 2 | crontab -n -
	recipe 3 >rules.yml
	start node prometheus-node-exporter --web.listen-address="$exporter" \
	    --web.disable-exporter-metrics --collector.disable-defaults \
	    --collector.textfile --collector.textfile.directory=textfiles
	{ seq -f 'status=200 request_time=%gms' 95 && seq -f 'status=502 request_time=%gms' 96 100; } |
	    bk-add -q web.1
	echo 'status=200 request_time=2s' | bk-add web.2
	prints_nothing scrape_web after
	diff - <(grep ^web_ after/node:n1) <<-'END'
		web_errors{log="web.1"} 5
		web_p50_seconds{log="web.1"} 0.05
		web_p50_seconds{log="web.2"} 2
		web_p99_seconds{log="web.1"} 0.099
		web_p99_seconds{log="web.2"} 2
		web_requests{log="web.1"} 100
		web_requests{log="web.2"} 1
	END
	next_run
	prints_nothing web_alerts
	cp after/node:n1 before
	[ "$(web_alerts)" = WebHostSilent ]

	echo status=500 | bk-add web.1
	next_run
	[ "$(web_alerts)" = WebErrors ]
	seq -f 'status=200 request_time=%gs' 100 | bk-add web.1
	bk-ledger delete -y web.2
	echo "$(date -d '6 minutes ago' -Is) status=500 request_time=1s" | bk-add --line-time web.2
	next_run
	[ "$(web_alerts)" = WebHostSilent ]
	next_run
	prints_nothing web_alerts
	BK_CLUSTER=local:$dir/absent next_run
	[ "$(web_alerts)" = WebHostSilent ]
	[ "$(ls textfiles)" = web.prom ]
}

@test "Newest entries of all hosts: twenty whole entries are printed in time order" {
	local n host
	for n in {1..90}; do
		# One host is busy, one is quiet, and one fell silent long ago.
		host=$((n < 30 ? 3 : n % 7 ? 1 : 2))
		trace "$n" "request $n" >>$host.log
		((n <= 70)) || echo "app.$host: $(trace "$n" "request $n")" >>expected
	done
	for host in 1 2 3; do bk-ship app.$host $host.log; done
	follow | cmp - expected

	for n in {1..30}; do trace $((n - 100)) ancient; done >archive
	bk-ship app.1 archive
	recipe | sed '1s/-n 20/--since 2025-02-01/' | bash -e | cmp - expected
}

@test "Remove a logged secret: no log has it, the rest is kept, and it is not shipped again" {
	rotated_files app.log
	all_lines app.log >clean
	trace 5 password=xhunter2x >>app.log
	trace 6 after | tee -a clean >>app.log
	bk-ship app app.log
	bk-add -m harmless other
	bk-ledger index app
	[ "$(bk-ledger logs -o %i app)" -gt 0 ]
	[ "$(follow 1)" = $'1\tapp' ]
	follow 2
	follow 2
	trace 7 new | tee new >>app.log
	bk-ship app app.log
	prints_nothing follow 1
	bk-read app | cmp - new
	bk-read app.clean | cmp - clean
	[ "$(bk-read -o '%T\n' app.clean)" = "$(printf '174078720%s000\n' 1 2 3 4 6)" ]
	[ "$(bk-ledger logs -o %I app)" = 0 ]
}

@test "Remove a logged secret: nothing is deleted if the copy fails" {
	bk-ledger keygen key
	printf '%s\n' hunter2 kept | bk-add --seal key app
	run -77 follow 2
	[ "$(bk-read --seal key app | xargs)" = 'hunter2 kept' ]
	bk-ledger delete -y --match 'app.*'
	recipe 2 | sed -E 's/bk-(read|add)/& --seal key/' | timeout 120 bash -e
	[ "$(bk-read --seal key app app.clean)" = kept ]
}

@test "Remove a logged secret: a shell without pipefail deletes nothing" {
	printf '%s\n' hunter2 kept | bk-add app
	# Like an interactive sh, this shell continues after it has refused the option.
	{ echo 'set() { return 2; }'; recipe 2; } >script
	run -2 timeout 120 bash script
	[ "$(bk-read app | xargs)" = 'hunter2 kept' ]
}

@test "Remove a logged secret: retention limits take nothing from the copy" {
	bk-ledger create --keep-count 1 app
	seq -f '%01000g' 400 >clean
	{ echo hunter2; cat clean; } | bk-add app
	echo 'keep-size 64K' >limits
	BK_CONFIG=$dir/limits follow 2
	bk-read app.clean | cmp - clean
	prints_nothing bk-read app
}

# bats test_tags=root
@test "Remove a logged secret: a journal's secret is not shipped again" {
	local shipper
	shipper=$(plain bk-recipes.7 | tr -s '\n ' ' ' | grep -o 'bk-journal app')
	start_journald
	journal_say hunter2
	journal_say kept
	(with_journal bk-journal app)
	recipe 2 | sed "s,bk-add app </dev/null,$shipper," >script
	(with_journal timeout 120 bash -e script)
	journal_say new
	(with_journal bk-journal app)
	prints_nothing follow 1
	[ "$(bk-read app.clean app | jq -r .MESSAGE | grep -xE 'kept|new' | xargs)" = 'kept new' ]
}

# spares_running_writer N: the display changes nothing while the log "app" has a writer.
spares_running_writer() {
	echo line >app.log
	start shipper bk-ship -F app app.log
	wait_until 60 has line app
	run -75 follow "$1"
	[ "$(bk-ledger logs -o '%n %e\n')" = 'app 1' ]
}

@test "Rename a log: nothing is copied while the writer runs" {
	spares_running_writer 1
}

@test "Remove a logged secret: nothing is copied while the writer runs" {
	spares_running_writer 2
}

@test "Leave out health checks and secrets: times and ids stay" {
	cat >expected <<-'END'
		"GET /healthzone HTTP/1.1" 200 "Authorization: Bearer ***********" 17
		postgres://ann:******@db:5432/shop redis://:***@cache
		"GET /login?user=ann&password=******&next=1 HTTP/1.1"
		{"a":"\"GET /?x\u0026password=****\u0026y","b":"\nBearer ******","c":"db:\/\/u:**@h"}
		{"a":"\"GET /?password=***","b":"/?auth=Bearer%20**&amp;password=**"}
		card=**************** or *******************, *************** or *****************.
		**************** "card:\n****************\u003e***************" card%3D****************%26
		1740787200 1740787200123 1740787200123456 1740787200123456789 20250301120000 0.4111111111111111
		2025-03-01 12:00:00 2025030112000012 41111111-1111-1111-1111-411111111111 a4111111111111111
		{"url":"http://host:8080","mail":"ann@example.org"} http://host:8080/a@b 4111 1111 1111 order 41111111111
	END
	cat - <(tail -n +8 expected) >access.log <<-'END'
		"GET /healthz HTTP/1.1" 200
		"GET /healthzone HTTP/1.1" 200 "Authorization: Bearer eyJ.a-b_c/=" 17
		postgres://ann:p@s:s1@db:5432/shop redis://:abc@cache
		"HEAD /readyz?verbose HTTP/1.1" 200
		"GET /login?user=ann&password=s3%20t&next=1 HTTP/1.1"
		{"a":"\"GET /?x\u0026password=a\\b\u0026y","b":"\nBearer ab\/cd","c":"db:\/\/u:pw@h"}
		{"a":"\"GET /?password=a\"","b":"/?auth=Bearer%20ab&amp;password=cd"}
		card=4111111111111111 or 5500-0000-0000-0004, 378282246310005 or 3782 822463 10005.
		4111111111111111 "card:\n4111111111111111\u003e378282246310005" card%3D4111111111111111%26
	END
	follow
	bk-read "web.$HOSTNAME" | diff expected -
}
