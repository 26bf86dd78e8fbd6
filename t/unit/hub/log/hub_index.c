/*
 * hub_index.c - tests that iterating over a topic's index finds every message
 * once, in order and at its log position. This must hold across index segments,
 * takeovers by another hub, snapshots and the reuse of topic numbers.
 */
#include "t/lib/fixtures/hub_indexed_log.h"

static void
test_walks(void)
{
	struct sim_cluster *c = sim_cluster_new(11, 3);
	struct indexed_log *s = sim_checked(calloc(1, sizeof(*s)));

	tap_case("walks find every message across segments and takeovers");
	is_int(indexed_log_open(s, c, "a"), BK_OK, "the shard opens");
	publish_some(s, 200);
	is_int(index_end(s->index), 1, "no segment is finished yet");
	ok(indexed_log_check(s), "walks find all messages in the open segment");
	publish_some(s, 3000);
	ok(index_end(s->index) > 5, "several segments are finished (%u)",
	    index_end(s->index) - index_first(s->index));
	ok(indexed_log_check(s), "walks find all messages in several segments");
	indexed_log_drop(s);

	is_int(indexed_log_open(s, c, "b"), BK_OK,
	    "a new owner opens the shard");
	ok(indexed_log_check(s), "walks find all messages after the replay");
	publish_some(s, 1000);
	ok(indexed_log_check(s), "walks also find the new owner's messages");
	indexed_log_drop(s);
	sim_cluster_free(c);
	free(s);
}

static void
test_snapshot(void)
{
	struct sim_cluster *c = sim_cluster_new(12, 3);
	struct indexed_log *s = sim_checked(calloc(1, sizeof(*s)));
	struct bk_buf saved;
	struct index *ix;

	tap_case("the index is restored from a snapshot");
	is_int(indexed_log_open(s, c, "a"), BK_OK, "the shard opens");
	publish_some(s, 1500);
	is_int(indexed_log_snapshot(s), BK_OK, "a snapshot is written");
	bk_buf_init(&saved);
	index_save(s->index, &saved);
	for (size_t len = 0; len < 16; len += 5) {
		ix = sim_checked(index_new(s->topics, s->o.log));
		is_int(index_load(ix,
			   (struct bk_bytes){bk_buf_head(&saved), len}),
		    BK_EBADMETA, "a saved index cut to %zu bytes is rejected",
		    len);
		index_free(ix);
	}
	bk_buf_fini(&saved);
	publish_some(s, 100);
	indexed_log_drop(s);

	is_int(indexed_log_open(s, c, "b"), BK_OK,
	    "a new owner opens the shard from the snapshot");
	ok(indexed_log_check(s), "walks find all messages");
	publish_some(s, 600);
	ok(indexed_log_check(s), "walks also find later messages");
	indexed_log_drop(s);
	sim_cluster_free(c);
	free(s);
}

static void
test_reused_number(void)
{
	struct sim_cluster *c = sim_cluster_new(13, 3);
	struct indexed_log *s = sim_checked(calloc(1, sizeof(*s)));
	uint64_t first;

	tap_case("a topic that reuses a number does not see the old topic's "
		 "messages");
	is_int(indexed_log_open(s, c, "a"), BK_OK, "the shard opens");
	publish_some(s, 1200);
	topics_forget(s->topics, 0);
	topics_forget(s->topics, 1);
	first = topics_floor(s->topics) + 1;
	for (int i = 0; i < 10; i++)
		publish(s, 0, 10);
	publish_some(s, 600);
	ok(indexed_log_check(s),
	    "walks find all messages after two topics were removed");
	ok(check_walk(s, 0, first), "the new topic starts at its own first id");
	indexed_log_drop(s);
	sim_cluster_free(c);
	free(s);
}

int
main(void)
{
	test_walks();
	test_snapshot();
	test_reused_number();
	return (tap_done());
}
