/*
 * hub_snapshot.c - tests that snapshots have the documented encoding, restore
 * the saved state, and are rejected if they are malformed or out of order.
 */
#include "hub-relay/subscriptions/snapshot.h"

#include "t/lib/tap.h"

#include <stdlib.h>

static const uint8_t key[16] = "0123456789abcde";

/* The state of a shard that a snapshot covers. */
struct state {
	struct intern_table *names;
	struct topics *topics;
	struct producers *producers;
	struct bk_buf extra;
	int calls_of_more;
};

struct pieces {
	struct record *items;
	size_t n;
	/*
	 * Storing the snapshot record with this number, counted from 1, fails.
	 * 0 means that none fails.
	 */
	size_t fail_at;
};

static struct bk_bytes
text(const char *s)
{
	return ((struct bk_bytes){(const uint8_t *)s, strlen(s)});
}

static void
state_init(struct state *s)
{
	s->names = intern_new();
	s->topics = topics_new(s->names, key);
	s->producers = producers_new();
	bk_buf_init(&s->extra);
	s->calls_of_more = 0;
}

static void
state_fini(struct state *s)
{
	topics_free(s->topics);
	producers_free(s->producers);
	intern_free(s->names);
	bk_buf_fini(&s->extra);
}

static int
keep_piece(void *arg, const struct record *piece)
{
	struct pieces *p = arg;
	uint8_t *body = malloc(piece->body.len);

	if (p->fail_at != 0 && p->n + 1 == p->fail_at) {
		free(body);
		return (-1);
	}
	p->items = reallocarray(p->items, p->n + 1, sizeof(*p->items));
	if (p->items == NULL || body == NULL)
		abort();
	memcpy(body, piece->body.data, piece->body.len);
	p->items[p->n] = *piece;
	p->items[p->n++].body.data = body;
	return (0);
}

static void
pieces_fini(struct pieces *p)
{
	for (size_t i = 0; i < p->n; i++)
		free((void *)(uintptr_t)p->items[i].body.data);
	free(p->items);
	*p = (struct pieces){0};
}

static int
write_to(const struct state *s, struct pieces *p)
{
	struct snapshot what = {s->topics, s->producers,
	    {bk_buf_head(&s->extra), bk_buf_len(&s->extra)}};

	return (snapshot_write(&what, keep_piece, p));
}

static enum bk_status
take_more(void *arg, struct bk_bytes saved)
{
	struct state *s = arg;

	s->calls_of_more++;
	return (bk_buf_put(&s->extra, saved.data, saved.len) == 0 ? BK_OK :
								    BK_ENOMEM);
}

/* Load the n records of a snapshot in order, and stop at the first error.
 * Return the last status. */
static enum bk_status
load(struct state *s, const struct record *pieces, size_t n)
{
	struct snapshot_loader *l =
	    snapshot_loader_new(s->topics, s->producers, take_more, s);
	enum bk_status status = BK_OK;

	for (size_t i = 0; i < n && status == BK_OK; i++)
		status = snapshot_load(l, &pieces[i]);
	snapshot_loader_free(l);
	return (status);
}

/* Comparing two states. */

static bool
sub_same(const struct state *a, const struct state *b, uint32_t topic,
    const struct sub *x)
{
	const struct sub *y = topics_sub_find(b->topics, topic,
	    intern_find(b->names, intern_text(a->names, x->name)));

	return (y != NULL && x->tries == y->tries &&
	    (x->flags & SUB_OPEN) == y->flags &&
	    bk_bytes_equal(topics_prefs(a->topics, x),
		topics_prefs(b->topics, y)) &&
	    topics_consumed(a->topics, topic, x) ==
		topics_consumed(b->topics, topic, y));
}

static bool
topic_same(const struct state *a, const struct state *b, uint32_t i)
{
	const struct topic *x = topics_at(a->topics, i);
	const struct topic *y = topics_at(b->topics, i);
	struct retention_policy k = topics_policy(a->topics, i),
				l = topics_policy(b->topics, i);

	if (x->last != y->last || x->segment != y->segment ||
	    x->nsubs != y->nsubs || memcmp(&k, &l, sizeof(k)) != 0 ||
	    topics_find(b->topics, topics_name(a->topics, i)) != i)
		return (false);
	for (uint32_t s = 0; s < x->nsubs; s++)
		if (!sub_same(a, b, i, &topics_subs(a->topics, i)[s]))
			return (false);
	return (true);
}

static bool
state_same(const struct state *a, const struct state *b)
{
	uint32_t i = topics_next(a->topics, 0);

	if (topics_count(a->topics) != topics_count(b->topics) ||
	    topics_floor(a->topics) != topics_floor(b->topics))
		return (false);
	for (; i != TOPIC_NONE; i = topics_next(a->topics, i + 1))
		if (topics_next(b->topics, i) != i || !topic_same(a, b, i))
			return (false);
	return (bk_bytes_equal((struct bk_bytes){bk_buf_head(&a->extra),
				   bk_buf_len(&a->extra)},
	    (struct bk_bytes){bk_buf_head(&b->extra), bk_buf_len(&b->extra)}));
}

