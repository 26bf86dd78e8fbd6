/*
 * implied_traces.c - tests which undated lines a splitter joins unless the user asks for
 * records. Each log is built from parts whose entries are known, and is then read in pieces,
 * both as it is and in the envelopes of containers.
 *
 * suite: slow
 */
#include "format/split/line_dater.h"
#include "t/lib/tap.h"

#include <stdlib.h>
#include <sys/param.h>

#define DATED "2021-03-09T14:05:07Z failed\n"
#define DATED_JSON "{\"time\":\"2021-03-09T14:05:07Z\"}\n"
#define TEXT_MAX (1 << 20)
#define RECALL_SIZE 32768

/* What may happen to a line, unless the input has paused before it. */
enum fate {
	STARTS = 'S',
	JOINS = 'J',
	LEADS = 'L', /* It joins if the same run has the frame that follows. */
};

static struct bk_framing_spec spec = {.delim = "\n",
    .delim_len = 1,
    .max = TEXT_MAX,
    .line_time = true,
    .multiline = true,
    .implies_times = true,
    .implies_records = true};
static char text[TEXT_MAX];
static char fates[TEXT_MAX]; /* The fate of the line at each offset. */
static size_t len;
static uint64_t random_state;

enum envelope { PLAIN, CRI, DOCKER };

/* The text as the splitter gets it, and the offset in it of each line of the text. */
static char input[16 * TEXT_MAX];
static size_t input_offsets[TEXT_MAX];

static size_t
below(size_t n)
{
	random_state = random_state * 6364136223846793005 + 1442695040888963407;
	return ((size_t)(random_state >> 33) % n);
}

static size_t
next_line(size_t at)
{
	return (at + strcspn(text + at, "\n") + 1);
}

/* Add lines. The first has the fate `first`, and the others join it. */
static void
add(enum fate first, const char *lines)
{
	size_t start = len;

	len += (size_t)sprintf(text + len, "%s", lines);
	for (size_t at = start; at < len; at = next_line(at))
		fates[at] = (char)(at == start ? first : JOINS);
}

static void
repeat(enum fate fate, size_t n, const char *line)
{
	while (n-- > 0)
		add(fate, line);
}

static void
add_requests(enum fate fate, size_t n)
{
	char line[64];

	while (n-- > 0) {
		(void)sprintf(line, "10.0.0.%zu:%zu - \"GET /health\" 200\n",
		    below(256), below(65536));
		add(fate, line);
	}
}

/* Add lines that do not resemble each other. */
static void
add_words(enum fate fate, size_t n)
{
	char line[] = "word served\n";

	while (n-- > 0) {
		for (size_t i = 0; i < 4; i++)
			line[i] = (char)('a' + below(26));
		add(fate, line);
	}
}

static const char *const runtimes[] = {"java", "python", "go-panic", "go-dump",
    "rust", "node", "ruby", "php"};
#define RUNTIMES (sizeof(runtimes) / sizeof(*runtimes))

static void
add_trace(enum fate first, size_t runtime)
{
	static char trace[RECALL_SIZE];
	char path[64];
	size_t start;
	FILE *file;

	(void)sprintf(path, "t/lib/data/traces/%s.txt", runtimes[runtime]);
	if ((file = fopen(path, "r")) == NULL)
		abort();
	trace[fread(trace, 1, sizeof(trace) - 1, file)] = '\0';
	(void)fclose(file);
	/* Rust begins with an empty line. */
	if (*trace == '\n')
		add(JOINS, "\n");
	start = len;
	add(first, trace + (*trace == '\n'));
	for (size_t at = start, led = start; at < len; at = next_line(at)) {
		if (strchr(" \t#", text[at]) == NULL)
			continue;
		for (; led < at; led = next_line(led))
			if (fates[led] == JOINS)
				fates[led] = LEADS;
		led = next_line(at);
	}
}

static char *
put_docker_line(char *to, const char *line, size_t n)
{
	to = stpcpy(to, "{\"log\":\"");
	for (size_t i = 0; i < n; i++) {
		if (line[i] < ' ' || line[i] == '"' || line[i] == '\\')
			to += sprintf(to, "\\u%04x", (unsigned)line[i]);
		else
			*to++ = line[i];
	}
	return (stpcpy(to,
	    "\",\"stream\":\"stderr\",\"time\":\"2021-03-09T14:05:07Z\"}\n"));
}

