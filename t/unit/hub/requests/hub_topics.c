/*
 * hub_topics.c - tests interned strings and the tables of topics and
 * subscriptions, both call by call and in long random runs against a simple
 * model.
 *
 * suite: slow
 */
#include "hub-relay/subscriptions/topics.h"

#include "t/lib/tap.h"

#include <errno.h>
#include <stdlib.h>

static const uint8_t key[16] = "0123456789abcde";

static struct bk_bytes
text(const char *s)
{
	return ((struct bk_bytes){(const uint8_t *)s, strlen(s)});
}

/* Interned strings. */

static void
test_intern_references(void)
{
	struct intern_table *n = intern_new();
	uint32_t a = intern_string(n, text("a")),
		 b = intern_string(n, text("b"));

	tap_case(
	    "an interned string lives until its last reference is dropped");
	ok(a != 0 && b != 0 && a != b,
	    "different strings get different numbers");
	is_int(intern_string(n, text("a")), a,
	    "the same string gets the same number");
	ok(bk_bytes_equal(intern_text(n, a), text("a")),
	    "the number maps back to the string");
	intern_unref(n, a);
	is_int(intern_find(n, text("a")), a,
	    "the string stays while a reference remains");
	intern_unref(n, a);
	is_int(intern_find(n, text("a")), 0,
	    "the string is freed with its last reference");
	is_int(intern_find(n, text("b")), b, "the other string stays");
	for (int i = 1; i < 1000; i++)
		intern_ref(n, b);
	for (int i = 1; i < 1000; i++)
		intern_unref(n, b);
	is_int(intern_find(n, text("b")), b,
	    "a thousand references are counted");
	intern_unref(n, b);
	is_int(intern_find(n, text("b")), 0,
	    "the last of them frees the string");
	intern_free(n);
	intern_free(NULL);
}

static void
test_intern_lengths(void)
{
	static uint8_t bytes[2000];
	uint32_t number[300];
	struct intern_table *n = intern_new();
	size_t before = 0;
	bool good = true;

	tap_case("strings of any length are interned");
	for (size_t i = 0; i < sizeof(bytes); i++)
		bytes[i] = (uint8_t)(i * 7);
	for (int round = 0; round < 2; round++) {
		for (size_t len = 0; len < 300; len++)
			number[len] = intern_string(n,
			    (struct bk_bytes){bytes, len == 299 ? 2000 : len});
		for (size_t len = 0; len < 300; len++)
			good = good &&
			    bk_bytes_equal(intern_text(n, number[len]),
				(struct bk_bytes){bytes,
				    len == 299 ? 2000 : len});
		if (round == 0)
			before = intern_bytes(n);
		for (size_t len = 0; len < 300; len++)
			intern_unref(n, number[len]);
	}
	ok(good, "strings of 0 to 2000 bytes are kept");
	ok(intern_bytes(n) <= before, "freed memory is reused");
	intern_free(n);
}

/* Topics. */

static void
test_topics(void)
{
	struct intern_table *n = intern_new();
	struct topics *t = topics_new(n, key);

	tap_case("topics are added, found and removed");
	is_int(topics_find(t, text("a")), TOPIC_NONE,
	    "an empty table finds no topic");
	is_int(topics_next(t, 0), TOPIC_NONE,
	    "an empty table has no first topic");
	is_int(topics_add(t, text("a"), 5), 0, "the first topic is number 0");
	is_int(topics_add(t, text("b"), 0), 1, "the second topic is number 1");
	is_int(topics_find(t, text("b")), 1, "a topic is found by name");
	is_int(topics_at(t, 0)->last, 5, "a topic keeps its initial last id");
	is_int(topics_add(t, text("a"), 9), TOPIC_NONE,
	    "a duplicate name is rejected");
	is_int(errno, EINVAL, "a duplicate name sets EINVAL");
	is_int(topics_put(t, 7, text("h"), 1), 0,
	    "a topic is added with a given number");
	is_int(topics_put(t, 7, text("i"), 1), -1,
	    "a duplicate number is rejected");
	is_int(topics_put(t, TOPICS_MAX, text("i"), 1), -1,
	    "a number that is too large is rejected");
	is_int(topics_next(t, 2), 7, "iteration skips free numbers");
	is_int(topics_count(t), 3, "free numbers are not counted");
	is_int(topics_floor(t), 0, "the floor starts at 0");
	topics_forget(t, 0);
	is_int(topics_find(t, text("a")), TOPIC_NONE,
	    "a removed topic is not found");
	is_int(topics_floor(t), 5, "the floor rises to its last id");
	is_int(topics_add(t, text("c"), 6), 0,
	    "the lowest free number is reused");
	is_int(topics_add(t, text("d"), 6), 2, "the next free number follows");
	topics_free(t);
	topics_free(NULL);
	intern_free(n);
}

