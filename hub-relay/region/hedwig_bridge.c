/*
 * hedwig_bridge.c - subscriptions in a region of Apache's hubs, as the stream of a shard.
 *
 * What repl_sink.c asks for is answered here: INTEREST makes and ends subscriptions, a
 * message that is delivered goes on as one of the stream, CONFIRM consumes it there.
 * So it is kept there until it is stored here, whoever dies.
 */
#include "hub-relay/region/hedwig_bridge.h"

#include "client/hub/hub.h"
#include "hub-relay/core/region_wire.h"
#include "hub-relay/core/remote.h"
#include "hub-relay/ownership/ownership.h"
#include "hub-relay/region/repl_sink.h"
#include "meta/store/meta.h"
#include "tool/report/complain.h"

#include <bsd/string.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define HASH_NONFATAL_OOM 1
#include <uthash.h>

#define AGAIN (5 * BK_SECOND)
#define PATIENCE (INT64_C(1) << 60) /* ns: as long as it takes */
#define ADDRESSES_MAX 64

struct topic_there {
	struct stream *stream;
	struct bk_hub_sub *sub; /* or NULL */
	int64_t due;            /* not to be subscribed to before */
	bool is_over;           /* sub is of no use any more */
	bool is_paused;
	UT_hash_handle hh;
	size_t len;
	uint8_t name[];
};

/* A message that is not stored here yet. */
struct owed {
	STAILQ_ENTRY(owed) next;
	uint64_t place;
	struct topic_there *topic; /* NULL: gone */
	uint64_t id;
};

struct stream {
	struct java *java;
	struct follow *follow; /* or NULL */
	int64_t due;
	struct topic_there *topics;
	STAILQ_HEAD(, owed) owed;
	uint64_t place; /* ledger and entry of the newest message */
	uint64_t number;
	bool is_asked; /* FOLLOW has no answer yet */
	bool is_due;   /* something is to be said when the turn ends */
	struct bk_buf items;
};

struct java {
	struct hub *hub;
	struct remote *remote;
	struct bk_hub *there;
	struct stream *streams; /* one for each shard */
	char subscriber[BK_REGION_NAME_MAX + 3];
	char instance[33];
	char trouble[200];
	bool is_over;
	struct bk_complaint misnamed;
};

/* Answers, at the end of a turn: nobody is called back inside a call. */

static void
say(void *arg)
{
	struct stream *s = arg;
	struct bk_relay relay = {
	    .ledger = (uint32_t)(s->place >> 32),
	    .entry = (uint32_t)s->place,
	};
	struct bk_buf out;

	s->is_due = false;
	if (s->follow == NULL)
		return;
	if (s->is_asked) {
		relay.region = bk_text_bytes(s->java->remote->name);
		relay.instance = bk_text_bytes(s->java->instance);
	} else {
		relay.number = s->number;
		relay.items = (struct bk_bytes){bk_buf_head(&s->items),
		    bk_buf_len(&s->items)};
	}
	s->is_asked = false;
	bk_buf_init(&out);
	if (bk_relay_put(&relay, &out) == 0) {
		bk_buf_consume(&s->items, bk_buf_len(&s->items));
		(void)follow_answer(s->follow,
		    &(struct bk_hub_response){
			.answer = {bk_buf_head(&out), bk_buf_len(&out)}});
	}
	bk_buf_fini(&out);
}

static void
say_soon(struct stream *s)
{
	if (!s->is_due &&
	    bk_loop_later(s->java->hub->session->loop, say, s) == 0)
		s->is_due = true;
}

/* Messages. */

/* Keep it until it is stored here; 0, or -1 when out of memory. */
static int
owe(struct topic_there *t, const struct bk_hub_message *m)
{
	struct stream *s = t->stream;
	struct owed *o = malloc(sizeof(*o));
	struct bk_buf message;
	int status;

	if (o == NULL)
		return (-1);
	bk_buf_init(&message);
	status = bk_hub_message_put(m, &message);
	if (status == 0)
		status =
		    bk_relay_item_put(&(struct bk_relay_item){.topic = {t->name,
								  t->len},
					  .message = {bk_buf_head(&message),
					      bk_buf_len(&message)}},
			&s->items);
	bk_buf_fini(&message);
	if (status == -1) {
		free(o);
		return (-1);
	}
	*o = (struct owed){.place = ++s->place, .topic = t, .id = m->id};
	STAILQ_INSERT_TAIL(&s->owed, o, next);
	return (0);
}