/* Prepare the input of the next runs. */
static void
wrap(enum envelope envelope)
{
	char *to = input;

	spec.container = envelope != PLAIN;
	for (size_t at = 0; at < len; at = next_line(at)) {
		size_t n = next_line(at) - at;

		input_offsets[at] = (size_t)(to - input);
		if (envelope == CRI)
			to = stpcpy(to, "2021-03-09T14:05:07Z stderr F ");
		to = envelope == DOCKER ? put_docker_line(to, text + at, n) :
					  mempcpy(to, text + at, n);
	}
	input_offsets[len] = (size_t)(to - input);
}

/* Return the offset of the first line of an entry that has the wrong fate, or 0. */
static size_t
check_entry(size_t run_start, size_t run_end, size_t start, size_t end)
{
	size_t decisive = start;

	while (fates[decisive] == LEADS)
		decisive = next_line(decisive);
	if (start != run_start && decisive < run_end &&
	    fates[decisive] == JOINS)
		return (start);
	for (size_t at = next_line(start); at < end; at = next_line(at))
		if (fates[at] == STARTS)
			return (at);
	return (0);
}

/* Split the text from `start` to `end` as one run of a shipper does, in reads of up to
 * `read_max` bytes. Return whether all lines have their fate. */
static bool
run(size_t start, size_t end, size_t read_max)
{
	struct bk_splitter *c = bk_splitter_new(&spec);
	size_t first = input_offsets[start], last = input_offsets[end];
	size_t from = first - MIN(first, RECALL_SIZE), at = start, wrong = 0;
	const uint8_t *bytes = (const uint8_t *)input;
	bool is_whole = true;
	struct bk_split_entry cut;

	(void)bk_splitter_recall(c, (struct bk_bytes){bytes, first}, true);
	if (spec.implies_records)
		bk_splitter_resume(c,
		    (struct bk_bytes){bytes + from, first - from}, from == 0);
	for (size_t fed = first; fed < last || bk_splitter_flush(c);) {
		size_t space, n = 1 + below(read_max);
		uint8_t *to = bk_splitter_reserve(c, &space);

		n = MIN(n, MIN(space, last - fed));
		memcpy(to, input + fed, n);
		bk_splitter_commit(c, n);
		fed += n;
		while (bk_splitter_next(c, &cut) == BK_OK) {
			size_t entry = at;

			for (uint32_t i = 0; i <= cut.more_lines; i++)
				at = next_line(at);
			is_whole &= cut.payload.len + 1 ==
			    input_offsets[at] - input_offsets[entry];
			if (wrong == 0)
				wrong = check_entry(start, end, entry, at);
		}
	}
	bk_splitter_free(c);
	return (is_int(at, end, "the end of the entries") &&
	    ok(is_whole, "each entry has its lines") &&
	    ok(wrong == 0, "the run from %zu to %zu: %c at %zu: %.40s", start,
		end, fates[wrong], wrong, text + wrong));
}

/* Check the log in large and small reads, and then begin another. */
static void
check(void)
{
	for (enum envelope e = PLAIN; e <= DOCKER; e++) {
		wrap(e);
		(void)(run(0, len, TEXT_MAX) &&
		    run(0, len, e == PLAIN ? 7 : 300));
	}
	len = 0;
}

/* Like check(), but also begin a run at every line. */
static void
check_resumed(void)
{
	for (enum envelope e = PLAIN; e <= CRI; e++) {
		wrap(e);
		for (size_t at = next_line(0);
		     at < len && run(at, len, TEXT_MAX);)
			at = next_line(at);
	}
	check();
}

