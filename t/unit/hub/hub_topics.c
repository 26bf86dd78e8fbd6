/*
 * hub_topics.c - tests interned strings and the tables of topics and
 * subscriptions, both call by call and in long random runs against a simple
 * model.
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
names_by_uses(void)
{
	struct intern_table *n = intern_new();
	uint32_t a = intern_string(n, text("a")),
		 b = intern_string(n, text("b"));

	ok(a != 0 && b != 0 && a != b, "strings get numbers");
	is_int(intern_string(n, text("a")), a, "the same string the same one");
	ok(bk_bytes_equal(intern_text(n, a), text("a")),
	    "which tells the string");
	intern_unref(n, a);
	is_int(intern_find(n, text("a")), a, "it stays with its last use");
	intern_unref(n, a);
	is_int(intern_find(n, text("a")), 0, "and goes with it");
	is_int(intern_find(n, text("b")), b, "alone");
	for (int i = 1; i < 1000; i++)
		intern_ref(n, b);
	for (int i = 1; i < 1000; i++)
		intern_unref(n, b);
	is_int(intern_find(n, text("b")), b, "a thousand uses are counted");
	intern_unref(n, b);
	is_int(intern_find(n, text("b")), 0, "to the last");
	intern_free(n);
	intern_free(NULL);
}

static void
names_of_all_lengths(void)
{
	static uint8_t bytes[2000];
	uint32_t number[300];
	struct intern_table *n = intern_new();
	size_t before = 0;
	bool good = true;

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
	ok(intern_bytes(n) <= before, "and their memory is used again");
	intern_free(n);
}

/* Topics. */

static void
topics_by_name(void)
{
	struct intern_table *n = intern_new();
	struct topics *t = topics_new(n, key);

	is_int(topics_find(t, text("a")), TOPIC_NONE, "no topic yet");
	is_int(topics_next(t, 0), TOPIC_NONE, "nor a first one");
	is_int(topics_add(t, text("a"), 5), 0, "the first is number 0");
	is_int(topics_add(t, text("b"), 0), 1, "the next 1");
	is_int(topics_find(t, text("b")), 1, "they are found by name");
	is_int(topics_at(t, 0)->last, 5, "with the id they go on from");
	is_int(topics_add(t, text("a"), 9), TOPIC_NONE, "a name comes once");
	is_int(errno, EINVAL, "and it is told why");
	is_int(topics_put(t, 7, text("h"), 1), 0, "a record gives a number");
	is_int(topics_put(t, 7, text("i"), 1), -1, "once");
	is_int(topics_put(t, TOPICS_MAX, text("i"), 1), -1, "within bounds");
	is_int(topics_next(t, 2), 7, "free numbers are passed over");
	is_int(topics_count(t), 3, "and not counted");
	is_int(topics_floor(t), 0, "nothing was forgotten");
	topics_forget(t, 0);
	is_int(topics_find(t, text("a")), TOPIC_NONE, "one is forgotten");
	is_int(topics_floor(t), 5, "its last id is not");
	is_int(topics_add(t, text("c"), 6), 0, "the lowest number is used");
	is_int(topics_add(t, text("d"), 6), 2, "then the next free one");
	topics_free(t);
	topics_free(NULL);
	intern_free(n);
}

static void
subscriptions(void)
{
	struct intern_table *n = intern_new();
	struct topics *t = topics_new(n, key);
	uint32_t a = topics_add(t, text("a"), 100), me;
	struct sub *s;

	ok(topics_subs(t, a) == NULL && topics_sub_find(t, a, 1) == NULL,
	    "no subscription yet");
	s = topics_sub_add(t, a, text("me"), 100, text("prefs"));
	me = intern_find(n, text("me"));
	ok(me != 0 && s != NULL && s->name == me, "one is made");
	ok(topics_sub_find(t, a, me) == s, "and found");
	is_int(topics_consumed(t, a, s), 100, "at its position");
	ok(bk_bytes_equal(topics_prefs(t, s), text("prefs")),
	    "with its preferences");
	ok(s->flags == 0 && s->tries == 0, "and nothing else");
	s = topics_sub_add(t, a, text("me"), 90, text(""));
	is_int(topics_at(t, a)->nsubs, 1, "again: it is the same one");
	is_int(topics_consumed(t, a, s), 90, "at another position");
	is_int(topics_prefs(t, s).len, 0, "with other preferences");
	is_int(intern_find(n, text("prefs")), 0, "the old ones are gone");
	topics_sub_remove(t, a, me);
	is_int(topics_at(t, a)->nsubs, 0, "it is removed");
	is_int(intern_find(n, text("me")), 0, "with its name");
	topics_sub_remove(t, a, me);
	is_int(topics_at(t, a)->nsubs, 0, "which is harmless again");
	topics_free(t);
	intern_free(n);
}