static void
test_subscriptions(void)
{
	struct intern_table *n = intern_new();
	struct topics *t = topics_new(n, key);
	uint32_t a = topics_add(t, text("a"), 100), me;
	struct sub *s;

	tap_case("subscriptions are added, updated and removed");
	ok(topics_subs(t, a) == NULL && topics_sub_find(t, a, 1) == NULL,
	    "a new topic has no subscription");
	s = topics_sub_add(t, a, text("me"), 100, text("prefs"));
	me = intern_find(n, text("me"));
	ok(me != 0 && s != NULL && s->name == me, "a subscription is added");
	ok(topics_sub_find(t, a, me) == s, "the subscription is found");
	is_int(topics_consumed(t, a, s), 100,
	    "the subscription has its position");
	ok(bk_bytes_equal(topics_prefs(t, s), text("prefs")),
	    "the subscription has its preferences");
	ok(s->flags == 0 && s->tries == 0, "its flags and tries are 0");
	s = topics_sub_add(t, a, text("me"), 90, text(""));
	is_int(topics_at(t, a)->nsubs, 1,
	    "adding it again creates no second subscription");
	is_int(topics_consumed(t, a, s), 90,
	    "adding it again updates the position");
	is_int(topics_prefs(t, s).len, 0,
	    "adding it again updates the preferences");
	is_int(intern_find(n, text("prefs")), 0,
	    "the old preferences are freed");
	topics_sub_remove(t, a, me);
	is_int(topics_at(t, a)->nsubs, 0, "the subscription is removed");
	is_int(intern_find(n, text("me")), 0, "its interned name is freed");
	topics_sub_remove(t, a, me);
	is_int(topics_at(t, a)->nsubs, 0, "removing it twice is harmless");
	topics_free(t);
	intern_free(n);
}

static void
test_positions_and_policies(void)
{
	static const uint64_t ids[] = {0, 1, UINT32_MAX, 1ULL << 32, 1ULL << 40,
	    (1ULL << 40) + UINT32_MAX, UINT64_MAX};
	struct intern_table *n = intern_new();
	struct topics *t = topics_new(n, key);
	uint32_t a = topics_add(t, text("a"), 1ULL << 40);
	struct sub *s = topics_sub_add(t, a, text("me"), 0, text(""));
	struct retention_policy keep = {1, 2, 3};

	tap_case("any consume position and retention policy can be stored");
	for (size_t i = 0; i < sizeof(ids) / sizeof(*ids); i++) {
		topics_set_consumed(t, a, s, ids[i]);
		is_int(topics_consumed(t, a, s), ids[i],
		    "the position is read back");
	}
	is_int(topics_policy(t, a).count, 0, "a new topic has no policy");
	topics_set_policy(t, a, &keep);
	keep.bytes = 4;
	topics_set_policy(t, a, &keep);
	keep = topics_policy(t, a);
	ok(keep.age_ms == 1 && keep.bytes == 4 && keep.count == 3 &&
		topics_at(t, a)->has_policy,
	    "the changed policy is read back");
	topics_forget(t, a);
	is_int(topics_add(t, text("b"), 0), a, "a new topic reuses the number");
	ok(!topics_at(t, a)->has_policy && topics_policy(t, a).age_ms == 0,
	    "the new topic does not inherit the policy");
	topics_free(t);
	intern_free(n);
}