static void
test_other_lines(void)
{
	static const char *const lines[] =
	    {"INFO:     10.0.0.1:40002 - \"GET /health HTTP/1.1\" 200 OK\n",
		"\033[0mGET /health \033[32m200\033[0m 0.4 ms - 2\n",
		"served\n", "Error: connection refused\n", "ERROR: no id\n",
		"SELECT id\n", "#17 GET /health\n", "{\"a\":1}\n",
		"shop.cart: emptied\n", "shop.ErrorPage: GET /health\n",
		"! served\n", "Process 7 has ended:\n", "task: <7> done\n"};

	tap_case("no line joins a dated line merely because it follows it");
	for (size_t i = 0; i < sizeof(lines) / sizeof(*lines); i++) {
		for (size_t n = 1; n <= 4; n++) {
			add(STARTS, DATED);
			repeat(STARTS, n, lines[i]);
		}
		add(STARTS, DATED);
		check_resumed();
	}

	tap_case("empty lines do not join the requests around them");
	add(STARTS, DATED);
	repeat(STARTS, 200, "served\r\n\r\n");
	check();

	tap_case("at most 100 lines of a message lead to a frame");
	add(STARTS, DATED "a.BadQuery: failed\n");
	add_words(JOINS, 99);
	add(JOINS, "  at a\n");
	add_words(STARTS, 3);
	add(STARTS, DATED);
	add_words(STARTS, 101);
	add(STARTS, DATED);
	check();

	tap_case(
	    "an error without frames does not take the lines before a trace");
	add(STARTS, DATED);
	add(STARTS, "Error: timeout\n");
	add_requests(STARTS, 2);
	add(STARTS, "TypeError: no id\n  at a\n");
	check();

	tap_case("a message may quote a line that is otherwise an entry");
	add(STARTS, DATED);
	add_requests(STARTS, 200);
	add(STARTS, DATED "Error: unexpected line\n");
	add_requests(JOINS, 2);
	add(JOINS, "  at a\n");
	check();

	tap_case("an explicit --multiline joins any number of lines");
	spec.implies_records = false;
	add(STARTS, DATED);
	add_requests(JOINS, 500);
	check();
	spec.implies_records = true;
}

static void
test_traces(void)
{
	for (size_t i = 0; i < RUNTIMES; i++) {
		tap_case("a run may begin at any line of the trace %s",
		    runtimes[i]);
		add(STARTS, DATED);
		add_trace(JOINS, i);
		add_requests(STARTS, 1);
		add(STARTS, DATED);
		add_requests(STARTS, 1);
		add_trace(STARTS, i);
		add_requests(STARTS, 3);
		check_resumed();
	}

	tap_case("lines of any form stay apart from the traces around them");
	for (size_t i = 0; i < RUNTIMES; i++) {
		add(STARTS, DATED);
		repeat(STARTS, 2, "served 1\n");
		add_trace(STARTS, i);
		repeat(STARTS, 2, "served 2\n");
		check();
		add(STARTS, DATED);
		add_trace(JOINS, i);
		repeat(STARTS, 7, "served 3\n");
		check();
	}

	tap_case("a trace stays with the error that introduces it");
	add(STARTS, DATED);
	add(STARTS, "ERROR:    Exception in ASGI application\n");
	add_trace(JOINS, 1);
	add(STARTS, "INFO:     Shutting down\n");
	add(STARTS, DATED "SEVERE: failed\n");
	add_trace(JOINS, 0);
	add(STARTS, DATED "java.lang.NullPointerException: null\n");
	check();

	tap_case("an exception may name a request, and a Go frame an error");
	add(STARTS,
	    DATED "Traceback (most recent call last):\n  File \"a\"\n"
		  "shop.Failed: GET /orders 500\nLINE 1: x\n  ^\nHINT: y\n");
	add(STARTS,
	    DATED
	    "goroutine 1 [running]:\nmain.newError(0x1)\n\ta.go:1\nexit status 2\n");
	check();

	tap_case("deep traces without indentation stay whole");
	add(STARTS, DATED "Stack trace:\n");
	repeat(JOINS, 300, "#12 /srv/a.php(7): f()\n");
	add(STARTS, DATED);
	repeat(JOINS, 300, "/srv/a.rb:7:in `f'\n");
	check();

	tap_case("a panic without a backtrace stays with its dated line");
	add(STARTS,
	    DATED
	    "thread 'main' panicked at a.rs:1:12:\nbad\nnote: run with `RUST_BACKTRACE=1`\n");
	add(STARTS, DATED "thread 'main' panicked at a.rs:1:12:\nbad\n");
	add(STARTS, "served\n");
	check_resumed();
}

