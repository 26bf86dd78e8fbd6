/*
 * fakehub.h - a region of small hubs in the loop of a test, ours or Java's, that
 * keep messages in memory and misbehave on request. Included by fakehub_client.h.
 */
#ifndef FAKEHUB_H
#define FAKEHUB_H

#include "t/lib/free_port.h"
#include "t/unit/tap.h"

#include "client/hub_table.h"
#include "loop/conn.h"
#include "loop/listen.h"
#include "wire/hedwig.h"

#include <err.h>
#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#define HUBS 3
#define GUESTS 64 /* connections to one hub, ever */
#define TOPICS 16
#define MESSAGES 20000 /* of one topic */
#define SUBS 8         /* of one topic */
#define SHARDS 4
#define NOBODY 0xffff

struct fake_hub;

struct guest {
	struct fake_hub *hub;
	struct bk_conn *conn; /* NULL: gone */
};

struct fake_sub {
	char name[32];
	struct guest *guest; /* who is served, or NULL */
	uint64_t consumed;
	uint64_t sent;
	uint32_t window;
};

struct fake_topic {
	char name[32];
	char bodies[MESSAGES][12];
	uint64_t numbers[MESSAGES];
	uint64_t last;
	struct fake_sub subs[SUBS];
	size_t nsubs;
	int java_owner;
};

struct fake_hub {
	int index;
	int fd;
	struct bk_listener *listener;
	char address[64];
	struct guest guests[GUESTS];
	size_t nguests;
	bool java;

	/* What goes wrong. */
	unsigned refuse;      /* publishes answered DOWN */
	unsigned close_after; /* publishes stored without an answer, then the
	                       * connection ends; 0: no */
	bool silent;          /* takes and says nothing */
	unsigned busy;        /* subscriptions answered BUSY */

	/* What was seen. */
	unsigned publishes, subscribes, consumes, closes, questions;
	struct bk_hub_request last; /* without slices */
	char last_tried[64];
};

static struct bk_loop *loop;
static struct fake_hub hubs[HUBS];
static struct fake_topic *topics; /* TOPICS */
static size_t ntopics;
static uint16_t owners[SHARDS];
static uint64_t map_version;
static size_t bulk; /* bytes more in each delivery */
static const uint8_t region_key[BK_HUB_KEY] = "0123456789abcde";

static inline struct bk_bytes
text(const char *s)
{
	return ((struct bk_bytes){(const uint8_t *)s, strlen(s)});
}

static inline bool
is_text(struct bk_bytes b, const char *s)
{
	return (b.len == strlen(s) && memcmp(b.data, s, b.len) == 0);
}

static inline unsigned
shard_of(const char *topic)
{
	return ((unsigned)(bk_hub_hash(region_key, text(topic)) % SHARDS));
}

static inline struct fake_topic *
fake_topic(struct bk_bytes name)
{
	struct fake_topic *t;

	for (size_t i = 0; i < ntopics; i++) {
		if (is_text(name, topics[i].name))
			return (&topics[i]);
	}
	if (ntopics == TOPICS)
		errx(1, "too many topics");
	t = &topics[ntopics++];
	memcpy(t->name, name.data, name.len);
	return (t);
}

static inline struct fake_sub *
fake_sub(struct fake_topic *t, struct bk_bytes name)
{
	for (size_t i = 0; i < t->nsubs; i++) {
		if (is_text(name, t->subs[i].name))
			return (&t->subs[i]);
	}
	return (NULL);
}

/* Answers. */

static inline void
respond(struct guest *g, const struct bk_hub_response *r)
{
	if (g->conn == NULL || g->hub->silent)
		return;
	if (bk_hub_response_encode(r, bk_conn_out(g->conn)) == -1)
		err(1, "response");
	bk_conn_flush(g->conn);
}

