/*
 * hub_ack_fd.c - tests that hub-sub's table of topics for --ack=fd:N releases the
 * topics that the hub has removed and recreated.
 *
 * The modules of hub-sub are in no library, so the test includes their sources. It
 * takes the place of the session.
 */
#include "hub-sub/print/ack_fd.c"
#include "hub-sub/subscribe/ack_tracker.c"
#include "t/lib/tap.h"

#include <fcntl.h>

struct topic {
	struct ack_topic data;
	struct ack_tracker *tracker;
	size_t busy;
	uint8_t name;
};

size_t
session_reserve_topic_data(struct session *s, size_t size)
{
	(void)s;
	(void)size;
	return (offsetof(struct topic, data));
}

void *
topic_data(struct topic *t, size_t key)
{
	return ((char *)t + key);
}

struct bk_bytes
topic_name(const struct topic *t)
{
	return ((struct bk_bytes){&t->name, 1});
}

void
topic_ref(struct topic *t, size_t n)
{
	t->busy += n;
}

void
topic_unref(struct topic *t, size_t n)
{
	assert(t->busy >= n);
	t->busy -= n;
}

bool
assignment_any(const struct topic *t)
{
	return (t->tracker != NULL);
}

static bool
conclude(struct topic *t, uint64_t id, int status, const char *delay)
{
	if (status != 0 || delay != NULL ||
	    ack_tracker_owner(t->tracker, id) == NULL)
		return (false);
	(void)ack_tracker_finish(&t->tracker, id);
	return (true);
}

/* Create a topic with a name of one letter, whose message `id` awaits an
 * acknowledgement. */
static struct topic *
expecting(struct ack_fd *a, char name, uint64_t id)
{
	struct topic *t = calloc(1, sizeof(*t));

	if (t == NULL)
		abort();
	t->name = (uint8_t)name;
	ack_tracker_add(&t->tracker, id, NULL);
	ack_fd_expect(a, t);
	return (t);
}

static bool
acknowledge(struct ack_fd *a, const char *line)
{
	return (parse_line(a, bk_text_bytes(line)));
}

int
main(void)
{
	struct ack_fd *a = calloc(1, sizeof(*a));
	struct topic *t[5];
	int ends[2];

	if (a == NULL)
		abort();
	a->conclude = conclude;
	tap_case("a recreated topic releases its finished predecessors");
	t[0] = expecting(a, 'a', 1);
	ok(acknowledge(a, "1"), "the only topic needs no name");
	t[1] = expecting(a, 'a', 2);
	is_int(t[0]->busy, 0,
	    "a finished topic is released when it is replaced");
	t[2] = expecting(a, 'a', 3);
	is_int(t[1]->busy, 1, "an unfinished topic is kept");
	ok(acknowledge(a, "2") && acknowledge(a, "3"),
	    "the old and the new topic accept their ids");
	is_int(t[1]->busy, 0,
	    "the last acknowledgement releases the old topic");

	tap_case(
	    "a further name is forgotten once all of its topics are finished");
	t[3] = expecting(a, 'b', 1);
	t[4] = expecting(a, 'b', 2);
	ok(!acknowledge(a, " b") && !acknowledge(a, "2:?"),
	    "a line without an id or with an invalid name acknowledges nothing");
	ok(!acknowledge(a, "2"), "an id now needs the name of its topic");
	ok(acknowledge(a, "2 b") && acknowledge(a, "1 b"),
	    "the new topic may finish first");
	is_int(t[3]->busy + t[4]->busy, 0, "both topics are released");

	tap_case("finishing an unknown message moves no position");
	is_int(ack_tracker_finish(&t[4]->tracker, 2), 0, "no id is returned");

	tap_case("a descriptor without data has not ended");
	if (pipe2(ends, O_NONBLOCK) == -1 ||
	    (a->splitter = bk_splitter_new(
		 &(struct bk_framing_spec){.how = BK_FRAME_DELIM,
		     .delim = "\n",
		     .delim_len = 1,
		     .max = LINE_MAX_BYTES})) == NULL)
		abort();
	a->fd = ends[0];
	read_some(a);
	ok(!ack_fd_ended(a), "more ids may arrive");
	ack_fd_free(a);
	for (size_t i = 0; i < 5; i++)
		free(t[i]);
	return (tap_done());
}