/* Without memory, or under another name than ours for it, it has to wait there. */
static bool
on_message(void *arg, const struct bk_hub_response *delivery)
{
	struct topic_there *t = arg;
	struct java *j = t->stream->java;
	struct bk_hub_message m = delivery->message;

	m.vector = (struct bk_bytes){NULL, 0};
	if (m.region.len != strlen(j->remote->name) ||
	    memcmp(m.region.data, j->remote->name, m.region.len) != 0) {
		bk_complain(&j->misnamed, bk_clock_now(), BK_LOG_ERROR,
		    "region %s: its hubs report the region name %.*s; "
		    "use that name in --peer",
		    j->remote->name, (int)m.region.len,
		    (const char *)m.region.data);
		t->is_over = true;
		return (false);
	}
	if (owe(t, &m) == -1) {
		t->is_over = true;
		return (false);
	}
	say_soon(t->stream);
	t->is_paused = follow_is_full(t->stream->follow);
	return (!t->is_paused);
}

/* Hubs of ours refuse what Apache's never do: subscribe.c. */
static void
on_sub_ended(void *arg, enum bk_status status)
{
	struct topic_there *t = arg;

	t->is_over = true;
	if (status == BK_EBADREQ)
		t->stream->java->is_over = true;
}

static void
on_ready(void *arg, enum bk_status status, const struct bk_hub_response *answer)
{
	(void)answer;
	if (status != BK_OK)
		on_sub_ended(arg, status);
}

static const struct bk_hub_sub_events sub_events = {on_ready, on_message,
    on_sub_ended, NULL};

/* Topics. */

/* Nothing of it is waited for any more. What was delivered comes again. */
static void
forget_sub(struct topic_there *t)
{
	struct owed *o;

	STAILQ_FOREACH(o, &t->stream->owed, next)
		if (o->topic == t)
			o->topic = NULL;
	bk_hub_sub_free(t->sub);
	t->sub = NULL;
	t->is_over = false;
	t->is_paused = false;
}

static void
subscribe(struct topic_there *t)
{
	struct java *j = t->stream->java;
	const struct bk_hub_sub_params p = {
	    .topic = {t->name, t->len},
	    .subscriber = bk_text_bytes(j->subscriber),
	    .mode = BK_HUB_CREATE_OR_ATTACH,
	    .force = true,
	};

	t->due = bk_clock_now() + AGAIN;
	t->sub = bk_hub_subscribe(j->there, &p, &sub_events, t);
}

/* Names that ZooKeeper does not take end a hub of Apache's. */
static bool
is_harmless(struct bk_bytes name)
{
	char path[BK_PATH_MAX + 1] = "/";

	if (name.len + 1 >= sizeof(path) ||
	    memchr(name.data, '\0', name.len) != NULL)
		return (false);
	memcpy(path + 1, name.data, name.len);
	return (bk_meta_path_valid(path));
}

static void
want(struct stream *s, struct bk_bytes name)
{
	struct topic_there *t;

	HASH_FIND(hh, s->topics, name.data, name.len, t);
	if (t != NULL || !is_harmless(name) ||
	    (t = calloc(1, sizeof(*t) + name.len)) == NULL)
		return;
	t->stream = s;
	t->len = name.len;
	memcpy(t->name, name.data, name.len);
	HASH_ADD_KEYPTR(hh, s->topics, t->name, t->len, t);
	if (t->hh.tbl == NULL)
		free(t);
	else
		subscribe(t);
}

static void
drop(struct topic_there *t)
{
	forget_sub(t);
	HASH_DELETE(hh, t->stream->topics, t);
	free(t);
}

/* Nobody here wants it any more: only then the subscription there ends. */
static void
leave(struct stream *s, struct bk_bytes name)
{
	struct java *j = s->java;
	struct topic_there *t;

	HASH_FIND(hh, s->topics, name.data, name.len, t);
	if (t == NULL)
		return;
	drop(t);
	(void)bk_hub_unsubscribe(j->there, name, bk_text_bytes(j->subscriber),
	    NULL, NULL);
}

/* Requests of repl_sink.c. */

static void
confirm(struct stream *s, uint64_t place)
{
	struct owed *o;

	while ((o = STAILQ_FIRST(&s->owed)) != NULL && o->place <= place) {
		STAILQ_REMOVE_HEAD(&s->owed, next);
		if (o->topic != NULL)
			bk_hub_consume(o->topic->sub, o->id);
		free(o);
	}
}

static void
on_send(void *arg, struct bk_hub_request *r)
{
	struct stream *s = arg;
	struct bk_relay_item item;
	struct bk_relay relay;
	struct bk_cursor items;
	uint64_t place;

	if (bk_relay_decode(r->relay, &relay) != BK_OK)
		return;
	place = (uint64_t)relay.ledger << 32 | relay.entry;
	if (r->ask == BK_ASK_CONFIRM) {
		confirm(s, place);
		return;
	}
	if (r->ask == BK_ASK_FOLLOW) {
		s->is_asked = true;
		s->place = place == 0 ? UINT64_C(1) << 32 : place;
	}
	bk_cursor_init(&items, relay.items.data, relay.items.len);
	while (bk_relay_item_next(&items, &item))
		if (item.gone)
			leave(s, item.topic);
		else
			want(s, item.topic);
	s->number = relay.number;
	say_soon(s);
}