static inline void
answer(struct guest *g, const struct bk_hub_request *q, int code,
    const char *why)
{
	const struct bk_hub_response r = {
	    .code = (enum bk_hub_code)code,
	    .txn_id = q->txn_id,
	    .text = why != NULL ? text(why) : (struct bk_bytes){NULL, 0},
	};

	respond(g, &r);
}

static inline void
deliver(struct fake_topic *t, struct fake_sub *s)
{
	static const uint8_t region[256];

	while (s->guest != NULL && s->sent < t->last &&
	    (s->window == 0 || s->sent - s->consumed < s->window)) {
		const struct bk_hub_response r = {
		    .has_message = true,
		    .message = {.body = text(t->bodies[s->sent]),
			.region = {region, bulk},
			.has_id = true,
			.id = s->sent + 1},
		    .topic = text(t->name),
		    .subscriber = text(s->name),
		};

		s->sent++;
		respond(s->guest, &r);
	}
}

/* Requests. */

static inline void
answer_owners(struct guest *g, const struct bk_hub_request *q)
{
	struct bk_hub_response r = {.txn_id = q->txn_id};
	uint8_t numbers[2 * SHARDS];
	char list[256] = "";
	struct bk_buf out;

	for (int i = 0; i < SHARDS; i++)
		bk_be16_put(numbers + 2 * i, owners[i]);
	for (int i = 0; i < HUBS; i++) {
		(void)strcat(list, hubs[i].address);
		(void)strcat(list, "\n");
	}
	bk_buf_init(&out);
	(void)bk_hub_owners_put(
	    &(struct bk_hub_owners){
		.region = text("here"),
		.key = {region_key, sizeof(region_key)},
		.nshards = SHARDS,
		.version = map_version,
		.self = (uint32_t)g->hub->index + 1,
		.owners = {numbers, sizeof(numbers)},
		.hubs = text(list),
	    },
	    &out);
	r.answer = (struct bk_bytes){bk_buf_head(&out), bk_buf_len(&out)};
	respond(g, &r);
	bk_buf_fini(&out);
}

/* Where the message with this number is, from 1; 0: nowhere. There is one
 * producer, whose numbers ascend. */
static inline uint64_t
stored(const struct fake_topic *t, uint64_t producer, uint64_t number)
{
	uint64_t i = t->last;

	while (producer != 0 && i > 0 && t->numbers[i - 1] > number)
		i--;
	return (producer != 0 && i > 0 && t->numbers[i - 1] == number ? i : 0);
}

static inline void
answer_publish(struct guest *g, const struct bk_hub_request *q)
{
	struct fake_hub *h = g->hub;
	struct fake_topic *t = fake_topic(q->topic);
	struct bk_hub_response r = {.txn_id = q->txn_id, .has_id = true};

	h->publishes++;
	if (q->follows && stored(t, q->producer, q->number - 1) == 0) {
		h->refuse -= h->refuse > 0;
		answer(g, q, BK_HUB_DOWN, "not the next one");
		return;
	}
	if (h->refuse > 0) {
		h->refuse--;
		answer(g, q, BK_HUB_DOWN, "no log");
		return;
	}
	r.id = stored(t, q->producer, q->number);
	if (r.id == 0) {
		memcpy(t->bodies[t->last], q->message.body.data,
		    q->message.body.len);
		t->numbers[t->last] = q->number;
		r.id = ++t->last;
	}
	if (h->close_after == 0) {
		respond(g, &r);
	} else if (--h->close_after == 0) {
		bk_conn_finish(g->conn);
	}
	for (size_t i = 0; i < t->nsubs; i++)
		deliver(t, &t->subs[i]);
}