/* Building a large state. */

static void
add_sub(struct state *s, uint32_t topic, unsigned i, uint64_t consumed)
{
	char name[32], prefs[32];
	struct sub *sub;

	(void)snprintf(name, sizeof(name), "subscriber-%u", i);
	(void)snprintf(prefs, sizeof(prefs), "%u", i % 7000);
	sub = topics_sub_add(s->topics, topic, text(name), consumed,
	    text(i % 7000 == 0 ? "" : prefs));
	if (sub == NULL)
		abort();
	sub->tries = (uint8_t)i;
	sub->flags = i % 2 ? SUB_OPEN | SUB_DIRTY : SUB_DIRTY;
}

/* Create more subscriber names than fit in a snapshot's name table. Some topics
 * get no subscriptions, and one gets very many. */
static void
fill(struct state *s)
{
	char name[32];
	uint32_t t;

	for (unsigned i = 0; i < 3000; i++) {
		(void)snprintf(name, sizeof(name), "topic-%u", i);
		t = topics_add(s->topics, text(name), i + 100);
		topics_at(s->topics, t)->segment = i / 2;
		for (unsigned j = 0; j < i % 20; j++)
			add_sub(s, t, (i * 7 + j * 1000) % 20000, i + j);
		if (i % 10 == 0)
			topics_set_policy(s->topics, t,
			    &(struct retention_policy){i + 1, 2, INT64_MAX});
		if (i % 3 == 0)
			(void)producers_record(s->producers, t, i, 1, i + 7, 0);
	}
	for (unsigned j = 0; j < 20000; j++)
		add_sub(s, 5, j, (uint64_t)j << 30);
	for (t = 100; t < 200; t++) {
		topics_forget(s->topics, t);
		producers_forget_topic(s->producers, t);
	}
	for (unsigned i = 0; i < 300000; i++)
		(void)bk_buf_put_u8(&s->extra, (uint8_t)(i / 3));
}

static void
test_round_trip(void)
{
	struct state a, b, c;
	struct pieces p = {0};
	uint64_t id = 0;
	bool good = true;

	tap_case("a large state is restored from its snapshot");
	state_init(&a);
	state_init(&b);
	fill(&a);
	/* Intern half of the subscriber names in the destination state first,
	 * so that they have other numbers there than in the saved state. */
	for (unsigned i = 20000; i > 0; i -= 2) {
		char name[32];

		(void)snprintf(name, sizeof(name), "subscriber-%u", i);
		(void)intern_string(b.names, text(name));
	}
	is_int(write_to(&a, &p), 0, "a snapshot is written");
	ok(p.n > 3, "the snapshot has several pieces");
	for (size_t i = 0; i < p.n; i++)
		good = good && p.items[i].type == REC_SNAP &&
		    p.items[i].id == i && p.items[i].last == (i + 1 == p.n) &&
		    p.items[i].body.len <= SNAPSHOT_PIECE;
	ok(good, "the pieces are numbered and bounded, and the last is marked");
	is_int(load(&b, p.items, p.n), BK_OK, "the snapshot is loaded");
	ok(state_same(&a, &b), "the loaded state equals the original");
	is_int(b.calls_of_more, 1, "the extra data is passed on once");
	ok(producers_seen(b.producers, 3, 3, 1, &id) && id == 10,
	    "the producers are restored");
	pieces_fini(&p);
	p.fail_at = 2;
	is_int(write_to(&a, &p), -1, "a failure of put() fails the snapshot");
	is_int(p.n, 1, "no piece follows the failure");
	pieces_fini(&p);
	p.fail_at = 0;
	is_int(write_to(&b, &p), 0, "the loaded state can be saved again");
	state_init(&c);
	ok(load(&c, p.items, p.n) == BK_OK && state_same(&a, &c),
	    "the second snapshot restores the same state");
	pieces_fini(&p);
	state_fini(&c);
	state_fini(&a);
	state_fini(&b);
}

static void
test_empty(void)
{
	struct state a, b;
	struct pieces p = {0};

	tap_case("an empty shard has a snapshot of one piece");
	state_init(&a);
	state_init(&b);
	is_int(write_to(&a, &p), 0, "the snapshot is written");
	is_int(p.n, 1, "the snapshot has one piece");
	is_int(load(&b, p.items, p.n), BK_OK, "the snapshot is loaded");
	ok(state_same(&a, &b) && b.calls_of_more == 1,
	    "the loaded state is empty and complete");
	pieces_fini(&p);
	state_fini(&a);
	state_fini(&b);
}

/*
 * Compare a snapshot with handwritten bytes in the format that bk-disk(5)
 * specifies.
 */
