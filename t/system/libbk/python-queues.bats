#!/usr/bin/env bats
# Workers, headers, delays, patterns and times in the Python package.
# limit: 300 s
# suite: ops

load ../../lib/shell/common
load ../../lib/shell/library

# This interpreter finds gevent and eventlet.
python=$top/build/venv/bin/python3
readme=$top/lib/api/python/README.md

start_servers() {
	export PYTHONPATH=$top/lib/api/python LD_LIBRARY_PATH=$build/lib
	export PYTHONDONTWRITEBYTECODE=1 EVENTLET_NO_GREENDNS=yes
	new_cluster
	start_bookies 3
	start_hub h1 --region east
}

# succeeds PROGRAM ARGUMENT...: runs a program of t/system/libbk/bindings.
succeeds() {
	timeout -s KILL 250 "$python" "$top/t/system/libbk/bindings/$1" "${@:2}" 2>errors ||
	    fail "$*: $(<errors)"
	! grep -E 'never (awaited|retrieved)|Exception i[ng]' errors >&2
}

has_lag() {
	[ "$(hub-sub -s billing --lag orders)" = "$1" ]
}

@test "Python and hub-pub share their unique ids" {
	start_servers
	succeeds topics.py unique
	[ "$(hub-pub --unique b -m again -o %i t)" = 3 ]
}

@test "Python raises an error for a message that nobody would get, or that is not sealed" {
	local program='import bk; bk.connect().publish("t", b"x")'
	start_servers
	run -1 "$python" -c "$program"
	[[ $output = *'NotStoredError: '*'no subscriber'*lossy* ]]
	BK_LOSSY=1 "$python" -c "$program"
	"$python" -c 'import bk; bk.connect().write_topic("t", lossy=True).append(b"x")'
	bk-ledger keygen key
	"$python" -c 'import bk; bk.connect(seal="key").subscribe("t", "x").close()'
	run -1 "$python" -c "$program"
	[[ $output = *'NotStoredError: '*'only encrypted messages'* ]]
	"$python" -c 'import bk; bk.connect().subscribe("t", "x").close()'
	run -77 hub-pub -m x t
}

@test "Python's consumers mark an existing subscription as sealed only by decrypting" {
	local method
	start_servers
	bk-ledger keygen key
	for method in subscribe work; do
		hub-sub -s x -c 0 $method
		hub-pub --seal key -m one $method
		bk-ledger keygen "wrong.$method"
		run -1 "$python" -c "import bk; next(iter(bk.connect(seal='wrong.$method').$method('$method', 'x')))"
		hub-pub -m two $method
		hub-sub -s x -c 0 --seek end -y $method
		hub-pub --seal key -m three $method
		"$python" -c "
import bk
with bk.connect(seal='key').$method('$method', 'x') as consumer:
    next(iter(consumer))"
		run -77 hub-pub -m four $method
	done
}

@test "Python exchanges headers with the commands, and its items stay plain tuples" {
	start_servers
	hub-sub -s me -c 0 news
	echo first | hub-pub --header from=shell news
	succeeds topics.py details >region
	[ "$(<region)" = east ]
	[ "$(hub-sub -s me -c 1 -o '%s %h' news)" = 'last from=python' ]
}

@test "a requeued job has its first id and its key in Python" {
	local id key
	start_servers
	hub-sub -s billing -c 0 orders
	hub-pub -m job orders
	key=$(hub-sub -s billing --peek -o %K orders)
	for id in 1 2 3; do
		timeout 120 "$python" - >ids <<-'EOF'
		import bk
		with bk.connect().work("orders", "billing", dead_letter="dead") as worker:
		    job = worker.take()
		    print(job.id, job.first_id, job.key)
		    job.reject()
		EOF
		[ "$(<ids)" = "$id 1 $key" ]
		hub-sub --requeue all dead
	done
	seq 2 | hub-pub orders
	timeout 120 "$python" - >ids <<-'EOF'
	import bk
	with bk.connect().subscribe("orders", "billing") as orders:
	    items = [orders.read() for _ in range(3)]
	print([(item.id, item.first_id) for item in items])
	EOF
	[ "$(<ids)" = '[(4, 1), (5, 5), (6, 6)]' ]
}