#define PYTHON_TRACE \
	"Traceback (most recent call last):\n  File \"a\"\nKeyError: 1\n"

static void
test_trace_variants(void)
{
	static const char *const traces[] = {
	    "concurrent.futures.process._RemoteTraceback: \n\"\"\"\n" PYTHON_TRACE
	    "\"\"\"\n\nThe above exception was the direct cause:\n\n" PYTHON_TRACE,
	    "multiprocessing.pool.RemoteTraceback: \n\"\"\"\n" PYTHON_TRACE,
	    "future: <Task finished name='Task-2'>\n" PYTHON_TRACE,
	    "handle: <Handle f()>\n" PYTHON_TRACE,
	    "protocol: <a.B object>\ntransport: <a.C object>\n" PYTHON_TRACE,
	    "Process Process-1:\n" PYTHON_TRACE,
	    "Process SpawnPoolWorker-2:\r\n" PYTHON_TRACE,
	    "! a.B: c\n! at a.B.c(B.java:1)\n! Causing: x.Y: z\n! at a.B.e(B.java:3)\n"
	    "! ... 3 common frames omitted\n",
	    "com.shop.CartException: out of stock\n", "com.shop.CartError\n"};

	for (size_t i = 0; i < sizeof(traces) / sizeof(*traces); i++) {
		tap_case("variant %zu of a trace joins, but no request does",
		    i);
		for (size_t n = 0; n < 5; n++) {
			add(STARTS, DATED);
			add(JOINS, traces[i]);
			repeat(STARTS, n,
			    "INFO:     10.0.0.1:40002 - \"GET /health HTTP/1.1\" 200 OK\n");
			add_requests(STARTS, n);
		}
		check();
	}

	tap_case("a qualified exception after Python's frames ends the trace");
	add(STARTS,
	    DATED
	    "Traceback (most recent call last):\n  File \"a\"\nshop.CartError: x\n");
	add_requests(STARTS, 2);
	add(JOINS, "  indented\n");
	check();
}

static void
test_nested_exception(void)
{
	tap_case("a nested class that is not in an exception starts an entry");
	add(STARTS, DATED "\n");
	add(STARTS, "shop.ExceptionMapper$Page: GET /health\n");
	add(STARTS, DATED);
	check();

	tap_case("a class nested in an exception joins without frames");
	add(STARTS,
	    DATED "\nfeign.FeignException$NotFound: [404] during [GET]\n");
	add_requests(STARTS, 2);
	check();
}

#define PYTHON_FRAMES \
	"Traceback (most recent call last):\n  File \"a\"\n    f()\n"

static void
test_python_exception(void)
{
	static const char *const requests[] =
	    {"INFO:     10.0.0.1:40002 - \"GET /health HTTP/1.1\" 200 OK\n",
		"INFO: GET /health\n", "GET /health 200\n",
		"localhost:80 GET /health\n"};

	tap_case("a request is not taken for the exception of Python");
	for (size_t i = 0; i < sizeof(requests) / sizeof(*requests); i++) {
		add(STARTS, DATED PYTHON_FRAMES);
		add(STARTS, requests[i]);
	}
	add(STARTS, DATED PYTHON_TRACE);
	add(STARTS, "web: GET /health 200\n");
	add(STARTS,
	    DATED PYTHON_TRACE
	    "Stack (most recent call last):\n  File \"a\"\n");
	add(STARTS, "web: GET /health 200\n");
	check_resumed();

	tap_case("the exception of Python joins even if it resembles an entry");
	add(STARTS, DATED PYTHON_FRAMES "Timeout: GET /api/x 502\n");
	add_requests(STARTS, 2);
	add(STARTS, DATED PYTHON_FRAMES "socket.timeout: GET /api/x\n");
	add(STARTS, DATED);
	repeat(STARTS, 3, "Timeout: retrying\n");
	add(STARTS, DATED PYTHON_FRAMES "Timeout: no response\n");
	add(STARTS, "Timeout: retrying\n");
	check();
}