static void
test_preferences_limit(void)
{
	struct intern_table *n = intern_new();
	struct topics *t = topics_new(n, key);
	uint32_t a = topics_add(t, text("a"), 0);
	char name[16];
	int made = 0;

	tap_case("a shard holds at most 65535 distinct preferences");
	for (; made < 70000; made++) {
		(void)snprintf(name, sizeof(name), "%d", made);
		if (topics_sub_add(t, a, text(name), 0, text(name)) == NULL)
			break;
	}
	is_int(made, 65535, "65535 distinct preferences are accepted");
	is_int(topics_at(t, a)->nsubs, 65535, "one more adds no subscription");
	is_int(intern_find(n, text("65535")), 0,
	    "the failed addition leaks no interned string");
	topics_sub_remove(t, a, intern_find(n, text("7")));
	ok(topics_sub_add(t, a, text("x"), 0, text("x")) != NULL,
	    "removing one makes room for another");
	topics_free(t);
	intern_free(n);
}

/* The model stores every possible topic and subscription in plain arrays. */

#define NTOPICS 60
#define NSUBS 80

struct model_sub {
	bool used;
	uint64_t consumed;
	unsigned prefs;
};

struct model_topic {
	bool used;
	uint32_t number;
	uint64_t last;
	struct retention_policy keep;
	struct model_sub subs[NSUBS];
};

struct run {
	uint64_t state; /* state of the random number generator */
	struct intern_table *names;
	struct topics *topics;
	struct model_topic model[NTOPICS];
	uint64_t floor;
	/*
	 * Random changes affect only the topics with an index below this value,
	 * which itself changes at random during the run.
	 */
	unsigned busy;
};

static unsigned
draw(struct run *r, unsigned below)
{
	r->state = r->state * 6364136223846793005ULL + 1442695040888963407ULL;
	return ((unsigned)((r->state >> 33) % below));
}

/* Return a random message id. It is usually below 1000, but one in 20 is
 * multiplied by 2^40. */
static uint64_t
draw_id(struct run *r)
{
	uint64_t id = draw(r, 1000);

	return (draw(r, 20) == 0 ? id << 40 : id);
}

static struct bk_bytes
numbered(char buf[64], const char *what, unsigned i)
{
	int n = snprintf(buf, 64, "%s-%u%s", what, i,
	    i % 5 == 0 ? "-with-a-longer-name" : "");

	return ((struct bk_bytes){(const uint8_t *)buf, (size_t)n});
}

static struct bk_bytes
prefs_text(char buf[64], unsigned i)
{
	struct bk_bytes none = {0};

	return (i == 0 ? none : numbered(buf, "prefs", i));
}

static bool
change_topic(struct run *r, struct model_topic *m, struct bk_bytes name)
{
	if (m->used && draw(r, 4) == 0) {
		topics_forget(r->topics, m->number);
		if (m->last > r->floor)
			r->floor = m->last;
		*m = (struct model_topic){0};
	} else if (m->used) {
		m->keep = (struct retention_policy){draw(r, 2), draw(r, 2), 0};
		topics_set_policy(r->topics, m->number, &m->keep);
		return (true);
	} else {
		m->last = draw_id(r);
		m->number = topics_add(r->topics, name, m->last);
		m->used = true;
	}
	return (m->number != TOPIC_NONE);
}

static bool
change_sub(struct run *r, struct model_topic *m, struct model_sub *s,
    struct bk_bytes name)
{
	uint32_t number = intern_find(r->names, name);
	struct sub *sub =
	    number == 0 ? NULL : topics_sub_find(r->topics, m->number, number);
	char buf[64];

