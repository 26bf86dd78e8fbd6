/*
 * hub_takeover.c - measures how long topics are unavailable after their hub is
 * killed.
 *   hub_takeover [-t TOPICS] [-a EVERY] [-s SUBSCRIBERS] HOST:PORT
 *
 * The benchmark connects all subscribers of every EVERYth topic to the hub and
 * delivers one message on each. It prints "ready" and reads a line "PID
 * HOST:PORT" with the hub's process id and the address of another hub. It then
 * kills the process and publishes to all of these topics at once. It prints the
 * milliseconds until all messages were acknowledged, and until all subscribers
 * had received them.
 */
#include "client/hub/hub.h"

#include <err.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define TIMEOUT (120 * BK_SECOND)

static struct {
	unsigned topics, every, subscribers;
} opt = {1000000, 100, 10};

static struct {
	struct bk_loop *loop;
	struct bk_hub *hub;
	/* The benchmark uses `active` topics. `next` is the index of the next
	 * one to publish to. */
	unsigned active, next;
	uint64_t connected, stored, delivered;
	uint64_t wanted; /* target value of the counter being waited for */
	const uint64_t *waits;
	bool done;
	int64_t acknowledged; /* time of the last acknowledgement */
} run;

static void
count(uint64_t *what)
{
	++*what;
	if (what == run.waits && *what == run.wanted) {
		run.done = true;
		bk_loop_stop(run.loop);
	}
}

static void
await(const uint64_t *what, uint64_t wanted, const char *name)
{
	run.waits = what;
	run.wanted = wanted;
	run.done = *what == wanted;
	if (!run.done &&
	    !bk_loop_run_until(run.loop, &run.done, bk_clock_now() + TIMEOUT))
		errx(1, "%llu of %llu %s", (unsigned long long)*what,
		    (unsigned long long)wanted, name);
}

static struct bk_bytes
topic(char text[32], unsigned i)
{
	int n = snprintf(text, 32, "sensor/%07u", i * opt.every);

	return ((struct bk_bytes){(const uint8_t *)text, (size_t)n});
}

/* Publishing: one message to each topic. */

static void
publish_more(void *arg)
{
	static const uint8_t body[128];
	char text[32];

	(void)arg;
	for (; run.next < run.active; run.next++)
		if (bk_hub_publish(run.hub, topic(text, run.next),
			(struct bk_bytes){body, sizeof(body)},
			(struct bk_bytes){NULL, 0}, NULL) == -1)
			/* The client's queue is full. Its callback resumes
			 * publishing when there is space. */
			return;
}

static void
published(void *arg, void *tag, enum bk_status status, uint64_t id)
{
	(void)arg;
	(void)tag;
	(void)id;
	if (status != BK_OK)
		errx(1, "publish: %s", bk_status_text(status));
	run.acknowledged = bk_clock_now();
	count(&run.stored);
}

static void
publish_to_all(void)
{
	run.next = 0;
	run.stored = run.delivered = 0;
	publish_more(NULL);
}

/* Subscribing. */

static void
ready(void *arg, enum bk_status status, const struct bk_hub_response *response)
{
	(void)arg;
	(void)response;
	if (status != BK_OK)
		errx(1, "subscribe: %s", bk_status_text(status));
	count(&run.connected);
}

static bool
message(void *arg, const struct bk_hub_response *delivery)
{
	struct bk_hub_sub **s = arg;

	bk_hub_consume(*s, delivery->message.id);
	count(&run.delivered);
	return (true);
}

static void
ended(void *arg, enum bk_status status)
{
	(void)arg;
	errx(1, "a subscription ended: %s", bk_status_text(status));
}

static void
subscribe(struct bk_hub_sub **subs)
{
	static const struct bk_hub_sub_events events = {.ready = ready,
	    .message = message,
	    .ended = ended};
	struct bk_hub_sub_params p = {.mode = BK_HUB_CREATE_OR_ATTACH,
	    .seek = BK_SEEK_END};
	char name[32], text[32];
	unsigned i, s;
	int n;

	for (s = 0; s < opt.subscribers; s++) {
		n = snprintf(name, sizeof(name), "reader-%07u", s);
		p.subscriber =
		    (struct bk_bytes){(const uint8_t *)name, (size_t)n};
		for (i = 0; i < run.active; i++, subs++) {
			p.topic = topic(text, i);
			*subs = bk_hub_subscribe(run.hub, &p, &events, subs);
			if (*subs == NULL)
				err(1, "subscribe");
		}
	}
}

static double
since(int64_t began, int64_t now)
{
	return ((double)(now - began) / (double)BK_MS);
}

static void
kill_and_measure(void)
{
	uint64_t all = (uint64_t)run.active * opt.subscribers;
	const char *list[1];
	char address[64] = "tcp://";
	int64_t began;
	int pid;

	if (scanf("%d %57s", &pid, address + strlen(address)) != 2)
		errx(1, "no process to kill");
	list[0] = address;
	bk_hub_addresses(run.hub, list, 1);
	began = bk_clock_now();
	if (kill(pid, SIGKILL) == -1)
		err(1, "process %d", pid);
	publish_to_all();
	await(&run.stored, run.active, "acknowledged");
	await(&run.delivered, all, "delivered");
	printf("%.0f %.0f\n", since(began, run.acknowledged),
	    since(began, bk_clock_now()));
}

int
main(int argc, char **argv)
{
	static const struct bk_hub_events events = {.published = published,
	    .writable = publish_more};
	char address[256];
	const char *list[] = {address};
	struct bk_hub_config config = {.addresses = list, .naddresses = 1};
	struct bk_hub_sub **subs;
	int c;

	while ((c = getopt(argc, argv, "t:a:s:")) != -1)
		*(c == 't'       ? &opt.topics :
			c == 'a' ? &opt.every :
				   &opt.subscribers) =
		    (unsigned)strtoul(optarg, NULL, 10);
	if (argc - optind != 1 || opt.every == 0 || opt.topics < opt.every)
		errx(64, "usage: see hub_takeover.c");
	(void)snprintf(address, sizeof(address), "tcp://%s", argv[optind]);
	run.active = opt.topics / opt.every;
	run.loop = bk_loop_new();
	run.hub = bk_hub_new(run.loop, &config, &events, NULL);
	subs = calloc((size_t)run.active * opt.subscribers,
	    sizeof(struct bk_hub_sub *));
	if (run.loop == NULL || run.hub == NULL || subs == NULL)
		err(1, NULL);
	subscribe(subs);
	await(&run.connected, (uint64_t)run.active * opt.subscribers,
	    "subscribed");
	publish_to_all();
	await(&run.stored, run.active, "acknowledged");
	await(&run.delivered, (uint64_t)run.active * opt.subscribers,
	    "delivered");
	printf("ready\n");
	(void)fflush(stdout);
	kill_and_measure();
	return (0);
}