static void
test_python_chain(void)
{
	tap_case("messages after the last exception of Python are entries");
	add(STARTS, DATED PYTHON_TRACE);
	add(STARTS, "ERROR: no match\n");
	add(STARTS, "WARNING: old pip\n  indented\n");
	add(STARTS, DATED PYTHON_TRACE);
	add_requests(STARTS, 3);
	add_trace(STARTS, 1);
	check();

	tap_case("a message between chained exceptions may quote entries");
	add(STARTS,
	    DATED PYTHON_TRACE
	    "ERROR: no match\nWARNING: old pip\n\n"
	    "The above exception was the direct cause:\n\n" PYTHON_TRACE
	    "pip says\nWARNING: old pip\n\n"
	    "During handling of the above exception:\n\n" PYTHON_TRACE);
	add_requests(STARTS, 2);
	check();
}

#define JUL_HEADER "Mar 09, 2021 2:05:07 PM shop.Cart total\n"
#define JAVA_TRACE "java.lang.IllegalStateException: x\n\tat a.B.c(B.java:1)\n"

static void
test_java_logging(void)
{
	static const char *const messages[] = {"WARNING: failed\n",
	    "INFO: GET /orders failed\n", "CONFIG: failed\n", "FINE: failed\n",
	    "FINER: THROW\n", "FINEST: failed\r\n"};

	tap_case("a java.util.logging message joins no independent line");
	add(STARTS, JUL_HEADER);
	add(STARTS, "INFO:     Shutting down\n");
	add(STARTS, JAVA_TRACE);
	add(STARTS, JUL_HEADER);
	add(STARTS, "INFO: started\n");
	add_requests(STARTS, 2);
	add(JOINS, "  indented\n");
	add(STARTS, JUL_HEADER);
	add(STARTS, "INFO: started\n");
	add(STARTS, "served\n");
	add(STARTS, JAVA_TRACE);
	check();

	tap_case("a severity after another kind of dated line starts an entry");
	add(STARTS, DATED);
	add(STARTS, "WARNING: slow\n");
	add(STARTS, JAVA_TRACE);
	check();

	tap_case("a java.util.logging message of any level joins its trace");
	for (size_t i = 0; i < sizeof(messages) / sizeof(*messages); i++) {
		for (size_t n = 0; n < 3; n++) {
			add(STARTS, JUL_HEADER);
			add(STARTS, messages[i]);
		}
		add(STARTS, JUL_HEADER);
		add(JOINS, messages[i]);
		add(JOINS, JAVA_TRACE "\n");
		add_requests(STARTS, 2);
		check_resumed();
	}
}

#define GIN_DATED "2021/03/09 14:05:07 served\n"
#define GIN_HEADER \
	"\033[31m2021/03/09 14:05:07 [Recovery] 2021/03/09 - 14:05:07 panic recovered:\n"
#define GIN_DUMP "GET /a HTTP/1.1\r\nHost: shop\r\nAccept: */*\r\n\r\n\n"
#define GIN_FRAME "/srv/main.go:3 (0x617a44)\n"

static void
test_gin(void)
{
	static const char *const panics[] = {GIN_DUMP
	    "boom\n" GIN_FRAME "\tmain.func1: panic(\"boom\")\n",
	    GIN_DUMP "Error 1062: duplicate\n" GIN_FRAME GIN_FRAME,
	    ("GET /orders failed\n" GIN_FRAME)};

	tap_case(
	    "requests join only the header of Gin, and only before frames");
	add(STARTS, "2021/03/09 14:05:07 panic recovered:\n");
	add_requests(STARTS, 2);
	add(JOINS, "  indented\n");
	add(STARTS, GIN_HEADER);
	add_requests(STARTS, 3);
	add(STARTS, GIN_DATED);
	repeat(STARTS, 2, "mapped page:3 (0x617a44)\n");
	add(STARTS, GIN_DATED);
	check();

	for (size_t i = 0; i < sizeof(panics) / sizeof(*panics); i++) {
		tap_case("variant %zu of a panic that Gin recovers stays whole",
		    i);
		for (size_t n = 0; n < 3; n++) {
			add(STARTS, GIN_DATED "\n\n");
			add(STARTS, GIN_HEADER);
			add(JOINS, panics[i]);
			add(JOINS, "\033[0m\n");
			repeat(STARTS, n, "\033[0mGET /health 200\n");
		}
		check_resumed();
	}
}

