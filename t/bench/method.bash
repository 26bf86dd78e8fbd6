# method.bash: the text that precedes the table of results. Loaded by run.
# shellcheck shell=bash disable=SC2154

print_heading() {
	cat <<-END
	Benchmark results
	=================

	Commit:   $commit, measured on $(date -u +%F) by "make bench"
	$(describe_machine)

	END
}

# print_summary TABLE
print_summary() {
	cat <<-END
	Summary
	-------

	Less is better. The outcome is "no clear difference" if the confidence interval of the
	ratio includes 1. t/bench/summary.txt names the row behind each line.

	END
	awk -f t/bench/summary.awk "$1" t/bench/summary.txt && echo
}

print_method() {
	cat <<-END
	Method
	------

	Clients and servers share one machine. The function measure_NAME in t/bench/*.bash
	has the details of each row. A row has one copy of the data, unless it names more or
	is described otherwise below.

	A comparison alternates our programs with the reference for at least three rounds.
	Results and ratios are geometric means of the rounds. A target applies to the ratio if
	the row has one, and otherwise to the result. The last column gives the number of runs
	and the 95% confidence interval of that value (Student's t on the logarithms of the
	runs). A target is "met" or "MISSED" only if the whole interval agrees. Otherwise the
	row gets up to three times as many rounds, as far as $repeat_limit seconds allow, and is
	"unclear" if they do not decide it. A row without an interval comes from one run.

	An add counts once it is synced. The add throughput runs that do not involve Apache's
	programs end with SIGKILL of the bookies and read every acknowledged entry back. Redis
	syncs every write and gets its best pipeline depth. nats-server stores nothing, and
	delivers the same log lines as the hub. "Raw" is a minimal C loop on the same disk.
	The hub rows use $topics topics with ten subscriptions each. In the "library" rows,
	Apache's client and bookies get the best of five runs in the same JVMs.

	The Kafka rows run the real commands and kcat on an access log of $access_lines lines of
	108 bytes. They give Kafka's result first, so that their ratio is our advantage. In
	each round Kafka gets its best compression codec, and our commands the median of one
	run after each codec. "kafka3" has our default, three synced copies with an ack quorum
	of two, against three brokers with acks=all and min.insync.replicas=2. Kafka then
	waits for every replica that is in sync; it has no setting that waits for just two.
	"kafka" has one synced copy on each side. Its rows for /var/log use the machine's own
	logs, repeated to 200 MB.

	"jetstream" compares the hub with NATS JetStream, which syncs every write and is driven
	by its Go client. The ratio is our advantage. Both sides publish and consume 100000 lines.
	Four workers then acknowledge each job separately, ours through the pipes of hub-sub
	or as handlers of the Go module.

	"hub_bytes" counts both directions of each connection.

	"search" stores the log of t/bench/mixed_log.c, and indexes it. Processor times include
	the client and the server. VictoriaLogs gets ready-made JSON with each line in _msg, and
	rg searches eight zstd files. "search_large" has ten times the data behind the delay
	proxy, and does not count ZooKeeper's processor time.

	"many_ids" searches that log with --find-from, and includes the bookie's processor time.

	"fields" counts the paths of the failed requests in the logs of t/bench/request_log.c.
	VictoriaLogs unpacks the two fields from _msg, or has parsed all fields when storing.
	In the row for --stats, it computes the same seven figures for each path.

	"tally" counts the 76% of those JSON lines that have a status below 300, on two processors.
	The share is that of bk-read's main thread in its processor time, which limits what more
	processors can gain. The other processor times include the bookie.

	"web" requests the first entries and the chart from bk-web, and compares that with the same
	commands in a shell. It does not include the browser's drawing.

	"live" appends 200 lines of that log a second to a file that bk-ship -F follows. It counts
	the bookie's syncs and disk writes, and the loopback traffic with its TCP/IP headers. The
	delay from a line's write until bk-read -F prints it is measured in a separate run.

	"http" posts that log to bk-listen and to VictoriaLogs, and counts curl and the servers.
	Only we sync each body before the response, and only VictoriaLogs builds an index.

	"fleet" spreads 50 MB of that log over 30 files, and ships them in 144 runs of the README's
	cron line, with a flush of the bookie after each. The commands of the supplied timers run
	as in half a day, so the last six runs have no index. Processor times include the client,
	the bookie and ZooKeeper. rg searches one zstd file for each log. The disk and the count
	of ledgers include the index.

	"disk" divides 20 MB of that log into 20 files, and counts one copy's entry logs after the
	nightly compaction, without a word index. The bulk row has one bk-add for each file. The
	cron rows have 48 runs of bk-ship with a flush after each, and the live row also sends each
	entry by itself.

	"aged" counts the requests to ZooKeeper for 300 logs with 100 ledgers each, and with 10
	each. The lines are slightly unsorted, and the last ledgers are parked.

	"backup" has three copies of the access log, as one log or divided into 300 that one
	bk-ship stores. The allowed memory is 100 MB plus 4 kB for each ledger. Before the second
	backup, a closed and an open ledger each add a tenth to the data; these two are the
	reference. That backup's reads include the metadata and the earlier manifest. bk-ship
	parks its 300 ledgers, so their bookies are also asked where they end.

	"python" gives the processor time of a client's process for a million lines of that
	log. confluent-kafka does not compress, reports only failed
	deliveries, and consumes 500 lines per call. Our client compresses, and acknowledges
	every 500th line. In the row "ack", both receive and acknowledge one line at a time.
	To tag a line, each client publishes it with its number in a header.

	"python_jobs" runs one worker whose handler acknowledges each job separately. Both
	servers sync each published message, and neither worker waits for single
	acknowledgements. Each client has its own topic, which is subscribed and filled before
	the timing starts. The faster of the push and pull consumers of nats.py counts.

	"round_trips" counts the network round trips that a command waits for. ZooKeeper,
	three bookies and a hub are behind a proxy, and logs have three copies. The hub is
	next to its own bookie. A command runs without delay and with a round-trip time of
	100 ms, and the count is the difference divided by 100 ms. A TCP handshake costs one
	round trip. "kafka_wan" compares that cluster's times at 100 ms with those of kcat and
	one broker. Its row for 1 copy appends to an existing log, as kcat does to a topic.
	Its rows for 10 Mbit/s also limit the proxy's rate. Both sides then move
	108 MB with zstd and keep the messages.

	"gate" uses one server and the keys of admitted machines. It counts round trips as
	"round_trips" does. The reference for its transfers has the same encrypted bookie, and
	opens the metadata store directly. Each of its 1,000 machines follows one file. In the
	rows with "zk:", that store is a newly started ZooKeeper, and otherwise the embedded one.

	"one_line" counts round trips without a clock: a proxy withholds all responses until
	the command sleeps. The log or topic exists, and the command finds it through ZooKeeper.
	bk-ship stores one new line of a file, in a log with a fixed name or, as in the README's
	cron line, with %f. The README's --find searches 36 MB in 30 logs with three copies, whose
	last 100 lines have no index. callgrind counts the instructions of bk-add for one line,
	with the embedded store and one copy. "many_logs" counts in the same way for 30 logs of
	50 lines each, which need no index and no truncation.

	"link10" and "link2" put a router with a queue of 100 ms between the commands and a
	cluster with ZooKeeper and four bookies. socat moves the same random data, and counts
	three times for a command that writes three copies. The ratio of the times is the
	share of the link that the command uses. A warning is a failure.
	In "bad_bookie", three bookies have a link of 80 Mbit/s each, and the commands move
	40 MB. One bookie is stopped, slowed to 8 Mbit/s or limited to a trickle of 64 kbit/s.
	The reference is the same cluster without a fault. A reader starts at a random bookie, so
	each run of bk-read is the mean of four reads.
	These three measurements need root.

	The following measurements mostly wait, so they run at the same time, each with its own
	servers: ${concurrent[*]}. Every other one runs alone.

	Limits
	------

	On a shared virtual machine the results vary between runs of the whole benchmark by
	more than the intervals show.

	The proxy has no packet loss or slow start, and no bandwidth limit unless a row names one.
	Work that a command does while it waits lowers its count of round trips.

	"cold_read" empties this machine's page cache, but not a cache below a virtual disk.
	bk-read reads compressed batches, and the raw loop reads the uncompressed log.

	"append" adds two thread wake-ups to the path of "add_latency", because a
	connection's own thread keeps its session alive while the caller is stalled.

	The Kafka rows of the hub are limited by processor time, which the hub shares with its
	bookies, its client and the command that checks the output.

	Results
	-------

	END
}