@test "a dead letter has the key of its job in bk and bk.aio" {
	local key
	start_servers
	hub-sub -s billing -c 0 orders
	seq 2 | hub-pub orders
	key=$(hub-sub -s billing --peek -o '%K\n' orders | tail -n 1)
	hub-sub -s billing --drain --dead-letter dead orders -- sh -c 'grep 1 || exit 65'
	timeout 120 "$python" - >keys <<-'EOF'
	import asyncio
	import bk.aio
	async def main():
	    async with bk.aio.connect() as cluster, cluster.work("dead", "dead-letter") as worker:
	        print((await worker.take()).key)
	asyncio.run(main())
	with bk.connect().work("dead", "dead-letter") as worker:
	    print(worker.take().key)
	EOF
	[ "$(xargs <keys)" = "$key $key" ]
}

@test "after a restore, a job has the same key in Python as in hub-sub" {
	start_servers
	stop h1
	start_hub h1 --restored
	hub-sub -s billing -c 0 orders
	hub-pub -m job orders
	hub-sub -s billing --peek -o '%K\n' orders >expected
	[[ $(<expected) = orders:1.* ]]
	timeout 120 "$python" - >keys <<-'EOF'
	import bk
	with bk.connect().work("orders", "billing", dead_letter="dead") as worker:
	    job = worker.take()
	    print(job.key)
	    job.key = 7  # A program may have used the name for its own value.
	    assert job.key == 7
	    job.reject()
	EOF
	cmp keys expected
	hub-sub -s dead-letter --peek -o '%K\n' dead | cmp - expected
}

@test "a stale finish in Python names its real cause" {
	start_servers
	timeout 120 "$python" - >cause <<-'EOF'
	import time
	import bk
	with bk.connect() as cluster, cluster.work("t", "s", time_limit=0.1) as worker:
	    cluster.publish("t", b"job")
	    overdue = worker.take()
	    worker.take().finish()
	    while cluster.lag("t", "s"):
	        time.sleep(0.05)
	    try:
	        overdue.finish()
	    except bk.StaleError as error:
	        print(error)
	EOF
	grep finished cause
}

@test "Python delays messages, and refuses invalid headers, times and settings" {
	start_servers
	succeeds topics.py mistakes
	succeeds topics.py delays
}

@test "Python keeps the headers of each submitted message, with threads and a full queue" {
	start_servers
	succeeds topics.py drafts
}

@test "Python subscribes to patterns, lists logs, and starts at a time" {
	start_servers
	succeeds topics.py logs
	succeeds topics.py patterns
	succeeds topics.py starts
}

@test "a Python worker finishes, retries or rejects each job, and refuses stale answers" {
	local form
	start_servers
	for form in block handler threads; do succeeds jobs.py outcomes $form; done
	succeeds jobs.py answers
}

@test "a Python worker refuses a handler that would not run, and keeps its job" {
	start_servers
	succeeds jobs.py refusals
}

@test "KeyboardInterrupt and SystemExit hand Python's jobs back" {
	start_servers
	succeeds jobs.py interruptions
}

@test "a Python worker accepts a handler whose annotations cannot be evaluated" {
	start_servers
	succeeds jobs.py annotations
}

@test "a Python handler's own exit with a failure status counts as a try" {
	start_servers
	succeeds job_exits.py own
}

@test "every exception of a Python handler counts as a try, except the requests to stop" {
	start_servers
	succeeds job_exits.py exceptions
}

@test "a Python job that is finished late is neither given up nor reported by another worker" {
	start_servers
	succeeds jobs.py overtaken
}

@test "the hint of a Python worker requeues its encrypted job" {
	local cluster
	start_servers
	cluster=$BK_CLUSTER
	bk-ledger keygen key
	hub-sub -s billing -c 0 orders
	hub-pub --seal key -m job orders
	env -u BK_CLUSTER timeout 120 "$python" - "$cluster" 2>log <<-'EOF'
	import sys
	import bk
	with bk.connect(cluster=sys.argv[1]) as cluster:
	    with cluster.work("orders", "billing", seal="key", dead_letter="dead") as worker:
	        worker.take().reject()
	EOF
	has_lag 0
	env -u BK_CLUSTER bash -c "$(sed -n 's/.*to run it again, type: //p' log)"
	has_lag 1
}