static inline void
answer_subscribe(struct guest *g, const struct bk_hub_request *q)
{
	struct fake_topic *t = fake_topic(q->topic);
	struct fake_sub *s = fake_sub(t, q->subscriber);
	struct bk_hub_response r = {.txn_id = q->txn_id, .has_prefs = true};

	g->hub->subscribes++;
	if (g->hub->busy > 0) {
		g->hub->busy--;
		answer(g, q, BK_HUB_BUSY, "another has it");
		return;
	}
	if (s != NULL && q->mode == BK_HUB_CREATE) {
		answer(g, q, BK_HUB_SUBSCRIBED, "exists");
		return;
	}
	if (s == NULL && q->mode == BK_HUB_ATTACH) {
		answer(g, q, BK_HUB_NOT_SUBSCRIBED, "");
		return;
	}
	if (s == NULL) {
		s = &t->subs[t->nsubs++];
		memcpy(s->name, q->subscriber.data, q->subscriber.len);
		s->consumed = t->last;
	}
	if (q->seek == BK_SEEK_ID)
		s->consumed = q->seek_to - 1;
	s->sent = s->consumed;
	s->window = q->prefs.window;
	if (!g->hub->java) {
		r.consumed = s->consumed;
		r.last = t->last;
	}
	respond(g, &r);
	if ((q->sub_flags & BK_SUB_QUIET) == 0) {
		s->guest = g;
		deliver(t, s);
	}
}

static inline void
take_consumed(struct guest *g, const struct bk_hub_request *q)
{
	struct fake_topic *t = fake_topic(q->topic);
	struct fake_sub *s = fake_sub(t, q->subscriber);

	g->hub->consumes++;
	if (s == NULL || q->consumed <= s->consumed)
		return;
	s->consumed = q->consumed;
	deliver(t, s);
}

/* CLOSE and UNSUBSCRIBE. */
static inline void
answer_end(struct guest *g, const struct bk_hub_request *q)
{
	struct fake_topic *t = fake_topic(q->topic);
	struct fake_sub *s = fake_sub(t, q->subscriber);

	g->hub->closes += q->op == BK_HUB_CLOSE;
	if (s != NULL)
		s->guest = NULL;
	if (s == NULL && q->op == BK_HUB_UNSUBSCRIBE) {
		answer(g, q, BK_HUB_NOT_SUBSCRIBED, "");
		return;
	}
	if (s != NULL && q->op == BK_HUB_UNSUBSCRIBE)
		*s = t->subs[--t->nsubs];
	answer(g, q, BK_HUB_OK, NULL);
}

/* Whether this hub has the topic; else it is told where. */
static inline bool
is_owner(struct guest *g, const struct bk_hub_request *q)
{
	struct fake_topic *t = fake_topic(q->topic);
	int owner = g->hub->java ? t->java_owner : owners[shard_of(t->name)];
	char address[80];

	if (owner == g->hub->index)
		return (true);
	if (q->op == BK_HUB_CONSUME)
		return (false);
	if (q->op == BK_HUB_CLOSE && (q->sub_flags & BK_SUB_OURS) == 0) {
		answer(g, q, BK_HUB_OK, NULL);
		return (false);
	}
	if (owner == NOBODY) {
		answer(g, q, BK_HUB_DOWN, "nobody");
		return (false);
	}
	(void)snprintf(address, sizeof(address), "%s:-1",
	    hubs[owner].address + strlen("tcp://"));
	answer(g, q, BK_HUB_ELSEWHERE, address);
	return (false);
}

static inline void
serve(struct guest *g, const struct bk_hub_request *q)
{
	if (q->ask == BK_ASK_OWNERS) {
		g->hub->questions++;
		if (g->hub->java)
			answer(g, q, BK_HUB_MALFORMED, "Missing data");
		else
			answer_owners(g, q);
		return;
	}
	if (!is_owner(g, q))
		return;
	if (q->op == BK_HUB_PUBLISH)
		answer_publish(g, q);
	else if (q->op == BK_HUB_SUBSCRIBE)
		answer_subscribe(g, q);
	else if (q->op == BK_HUB_CONSUME)
		take_consumed(g, q);
	else
		answer_end(g, q);
}