	if ((sub != NULL) != s->used)
		return (false);
	if (s->used && draw(r, 3) == 0) {
		topics_sub_remove(r->topics, m->number, number);
		s->used = false;
		return (true);
	}
	s->consumed = draw_id(r);
	if (s->used && draw(r, 2) == 0) {
		topics_set_consumed(r->topics, m->number, sub, s->consumed);
		return (true);
	}
	s->used = true;
	s->prefs = draw(r, 4);
	return (topics_sub_add(r->topics, m->number, name, s->consumed,
		    prefs_text(buf, s->prefs)) != NULL);
}

static bool
sub_agrees(const struct run *r, const struct model_topic *m, unsigned i)
{
	const struct model_sub *s = &m->subs[i];
	char buf[64];
	uint32_t name = intern_find(r->names, numbered(buf, "sub", i));
	const struct sub *sub =
	    name == 0 ? NULL : topics_sub_find(r->topics, m->number, name);

	if (!s->used || sub == NULL)
		return (!s->used && sub == NULL);
	return (topics_consumed(r->topics, m->number, sub) == s->consumed &&
	    bk_bytes_equal(topics_prefs(r->topics, sub),
		prefs_text(buf, s->prefs)));
}

static bool
topic_agrees(const struct run *r, unsigned i)
{
	const struct model_topic *m = &r->model[i];
	char buf[64];
	struct bk_bytes name = numbered(buf, "topic", i);
	uint32_t number = topics_find(r->topics, name);
	unsigned nsubs = 0;
	struct retention_policy keep;

	if (!m->used)
		return (number == TOPIC_NONE);
	if (number != m->number ||
	    !bk_bytes_equal(topics_name(r->topics, number), name))
		return (false);
	keep = topics_policy(r->topics, number);
	for (unsigned s = 0; s < NSUBS; s++) {
		nsubs += m->subs[s].used;
		if (!sub_agrees(r, m, s))
			return (false);
	}
	return (memcmp(&keep, &m->keep, sizeof(keep)) == 0 &&
	    topics_at(r->topics, number)->last == m->last &&
	    topics_at(r->topics, number)->nsubs == nsubs);
}

static bool
all_agree(const struct run *r)
{
	size_t count = 0;

	for (unsigned i = 0; i < NTOPICS; i++) {
		count += r->model[i].used;
		if (!topic_agrees(r, i))
			return (false);
	}
	return (topics_count(r->topics) == count &&
	    topics_floor(r->topics) == r->floor);
}

/* Apply one random change to both the tables and the model. */
static bool
step(struct run *r)
{
	unsigned i = draw(r, r->busy), s = draw(r, NSUBS);
	struct model_topic *m = &r->model[i];
	char buf[64];

	if (draw(r, 500) == 0)
		r->busy = 1 + draw(r, NTOPICS);
	if (!m->used || draw(r, 50) == 0)
		return (change_topic(r, m, numbered(buf, "topic", i)));
	return (change_sub(r, m, &m->subs[s], numbered(buf, "sub", s)));
}

static void
test_against_model(uint64_t seed)
{
	struct run r = {.state = seed, .busy = NTOPICS};
	bool good = true;
	char buf[64];
	int i;

	tap_case("random operations agree with the model (seed %d)", (int)seed);
	r.names = intern_new();
	r.topics = topics_new(r.names, key);
	for (i = 0; i < 30000 && good; i++)
		good = step(&r) && (i % 100 != 0 || all_agree(&r));
	ok(good && all_agree(&r), "seed %d agrees with the model to step %d",
	    (int)seed, i);
	topics_free(r.topics);
	for (unsigned s = 0; s < NSUBS; s++)
		good =
		    good && intern_find(r.names, numbered(buf, "sub", s)) == 0;
	ok(good, "no interned name is leaked");
	intern_free(r.names);
}

int
main(void)
{
	test_intern_references();
	test_intern_lengths();
	test_topics();
	test_subscriptions();
	test_positions_and_policies();
	test_preferences_limit();
	for (uint64_t seed = 1; seed <= 8; seed++)
		test_against_model(seed);
	return (tap_done());
}
