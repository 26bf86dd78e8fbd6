/*
 * hub_snapshot.c - splits arbitrary bytes into two records and loads them as a
 * shard's snapshot. If the snapshot is accepted, saving the resulting state and
 * loading it again must succeed.
 */
#include "hub-relay/subscriptions/snapshot.h"

#include <stdlib.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

struct state {
	struct intern_table *names;
	struct topics *topics;
	struct producers *producers;
	struct snapshot_loader *loader;
};

static enum bk_status
pass_over(void *arg, struct bk_bytes saved)
{
	(void)arg;
	(void)saved;
	return (BK_OK);
}

static void
state_init(struct state *s)
{
	static const uint8_t key[16];

	s->names = intern_new();
	s->topics = topics_new(s->names, key);
	s->producers = producers_new();
	s->loader =
	    snapshot_loader_new(s->topics, s->producers, pass_over, NULL);
}

static void
state_fini(struct state *s)
{
	snapshot_loader_free(s->loader);
	topics_free(s->topics);
	producers_free(s->producers);
	intern_free(s->names);
}

static int
load_piece(void *arg, const struct record *piece)
{
	struct state *s = arg;

	return (snapshot_load(s->loader, piece) == BK_OK ? 0 : -1);
}

static void
copy(const struct state *s)
{
	struct snapshot what = {s->topics, s->producers, {0}};
	struct state again;

	state_init(&again);
	if (snapshot_write(&what, load_piece, &again) != 0 ||
	    topics_count(again.topics) != topics_count(s->topics))
		abort();
	state_fini(&again);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct record first = {.type = REC_SNAP, .body = {data, size / 2}};
	struct record last = {
	    .type = REC_SNAP,
	    .id = 1,
	    .last = true,
	    .body = {data + size / 2, size - size / 2},
	};
	struct state s;

	state_init(&s);
	if (load_piece(&s, &first) == 0 && load_piece(&s, &last) == 0)
		copy(&s);
	state_fini(&s);
	return (0);
}