static inline bool
on_request(void *arg, uint8_t *payload, size_t len)
{
	struct guest *g = arg;
	struct bk_hub_request q;

	if (bk_hub_request_decode(payload, len, &q) != BK_OK)
		errx(1, "a client of ours sent what is no request");
	g->hub->last = q;
	(void)snprintf(g->hub->last_tried, sizeof(g->hub->last_tried), "%.*s",
	    (int)q.tried.len, (const char *)q.tried.data);
	if (!g->hub->silent)
		serve(g, &q);
	return (true);
}

/* Connections. */

static inline void
leave_subs(const struct guest *g)
{
	for (size_t i = 0; i < ntopics; i++) {
		for (size_t j = 0; j < topics[i].nsubs; j++) {
			if (topics[i].subs[j].guest == g)
				topics[i].subs[j].guest = NULL;
		}
	}
}

static inline void
on_guest_end(void *arg, enum bk_conn_end why, const char *what)
{
	struct guest *g = arg;

	(void)why;
	(void)what;
	leave_subs(g);
	bk_conn_free(g->conn);
	g->conn = NULL;
}

static inline void
on_guest(void *arg, int fd)
{
	static const struct bk_conn_config config = {.max_frame =
							 BK_HUB_FRAME_MAX,
	    .out_high = SIZE_MAX};
	static const struct bk_conn_events events = {.frame = on_request,
	    .end = on_guest_end};
	struct fake_hub *h = arg;
	struct guest *g = &h->guests[h->nguests++];

	if (h->nguests == GUESTS)
		errx(1, "too many connections");
	g->hub = h;
	g->conn = bk_conn_new(loop, fd, false, &config, &events, g);
	if (g->conn == NULL)
		err(1, "guest");
}

static inline void
drop_guests(struct fake_hub *h)
{
	for (size_t i = 0; i < h->nguests; i++) {
		leave_subs(&h->guests[i]);
		bk_conn_free(h->guests[i].conn);
		h->guests[i].conn = NULL;
	}
}

static inline size_t
guests_now(const struct fake_hub *h)
{
	size_t n = 0;

	for (size_t i = 0; i < h->nguests; i++)
		n += h->guests[i].conn != NULL;
	return (n);
}

/* Listen, at the same address as before. */
static inline void
hub_start(struct fake_hub *h)
{
	int fds[BK_LISTEN_MAX];
	size_t n;
	char why[256];
	const char *where = h->address[0] != '\0' ?
	    h->address + strlen("tcp://") :
	    free_loopback_address();

	if (bk_listen_bind(where, fds, &n, why, sizeof(why)) == -1)
		errx(1, "%s", why);
	h->fd = fds[0];
	(void)strcpy(h->address, "tcp://");
	(void)bk_listen_name(h->fd, h->address + strlen("tcp://"),
	    sizeof(h->address) - strlen("tcp://"));
	h->listener = bk_listener_new(loop, h->fd, on_guest, h);
	if (h->listener == NULL)
		err(1, "listener");
}

static inline void
hub_stop(struct fake_hub *h)
{
	if (h->listener == NULL)
		return;
	drop_guests(h);
	bk_listener_free(h->listener);
	h->listener = NULL;
	(void)close(h->fd);
}

static inline void
region_start(bool java)
{
	loop = bk_loop_new();
	topics = calloc(TOPICS, sizeof(*topics));
	if (loop == NULL || topics == NULL)
		err(1, "region");
	ntopics = 0;
	map_version = 1;
	memset(hubs, 0, sizeof(hubs));
	for (int i = 0; i < HUBS; i++) {
		hubs[i].index = i;
		hubs[i].java = java;
		hub_start(&hubs[i]);
	}
	for (int i = 0; i < SHARDS; i++)
		owners[i] = (uint16_t)(i % HUBS);
}

static inline void
region_stop(void)
{
	for (int i = 0; i < HUBS; i++)
		hub_stop(&hubs[i]);
	free(topics);
	bk_loop_free(loop);
}

#endif
