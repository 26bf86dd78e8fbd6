/*
 * hub_scale.c - measures a hub that has millions of topics.
 *   hub_scale [-t TOPICS] [-s SUBSCRIBERS] [-n MESSAGES] [-b BYTES]
 *       [-c CONNECTIONS] [-o OUTSTANDING] -f FILE WHAT HOST:PORT
 *
 * WHAT is one of these:
 *
 * - subscribe: subscribe each subscriber to each topic.
 * - publish: publish MESSAGES messages to the topics in rotation.
 * - read: the first subscriber of each topic reads its backlog, MESSAGES in
 *   total.
 *
 * The messages are consecutive pieces of FILE, of BYTES each.
 *
 * The output is the rate per second of subscriptions, stored messages or
 * delivered messages. The benchmark fails unless the ids of each topic increase
 * by one and each subscriber gets every acknowledged message exactly once.
 */
#include "loop/conn/conn.h"
#include "loop/core/addr.h"
#include "wire/hedwig/hedwig.h"

#include <err.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#define CONNECTIONS_MAX 64
#define TIMEOUT (300 * BK_SECOND)
#define CONSUME_EVERY 10 /* messages per CONSUME of a subscription */
#define DIGITS 7
#define TOPIC "sensor/"
#define SUBSCRIBER "reader-"

static struct {
	uint64_t topics, subscribers, messages, outstanding;
	unsigned connections;
	size_t size;
	const char *file;
} opt = {1000000, 10, 1000000, 16384, 4, 128, NULL};

/* One connection to the hub. */
struct link {
	struct bk_conn *conn;
	bool pumping;
};

/* A sequence of requests, each of which is derived from its index. */
struct phase {
	void (*make)(uint64_t number, struct bk_hub_request *r);
	void (*on_response)(uint64_t number, const struct bk_hub_response *r);
	uint64_t total;
};

static struct {
	struct bk_loop *loop;
	struct link links[CONNECTIONS_MAX];
	struct phase phase;
	uint64_t sent, responses;
	bool pumping, done;
	uint64_t *stored; /* last acknowledged id of each topic */
	uint64_t *had;    /* last delivered id of each topic and subscriber */
	uint64_t expected, delivered;
	const uint8_t *text; /* the contents of FILE */
	size_t pieces;
} run;

/* A name consists of a prefix and a number with DIGITS digits. */
struct name {
	char text[16];
};

static struct bk_bytes
name_put(struct name *n, const char *word, uint64_t number)
{
	size_t len = strlen(word) + DIGITS, i;

	memcpy(n->text, word, len - DIGITS);
	for (i = len; i > len - DIGITS; i--, number /= 10)
		n->text[i - 1] = (char)('0' + number % 10);
	return ((struct bk_bytes){(const uint8_t *)n->text, len});
}

static uint64_t
name_number(struct bk_bytes name)
{
	uint64_t number = 0;
	size_t i;

	for (i = name.len < DIGITS ? 0 : name.len - DIGITS; i < name.len; i++)
		number = number * 10 + (uint64_t)(name.data[i] - '0');
	return (number);
}

static struct link *
link_of(uint64_t topic, uint64_t subscriber)
{
	return (&run.links[(topic + subscriber) % opt.connections]);
}

static void
send_request(struct link *l, const struct bk_hub_request *r)
{
	if (bk_hub_request_encode(r, bk_conn_out(l->conn)) == -1)
		err(1, "request");
	bk_conn_flush(l->conn);
}

/* Sending requests, up to the limit on outstanding requests. */

static void
pump(void *arg)
{
	struct bk_hub_request r;
	uint64_t topic;

	(void)arg;
	run.pumping = false;
	while (run.sent < run.phase.total &&
	    run.sent - run.responses < opt.outstanding) {
		r = (struct bk_hub_request){.txn_id = run.sent + 1};
		run.phase.make(run.sent++, &r);
		topic = name_number(r.topic);
		send_request(link_of(topic,
				 r.type == BK_HUB_REQ_PUBLISH ?
				     0 :
				     name_number(r.subscriber)),
		    &r);
	}
}

static void
pump_later(void)
{
	if (run.pumping)
		return;
	run.pumping = true;
	if (bk_loop_later(run.loop, pump, NULL) == -1)
		err(1, NULL);
}

static void
look_whether_done(void)
{
	run.done =
	    run.responses == run.phase.total && run.delivered == run.expected;
	if (run.done)
		bk_loop_stop(run.loop);
}