static void
test_json(void)
{
	tap_case("each object in a file of JSON lines starts an entry");
	repeat(STARTS, 2, DATED_JSON);
	add(STARTS, "{\"a\":\"}\\\"\",\"b\":{}}\r\n");
	add_trace(JOINS, 1);
	add(STARTS,
	    "{}\nError: bad\n{'python': 1}\n{\"open\":{}\n{\"a\":1} {\"b\":2}\n  at a\n");
	check_resumed();

	tap_case("JSON lines after a dated banner are entries");
	add(STARTS, DATED);
	repeat(STARTS, 3, "{\"a\":1}\n");
	check_resumed();

	tap_case("a JSON object in the message of an exception stays there");
	repeat(STARTS, 3, DATED "Error: bad\n{\"a\":1}\n  at a\n");
	check_resumed();
}

#define OBJECT "{\"status\":502}\n"

static void
test_objects(void)
{
	tap_case("objects between a head and its frames join the trace");
	add(STARTS, DATED "Error: bad\n" OBJECT OBJECT "  at a\n");
	add(STARTS, "2021-03-09T14:05:07Z TypeError: bad\n" OBJECT "  at a\n");
	check();
	add(STARTS, DATED_JSON "Error: bad\n" OBJECT "  at a\n");
	check();

	tap_case("objects after an exception of Python are entries");
	for (size_t n = 1; n <= 8; n++) {
		add(STARTS, DATED PYTHON_TRACE);
		repeat(STARTS, n, OBJECT);
	}
	check_resumed();

	tap_case(
	    "objects before frames are entries unless a head precedes them");
	for (size_t n = 1; n <= 3; n++) {
		add(STARTS, DATED);
		repeat(STARTS, n, OBJECT);
		add(JOINS, "  indented\n");
		add(STARTS, DATED JAVA_TRACE);
		repeat(STARTS, n, OBJECT);
		add(JOINS, "  indented\n");
	}
	check_resumed();

	tap_case(
	    "an error without frames does not take the objects before a trace");
	add(STARTS, DATED);
	add(STARTS, "Error: timeout\n");
	repeat(STARTS, 3, OBJECT);
	add(JOINS, "TypeError: no id\n  at a\n");
	add(STARTS, "Error: timeout\n");
	repeat(STARTS, 2, OBJECT);
	add(JOINS, "  indented\n");
	add(STARTS, "2021-03-09T14:05:07Z Error: timeout\n");
	repeat(STARTS, 2, OBJECT);
	add(JOINS, "  indented\n");
	check();
}

static void
make_random_log(void)
{
	add(STARTS, DATED);
	add_requests(STARTS, 1 + below(3));
	for (size_t parts = 1 + below(12); parts > 0; parts--) {
		size_t kind = below(3);

		if (kind != 0)
			add(STARTS, DATED);
		if (kind != 1)
			add_trace(kind == 0 ? STARTS : JOINS, below(RUNTIMES));
		add_requests(STARTS,
		    1 + (below(2) == 0 ? below(5) : below(300)));
	}
}

static void
test_random(void)
{
	tap_case("random logs have their entries wherever the runs begin");
	for (uint64_t seed = 1; seed <= 150; seed++) {
		size_t lines_max;
		bool is_right = true;

		random_state = seed;
		lines_max = below(4) == 0 ? 8 : 400;
		make_random_log();
		wrap((enum envelope)(seed % (DOCKER + 1)));
		for (size_t start = 0, end = 0; is_right && end < len;
		     start = end) {
			for (size_t n = 1 + below(lines_max);
			     n > 0 && end < len; n--)
				end = next_line(end);
			is_right = run(start, end, 1 + below(3000));
		}
		ok(is_right, "seed %" PRIu64, seed);
		check();
	}
}

int
main(void)
{
	test_other_lines();
	test_traces();
	test_trace_variants();
	test_nested_exception();
	test_python_exception();
	test_python_chain();
	test_java_logging();
	test_gin();
	test_json();
	test_objects();
	test_random();
	return (tap_done());
}