static void
positions_and_rules(void)
{
	static const uint64_t ids[] = {0, 1, UINT32_MAX, 1ULL << 32, 1ULL << 40,
	    (1ULL << 40) + UINT32_MAX, UINT64_MAX};
	struct intern_table *n = intern_new();
	struct topics *t = topics_new(n, key);
	uint32_t a = topics_add(t, text("a"), 1ULL << 40);
	struct sub *s = topics_sub_add(t, a, text("me"), 0, text(""));
	struct retention_policy keep = {1, 2, 3};

	for (size_t i = 0; i < sizeof(ids) / sizeof(*ids); i++) {
		is_int(topics_set_consumed(t, a, s, ids[i]), 0, "position %zu",
		    i);
		is_int(topics_consumed(t, a, s), ids[i], "is kept");
	}
	is_int(topics_policy(t, a).count, 0, "no keep rule yet");
	is_int(topics_set_policy(t, a, &keep), 0, "one is made");
	keep.bytes = 4;
	is_int(topics_set_policy(t, a, &keep), 0, "and changed");
	keep = topics_policy(t, a);
	ok(keep.age_ms == 1 && keep.bytes == 4 && keep.count == 3 &&
		topics_at(t, a)->has_policy,
	    "to this");
	topics_forget(t, a);
	is_int(topics_add(t, text("b"), 0), a, "the number's next topic");
	ok(!topics_at(t, a)->has_policy && topics_policy(t, a).age_ms == 0,
	    "does not inherit it");
	topics_free(t);
	intern_free(n);
}

static void
kinds_of_preferences(void)
{
	struct intern_table *n = intern_new();
	struct topics *t = topics_new(n, key);
	uint32_t a = topics_add(t, text("a"), 0);
	char name[16];
	int made = 0;

	for (; made < 70000; made++) {
		(void)snprintf(name, sizeof(name), "%d", made);
		if (topics_sub_add(t, a, text(name), 0, text(name)) == NULL)
			break;
	}
	is_int(made, 65535, "so many kinds of preferences");
	is_int(topics_at(t, a)->nsubs, 65535, "one more changes nothing");
	is_int(intern_find(n, text("65535")), 0, "and leaves no name");
	topics_sub_remove(t, a, intern_find(n, text("7")));
	ok(topics_sub_add(t, a, text("x"), 0, text("x")) != NULL,
	    "one that goes makes room");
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
	unsigned busy; /* only this many topics are changed for now */
};

static unsigned
draw(struct run *r, unsigned below)
{
	r->state = r->state * 6364136223846793005ULL + 1442695040888963407ULL;
	return ((unsigned)((r->state >> 33) % below));
}

/*
 * Return a random id that is usually near the others and sometimes far from
 * them.
 */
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
		return (topics_set_policy(r->topics, m->number, &m->keep) == 0);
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
	if (s->used && draw(r, 2) == 0)
		return (topics_set_consumed(r->topics, m->number, sub,
			    s->consumed) == 0);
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
random_run(uint64_t seed)
{
	struct run r = {.state = seed, .busy = NTOPICS};
	bool good = true;
	char buf[64];
	int i;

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
	ok(good, "and no name is left in use");
	intern_free(r.names);
}

int
main(void)
{
	names_by_uses();
	names_of_all_lengths();
	topics_by_name();
	subscriptions();
	positions_and_rules();
	kinds_of_preferences();
	for (uint64_t seed = 1; seed <= 8; seed++)
		random_run(seed);
	return (tap_done());
}