static void
clear(struct stream *s)
{
	struct topic_there *t, *next;
	struct owed *o;

	/* First, since each topic looks through all that is owed. */
	while ((o = STAILQ_FIRST(&s->owed)) != NULL) {
		STAILQ_REMOVE_HEAD(&s->owed, next);
		free(o);
	}
	HASH_ITER(hh, s->topics, t, next)
		drop(t);
	bk_buf_fini(&s->items);
}

static void
on_ended(void *arg, enum bk_hub_code code, const char *why)
{
	struct stream *s = arg;

	(void)code;
	(void)why;
	s->follow = NULL;
	s->due = bk_clock_now() + BK_SECOND;
	clear(s);
}

static const struct follow_events follow_events = {on_send, on_ended};

/* The region. */

static void
look_after(struct stream *s, int64_t now)
{
	struct topic_there *t, *next;

	HASH_ITER(hh, s->topics, t, next) {
		if (t->is_over)
			forget_sub(t);
		if (t->sub == NULL && now >= t->due)
			subscribe(t);
		if (t->is_paused && !follow_is_full(s->follow)) {
			t->is_paused = false;
			bk_hub_sub_resume(t->sub);
		}
	}
}

void
java_tick(struct java *j)
{
	int64_t now = bk_clock_now();
	struct shard *ours;
	const char *address;
	struct stream *s;
	uint32_t i;

	for (i = 0; i < j->hub->region.nshards; i++) {
		s = &j->streams[i];
		if (s->follow != NULL)
			look_after(s, now);
		else if (now >= s->due &&
		    own_find(j->hub->own, i, &ours, &address) == OWN_OURS)
			s->follow =
			    follow_new(ours, j->remote, &follow_events, s);
	}
}

static void
on_trouble(void *arg, bool over, const char *what)
{
	struct java *j = arg;

	(void)strlcpy(j->trouble, over ? "" : what, sizeof(j->trouble));
	if (over)
		bk_log(BK_LOG_INFO, "region %s: reachable again",
		    j->remote->name);
	else
		bk_log(BK_LOG_WARNING, "region %s: %s", j->remote->name, what);
}

static struct bk_hub *
open_hubs(struct java *j)
{
	static const struct bk_hub_events events = {.trouble = on_trouble};
	char *all = strdup(j->remote->addresses), *rest = all;
	const char *addresses[ADDRESSES_MAX];
	struct bk_hub_config config = {
	    .addresses = addresses,
	    .patience = PATIENCE,
	    .trust = j->hub->trust,
	};
	struct bk_hub *there = NULL;

	while (
	    all != NULL && config.naddresses < ADDRESSES_MAX && rest[0] != '\0')
		addresses[config.naddresses++] = strsep(&rest, "\n");
	if (all != NULL)
		there = bk_hub_new(j->hub->session->loop, &config, &events, j);
	free(all);
	return (there);
}

struct java *
java_new(struct hub *hub, struct remote *remote)
{
	struct java *j = calloc(1, sizeof(*j));
	uint8_t id[16];
	uint32_t i;

	if (j == NULL)
		return (NULL);
	j->hub = hub;
	j->remote = remote;
	(void)snprintf(j->subscriber, sizeof(j->subscriber), "__%s",
	    hub->region.name);
	(void)crypto_generichash(id, sizeof(id), (const uint8_t *)remote->name,
	    strlen(remote->name), NULL, 0);
	(void)sodium_bin2hex(j->instance, sizeof(j->instance), id, sizeof(id));
	j->streams = calloc(hub->region.nshards, sizeof(*j->streams));
	if (j->streams == NULL || (j->there = open_hubs(j)) == NULL) {
		free(j->streams);
		free(j);
		return (NULL);
	}
	for (i = 0; i < hub->region.nshards; i++) {
		j->streams[i].java = j;
		STAILQ_INIT(&j->streams[i].owed);
	}
	return (j);
}

void
java_free(struct java *j)
{
	uint32_t i;

	if (j == NULL)
		return;
	for (i = 0; i < j->hub->region.nshards; i++) {
		bk_loop_later_cancel(j->hub->session->loop, say,
		    &j->streams[i]);
		follow_free(j->streams[i].follow);
		clear(&j->streams[i]);
	}
	bk_hub_free(j->there);
	free(j->streams);
	free(j);
}

const char *
java_trouble(const struct java *j)
{
	return (j->trouble);
}

bool
java_is_over(const struct java *j)
{
	return (j->is_over);
}

bool
java_is_heard(const struct java *j, uint32_t shard)
{
	const struct follow *f = j->streams[shard].follow;

	return (f != NULL && follow_is_open(f) && j->trouble[0] == '\0');
}