@test "an exit from a signal handler hands Python's job back, whatever its status" {
	start_servers
	succeeds job_exits.py signals
	succeeds job_exits.py green_signals gevent
	succeeds job_exits.py green_signals eventlet
}

@test "a Python worker replaces overdue handlers, and stops without them" {
	local style
	start_servers
	for style in threads gevent aio; do succeeds overdue.py $style replaced; done
}

@test "the late return of a Python handler finishes its job, unless it was cancelled" {
	start_servers
	succeeds jobs.py late_returns
	succeeds overdue.py threads late
	succeeds jobs_aio.py late_returns
}

@test "a Python worker gives a job up after retry_for" {
	start_servers
	succeeds jobs.py retry_for
}

@test "too many overdue handlers end a Python worker, and its process can exit" {
	local style
	start_servers
	for style in threads gevent aio; do succeeds overdue.py $style bound; done
}

@test "Python replaces no handler with a default time limit, a concurrency of 1 or an answer" {
	local style
	start_servers
	for style in threads aio; do succeeds overdue.py $style kept; done
}

@test "a hundred idle Python threads rarely wake up" {
	local name names=({threads,gevent}-{run,take,read})
	start_servers
	for name in "${names[@]}"; do
		start "$name" "$python" "$top/t/system/libbk/bindings/idle.py" \
		    count "${name%-*}" "${name#*-}"
	done
	for name in "${names[@]}"; do
		await "$name"
		[ "$status" -eq 0 ]
	done
}

@test "idle Python threads notice a message, a stop and a close without polling" {
	start_servers
	succeeds idle.py wake
}

@test "the exit of Python hands back the job of a daemonic thread or child" {
	local place
	start_servers
	hub-sub -s me -c 0 jobs
	echo job | hub-pub jobs
	for place in thread child; do
		succeeds jobs.py exit_during_job $place
		succeeds jobs.py is_handed_back
	done
}

@test "a Python signal handler can interrupt or close a worker while it takes a job" {
	start_servers
	succeeds jobs.py interrupted_takes
}

@test "the failures of Python's jobs cannot feed a logging handler that publishes" {
	start_servers
	succeeds jobs.py feedback
	grep -F "failed in try 1: 'ValueError: two\\nlines'" errors
	succeeds jobs.py dead_letter_feedback
}

@test "a Python loop warns if unanswered jobs fill its window" {
	start_servers
	succeeds jobs.py forgotten
}

@test "a Python worker completes its running jobs if it cannot take another" {
	start_servers
	succeeds jobs.py failed_take
}

@test "a Python worker runs its handlers on the greenlets of gevent and eventlet" {
	start_servers
	succeeds jobs.py greenlets gevent
	succeeds jobs.py greenlets eventlet
}

@test "a worker of bk.aio awaits its handlers, and never finishes a cancelled job" {
	local name
	start_servers
	for name in outcomes concurrency cancellations time_limit; do
		succeeds jobs_aio.py $name
	done
}

@test "the Python README's examples of messages print what it shows" {
	start_servers
	code_block 'python messages' "$readme" >example.py
	"$python" example.py >printed
	code_block 'text messages' "$readme" | diff - printed
}

@test "the Python README's workers share a queue with hub-sub" {
	local name
	start_servers
	hub-sub -s billing -c 0 orders
	# This worker keeps one job, so that the examples get all others.
	echo held | hub-pub orders
	mkfifo release
	start shell hub-sub -s billing --shared -c 1 orders -- sh -c ': >held; cat release'
	wait_until 120 test -e held
	for name in loop tasks service; do
		code_block "python $name" "$readme" >$name.py
		start $name "$python" -u $name.py
		echo '{"total": 7}' | hub-pub orders
		wait_until 120 has_lag 1
		grep 7 $name.out
		[ $name = service ] || stop $name
	done
	echo '{"total": -1}' | hub-pub orders
	wait_until 120 has_lag 1
	hub-sub -s dead-letter -c 1 -o %h orders.dead | grep 'the total is negative'
	stop service
	[ "$status" -eq 0 ]
	echo >release
	wait_until 120 has_lag 0
}
