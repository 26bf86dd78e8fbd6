/*
 * hub_index.c - tests that index walks find every message once, in order and at
 * its stored position, across segments, takeovers, snapshots and the reuse of
 * topic numbers.
 */
#include "t/lib/fixtures/hub_indexed_log.h"

static void
test_walks(void)
{
	struct sim_cluster *c = sim_cluster_new(11, 3);
	struct indexed_log *s = sim_need(calloc(1, sizeof(*s)));

	is_int(indexed_log_open(s, c, "a"), BK_OK, "a shard");
	publish_some(s, 200);
	is_int(index_end(s->index), 1, "nothing is finished yet");
	ok(indexed_log_check(s),
	    "one open stretch: from anywhere all is found");
	publish_some(s, 3000);
	ok(index_end(s->index) > 5, "%u stretches",
	    index_end(s->index) - index_first(s->index));
	ok(indexed_log_check(s),
	    "several stretches: from anywhere all is found");
	indexed_log_drop(s);

	is_int(indexed_log_open(s, c, "b"), BK_OK, "a shard");
	ok(indexed_log_check(s), "another owner: from anywhere all is found");
	publish_some(s, 1000);
	ok(indexed_log_check(s), "who goes on: from anywhere all is found");
	indexed_log_drop(s);
	sim_cluster_free(c);
	free(s);
}

static void
test_snapshot(void)
{
	struct sim_cluster *c = sim_cluster_new(12, 3);
	struct indexed_log *s = sim_need(calloc(1, sizeof(*s)));
	struct bk_buf saved;
	struct index *ix;

	is_int(indexed_log_open(s, c, "a"), BK_OK, "a shard");
	publish_some(s, 1500);
	is_int(indexed_log_snapshot(s), BK_OK, "with a snapshot");
	bk_buf_init(&saved);
	is_int(index_save(s->index, &saved), 0, "an index that is saved");
	for (size_t len = 0; len < 16; len += 5) {
		ix = sim_need(index_new(s->topics, s->o.log));
		is_int(index_load(ix,
			   (struct bk_bytes){bk_buf_head(&saved), len}),
		    BK_EBADMETA, "%zu bytes of it are refused", len);
		index_free(ix);
	}
	bk_buf_fini(&saved);
	publish_some(s, 100);
	indexed_log_drop(s);

	is_int(indexed_log_open(s, c, "b"), BK_OK, "who goes on from there");
	ok(indexed_log_check(s), "finds all");
	publish_some(s, 600);
	ok(indexed_log_check(s), "and what comes then");
	indexed_log_drop(s);
	sim_cluster_free(c);
	free(s);
}

static void
test_forgotten(void)
{
	struct sim_cluster *c = sim_cluster_new(13, 3);
	struct indexed_log *s = sim_need(calloc(1, sizeof(*s)));
	uint64_t first;

	is_int(indexed_log_open(s, c, "a"), BK_OK, "a shard");
	publish_some(s, 1200);
	topics_forget(s->topics, 0);
	topics_forget(s->topics, 1);
	first = topics_floor(s->topics) + 1;
	for (int i = 0; i < 10; i++)
		publish(s, 0, 10);
	publish_some(s, 600);
	ok(indexed_log_check(s),
	    "after two topics were forgotten: from anywhere all is found");
	ok(check_walk(s, 0, first), "the new one begins where it began");
	indexed_log_drop(s);
	sim_cluster_free(c);
	free(s);
}

int
main(void)
{
	test_walks();
	test_snapshot();
	test_forgotten();
	return (tap_done());
}