/* Run a phase to completion and return its duration in seconds. */
static double
carry_out(const struct phase *p)
{
	int64_t began = bk_clock_now();

	run.phase = *p;
	run.sent = run.responses = 0;
	run.done = false;
	pump(NULL);
	if (!bk_loop_run_until(run.loop, &run.done, began + TIMEOUT))
		errx(1, "%llu of %llu answers, %llu of %llu deliveries",
		    (unsigned long long)run.responses,
		    (unsigned long long)p->total,
		    (unsigned long long)run.delivered,
		    (unsigned long long)run.expected);
	return ((double)(bk_clock_now() - began) / (double)BK_SECOND);
}

/* Receiving frames. */

static void
consume(uint64_t topic, uint64_t subscriber, uint64_t id)
{
	struct name t, s;

	send_request(link_of(topic, subscriber),
	    &(struct bk_hub_request){.type = BK_HUB_REQ_CONSUME,
		.topic = name_put(&t, TOPIC, topic),
		.subscriber = name_put(&s, SUBSCRIBER, subscriber),
		.consumed = id});
}

static void
take_delivery(const struct bk_hub_response *r)
{
	uint64_t topic = name_number(r->topic);
	uint64_t subscriber = name_number(r->subscriber), *had;

	if (topic >= opt.topics || subscriber >= opt.subscribers)
		errx(1, "a message for nobody");
	had = &run.had[topic * opt.subscribers + subscriber];
	if (r->message.id != *had + 1 || r->message.body.len != opt.size)
		errx(1, "topic %llu: message %llu after %llu",
		    (unsigned long long)topic,
		    (unsigned long long)r->message.id,
		    (unsigned long long)*had);
	if (++*had % CONSUME_EVERY == 0)
		consume(topic, subscriber, *had);
	run.delivered++;
}

static bool
on_frame(void *arg, uint8_t *payload, size_t len)
{
	struct bk_hub_response r;

	(void)arg;
	if (bk_hub_response_decode(payload, len, &r) != BK_OK)
		errx(1, "not an answer");
	if (r.has_message) {
		take_delivery(&r);
	} else if (r.code != BK_HUB_OK || r.txn_id == 0) {
		errx(1, "code %d: %.*s", (int)r.code, (int)r.text.len,
		    (const char *)r.text.data);
	} else {
		run.phase.on_response(r.txn_id - 1, &r);
		run.responses++;
	}
	return (true);
}

static void
on_batch_end(void *arg)
{
	(void)arg;
	pump_later();
	look_whether_done();
}

static void
on_end(void *arg, enum bk_conn_end why, const char *what)
{
	(void)arg;
	(void)why;
	errx(1, "hub: %s", what);
}

static void
dialed(void *arg, int fd, int error)
{
	static const struct bk_conn_config config = {
	    .max_frame = BK_HUB_FRAME_MAX,
	    .out_high = SIZE_MAX,
	};
	static const struct bk_conn_events events = {
	    .frame = on_frame,
	    .batch_end = on_batch_end,
	    .end = on_end,
	};
	struct link *l = arg;

	if (fd == -1)
		errx(1, "hub: %s", strerror(error));
	l->conn = bk_conn_new(run.loop, fd, &config, &events, l);
	if (l->conn == NULL)
		err(1, NULL);
	run.done = true;
	bk_loop_stop(run.loop);
}

static void
connect_all(const char *address)
{
	char host[256];
	uint16_t port;
	unsigned i;

	if (bk_addr_split(address, host, sizeof(host), &port) == -1)
		errx(64, "%s: no address", address);
	for (i = 0; i < opt.connections; i++) {
		run.done = false;
		if (bk_dial(run.loop, host, port, 5 * BK_SECOND, dialed,
			&run.links[i]) == NULL ||
		    !bk_loop_run_until(run.loop, &run.done, BK_FOREVER))
			err(1, "%s", address);
	}
}

/* Functions that build the requests of each benchmark phase. */

/* Names for the request being built. */
static struct name topic_name, subscriber_name;

static void
make_subscribe(uint64_t number, struct bk_hub_request *r)
{
	r->type = BK_HUB_REQ_SUBSCRIBE;
	r->topic = name_put(&topic_name, TOPIC, number % opt.topics);
	r->subscriber =
	    name_put(&subscriber_name, SUBSCRIBER, number / opt.topics);
	r->mode = BK_HUB_CREATE;
	r->sub_flags = BK_SUB_EXTENDED | BK_SUB_QUIET;
}

static void
make_attach(uint64_t number, struct bk_hub_request *r)
{
	make_subscribe(number, r);
	r->mode = BK_HUB_ATTACH;
	r->sub_flags = BK_SUB_EXTENDED;
}

static void
make_close(uint64_t number, struct bk_hub_request *r)
{
	make_subscribe(number, r);
	r->type = BK_HUB_REQ_CLOSE;
}