static void
test_format(void)
{
	static const char want[] =
	    /* Header: the highest message id of any removed topic is 42, and
	     * one topic exists. */
	    "\x01\x2a\x01\x01\x05"
	    /* Topic 0 is named "news", and its last message id is 300. */
	    "\x04\x00\xac\x02\x03\x04news"
	    /* The topic's retention policy. */
	    "\x05\x01\x02\x03"
	    /* Slot 0x278d of the subscriber name table holds "me". */
	    "\x02\x8d\x4f\x02me"
	    /* Slot 2 of the preferences table holds "prefs". */
	    "\x03\x02\x05prefs"
	    /* An open subscription that is 100 messages behind and has had 2
	     * delivery attempts. */
	    "\x06\x8d\x4f\x64\x02\x05"
	    /* The deduplication state of producer 9. */
	    "\x07\x00\x09\x08\0\0\0\x05\x01\xab\x02\x01"
	    "\x08\x05index";
	struct state s;
	struct pieces p = {0};
	struct sub *sub;

	tap_case("a snapshot has the documented encoding");
	state_init(&s);
	topics_raise_floor(s.topics, 42);
	(void)topics_add(s.topics, text("news"), 300);
	topics_at(s.topics, 0)->segment = 3;
	topics_set_policy(s.topics, 0, &(struct retention_policy){1, 2, 3});
	sub = topics_sub_add(s.topics, 0, text("me"), 200, text("prefs"));
	sub->tries = 2;
	sub->flags = SUB_OPEN;
	(void)producers_record(s.producers, 0, 9, 1, 300, 5000);
	(void)bk_buf_put(&s.extra, "index", 5);
	is_int(write_to(&s, &p), 0, "a small state is written");
	is_mem(p.items[0].body.data, p.items[0].body.len, want,
	    sizeof(want) - 1, "the snapshot has the expected bytes");
	pieces_fini(&p);
	state_fini(&s);
}

static void
test_order(void)
{
	struct state a, b;
	struct pieces p = {0};

	tap_case("pieces must be complete and in order");
	state_init(&a);
	fill(&a);
	(void)write_to(&a, &p);
	state_init(&b);
	is_int(load(&b, p.items + 1, 1), BK_EBADMETA,
	    "a missing first piece is rejected");
	state_fini(&b);
	state_init(&b);
	p.items[1].id = 0;
	is_int(load(&b, p.items, 2), BK_EBADMETA,
	    "a repeated piece is rejected");
	p.items[1].id = 1;
	state_fini(&b);
	state_init(&b);
	is_int(load(&b, p.items, p.n - 1), BK_OK,
	    "all but the last piece load without error");
	is_int(b.calls_of_more, 0,
	    "extra() is not called without the last piece");
	state_fini(&b);
	pieces_fini(&p);
	state_fini(&a);
}

static enum bk_status
load_bytes(struct bk_bytes body)
{
	struct record piece = {.type = REC_SNAP, .last = true, .body = body};
	struct state s;
	enum bk_status status;

	state_init(&s);
	status = load(&s, &piece, 1);
	state_fini(&s);
	return (status);
}

#define BYTES(s) \
	{ \
		(const uint8_t *)(s), sizeof(s) - 1 \
	}
#define TOPIC "\x04\x00\x05\x00\x01t"
#define NAME "\x02\x01\x01n"

static void
test_malformed(void)
{
	static const struct {
		const char *what;
		enum bk_status status;
		struct bk_bytes body;
	} cases[] = {
	    {"a topic with a subscription", BK_OK,
		BYTES(TOPIC NAME "\x06\x01\x00\x00\x00")},
	    {"an unknown item", BK_EBADMETA, BYTES("\x09\x00")},
	    {"item 0", BK_EBADMETA, BYTES("\x00\x00")},
	    {"a topic twice", BK_EBADMETA, BYTES(TOPIC TOPIC)},
	    {"a topic number that is too large", BK_EBADMETA,
		BYTES("\x04\x80\x80\x80\x08\x05\x00\x01t")},
	    {"a subscription without a topic", BK_EBADMETA,
		BYTES(NAME "\x06\x01\x00\x00\x00")},
	    {"an empty name slot", BK_EBADMETA,
		BYTES(TOPIC "\x06\x01\x00\x00\x00")},
	    {"a name slot out of range", BK_EBADMETA,
		BYTES("\x02\x80\x80\x01\x01n")},
	    {"an empty preferences slot", BK_EBADMETA,
		BYTES(TOPIC NAME "\x06\x01\x00\x01\x00")},
	    {"preferences in the reserved slot 0", BK_EBADMETA,
		BYTES("\x03\x00\x01p")},
	    {"a subscription twice", BK_EBADMETA,
		BYTES(TOPIC NAME "\x06\x01\x00\x00\x00\x06\x01\x00\x00\x00")},
	    {"a retention policy without a topic", BK_EBADMETA,
		BYTES("\x05\x01\x01\x01")},
	    {"a producer without a topic", BK_EBADMETA,
		BYTES("\x07\x00\x09\x07\0\0\0\x05\x01\x01\x01")},
	    {"a truncated name", BK_EBADMETA, BYTES("\x02\x01\x02n")},
	};

	tap_case("malformed snapshot items are rejected");
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++)
		is_int(load_bytes(cases[i].body), cases[i].status, "%s: %s",
		    cases[i].what, bk_status_name(cases[i].status));
}

int
main(void)
{
	test_format();
	test_round_trip();
	test_empty();
	test_order();
	test_malformed();
	return (tap_done());
}