static void
make_publish(uint64_t number, struct bk_hub_request *r)
{
	size_t piece = (size_t)(number % run.pieces);

	r->type = BK_HUB_REQ_PUBLISH;
	r->topic = name_put(&topic_name, TOPIC, number % opt.topics);
	r->message.body =
	    (struct bk_bytes){run.text + piece * opt.size, opt.size};
}

static void
pass(uint64_t number, const struct bk_hub_response *r)
{
	(void)number;
	(void)r;
}

static void
attached(uint64_t number, const struct bk_hub_response *r)
{
	run.had[number % opt.topics * opt.subscribers + number / opt.topics] =
	    r->consumed;
	run.expected += r->last - r->consumed;
}

static void
published(uint64_t number, const struct bk_hub_response *r)
{
	uint64_t *stored = &run.stored[number % opt.topics];

	if (*stored != 0 && r->id != *stored + 1)
		errx(1, "topic %llu: stored as %llu after %llu",
		    (unsigned long long)(number % opt.topics),
		    (unsigned long long)r->id, (unsigned long long)*stored);
	*stored = r->id;
}

/* The measurements. Each returns operations per second. */

static double
measure_subscribe(void)
{
	struct phase p = {make_subscribe, pass, opt.topics * opt.subscribers};

	return ((double)p.total / carry_out(&p));
}

static double
measure_publish(void)
{
	struct phase p = {make_publish, published, opt.messages};

	return ((double)p.total / carry_out(&p));
}

static double
attach(void)
{
	struct phase p = {make_attach, attached, opt.topics * opt.subscribers};

	return (carry_out(&p));
}

/* Consume the remaining messages and close the subscriptions, so that a later
 * run gets no redeliveries. */
static void
leave(void)
{
	struct phase p = {make_close, pass, opt.topics * opt.subscribers};
	uint64_t i;

	for (i = 0; i < p.total; i++)
		if (run.had[i] % CONSUME_EVERY != 0)
			consume(i / opt.subscribers, i % opt.subscribers,
			    run.had[i]);
	(void)carry_out(&p);
}

static double
measure_read(void)
{
	double seconds;

	opt.subscribers = 1;
	seconds = attach();
	leave();
	if (run.delivered != opt.messages)
		errx(1, "%llu messages are there, not %llu",
		    (unsigned long long)run.delivered,
		    (unsigned long long)opt.messages);
	return ((double)run.delivered / seconds);
}

static const struct {
	const char *name;
	double (*measure)(void);
} modes[] = {
    {"subscribe", measure_subscribe},
    {"publish", measure_publish},
    {"read", measure_read},
};

static void
parse(int argc, char **argv)
{
	int c;

	while ((c = getopt(argc, argv, "t:s:n:b:c:o:f:")) != -1) {
		uint64_t n = c == '?' ? 0 : strtoull(optarg, NULL, 10);

		if (c == 'f') {
			opt.file = optarg;
			continue;
		}
		if (n == 0)
			errx(64, "usage: see hub_scale.c");
		switch (c) {
		case 't':
			opt.topics = n;
			break;
		case 's':
			opt.subscribers = n;
			break;
		case 'n':
			opt.messages = n;
			break;
		case 'b':
			opt.size = n;
			break;
		case 'c':
			opt.connections = (unsigned)n;
			break;
		default:
			opt.outstanding = n;
			break;
		}
	}
	if (opt.connections > CONNECTIONS_MAX || argc - optind != 2 ||
	    opt.file == NULL)
		errx(64, "usage: see hub_scale.c");
}

static void
map_text(void)
{
	int fd = open(opt.file, O_RDONLY | O_CLOEXEC);
	struct stat st;

	if (fd == -1 || fstat(fd, &st) == -1)
		err(1, "%s", opt.file);
	if ((run.pieces = (size_t)st.st_size / opt.size) == 0)
		errx(1, "%s: shorter than one message", opt.file);
	run.text = mmap(NULL, (size_t)st.st_size, PROT_READ,
	    MAP_PRIVATE | MAP_POPULATE, fd, 0);
	if (run.text == MAP_FAILED)
		err(1, "%s", opt.file);
	(void)close(fd);
}

int
main(int argc, char **argv)
{
	size_t i;

	parse(argc, argv);
	map_text();
	run.loop = bk_loop_new();
	run.stored = calloc(opt.topics, sizeof(*run.stored));
	run.had = calloc(opt.topics * opt.subscribers, sizeof(*run.had));
	if (run.loop == NULL || run.stored == NULL || run.had == NULL)
		err(1, NULL);
	connect_all(argv[optind + 1]);
	for (i = 0; i < sizeof(modes) / sizeof(modes[0]); i++)
		if (strcmp(modes[i].name, argv[optind]) == 0) {
			printf("%.0f\n", modes[i].measure());
			return (0);
		}
	errx(64, "no measurement %s", argv[optind]);
}
