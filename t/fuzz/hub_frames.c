/*
 * hub_frames.c - decodes arbitrary bytes as a hub request, a response or the
 * body of an admin response. The first byte selects the decoder. Any input that
 * decodes must survive encoding and decoding unchanged.
 */
#include "hub-relay/core/region_wire.h"
#include "wire/hedwig/hedwig_delivery.h"
#include "wire/hedwig/hedwig_jobs.h"
#include "wire/hedwig/hedwig_match.h"
#include "wire/hedwig/hedwig_publish.h"
#include "wire/hedwig/hedwig_regions.h"
#include "wire/hedwig/hedwig_resume.h"

#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void
require(bool holds)
{
	if (!holds)
		abort();
}

/* Abort unless the two buffers have the same contents. */
static void
same(const struct bk_buf *a, const struct bk_buf *b)
{
	require(bk_buf_len(a) == bk_buf_len(b) &&
	    memcmp(bk_buf_head(a), bk_buf_head(b), bk_buf_len(a)) == 0);
}

static void
request(const uint8_t *data, size_t size)
{
	struct bk_hub_request r;
	struct bk_buf once;
	struct bk_buf twice;

	if (bk_hub_request_decode(data, size, &r) != BK_OK)
		return;
	bk_buf_init(&once);
	bk_buf_init(&twice);
	if (bk_hub_request_encode(&r, &once) == 0) {
		require(bk_hub_request_decode(bk_buf_head(&once) + 4,
			    bk_buf_len(&once) - 4, &r) == BK_OK);
		require(bk_hub_request_encode(&r, &twice) == 0);
		same(&once, &twice);
	}
	bk_buf_fini(&once);
	bk_buf_fini(&twice);
}

static void
response(const uint8_t *data, size_t size)
{
	struct bk_hub_response r;
	struct bk_buf once;
	struct bk_buf twice;

	if (bk_hub_response_decode(data, size, &r) != BK_OK)
		return;
	bk_buf_init(&once);
	bk_buf_init(&twice);
	if (bk_hub_response_encode(&r, &once) == 0) {
		require(bk_hub_response_decode(bk_buf_head(&once) + 4,
			    bk_buf_len(&once) - 4, &r) == BK_OK);
		require(bk_hub_response_encode(&r, &twice) == 0);
		same(&once, &twice);
	}
	bk_buf_fini(&once);
	bk_buf_fini(&twice);
}

/* Fuzz the decoders of the messages that hubs exchange between regions. */
static void
relay(struct bk_bytes bytes)
{
	struct bk_hub_region_status state;
	struct region_item item;
	struct region_msg r;
	struct bk_cursor c;

	bk_cursor_init(&c, bytes.data, bytes.len);
	while (bk_hub_region_status_next(&c, &state))
		continue;
	if (region_msg_decode(bytes, &r) != BK_OK)
		return;
	bk_cursor_init(&c, r.items.data, r.items.len);
	while (region_item_next(&c, &item))
		require(item.topic.len > 0);
}

/* Check that the fast decoder of deliveries agrees with the general one. */
static void
run_of_deliveries(struct bk_bytes bytes)
{
	struct bk_hub_message m;
	struct bk_bytes encoded;
	struct bk_hub_run run;
	struct bk_cursor c;

	bk_cursor_init(&c, bytes.data, bytes.len);
	bk_hub_run_peek(c, &run);
	for (size_t i = 0; i < run.n; i++)
		require(bk_hub_deliveries_next(&c, &encoded, &m) &&
		    m.id == run.first + i &&
		    bk_bytes_equal(m.body, run.bodies[i]));
}

/* Fuzz the batches of published messages, deliveries and subscriptions. */
static void
batches(struct bk_bytes bytes)
{
	struct bk_bytes items = bytes, part, bodies[BK_HUB_RUN_MAX];
	struct bk_hub_message m;
	struct bk_cursor c;
	uint32_t count;
	uint64_t seen;

	if (bk_hub_items_check(items, &count) == BK_OK) {
		for (; count > 0; count--)
			bk_hub_item_take(&items, &m);
		require(items.len == 0);
	}
	bk_cursor_init(&c, bytes.data, bytes.len);
	while (bk_hub_deliveries_next(&c, &part, &m))
		require(m.body.len <= part.len);
	bk_cursor_init(&c, bytes.data, bytes.len);
	for (size_t n = bk_hub_bodies_take(&c, bodies, BK_HUB_RUN_MAX); n > 0;
	     n--)
		require(bodies[n - 1].data + bodies[n - 1].len <= c.p &&
		    c.p <= c.end);
	bk_cursor_init(&c, bytes.data, bytes.len);
	while (bk_hub_resume_next(&c, &part, &seen))
		require(part.len < bytes.len);
}

static void
jobs(struct bk_bytes bytes)
{
	struct bk_hub_jobs_result result;
	struct bk_hub_jobs_query query;
	struct bk_id_set ids = {0};
	struct bk_hub_job job;
	struct bk_cursor c;

	(void)bk_hub_jobs_query_decode(bytes, &query);
	(void)bk_hub_jobs_result_decode(bytes, &result);
	(void)bk_id_set_add_list(&ids, bytes);
	for (size_t i = 1; i < ids.n; i++)
		require(ids.ranges[i - 1].last + 1 < ids.ranges[i].first);
	bk_id_set_fini(&ids);
	bk_cursor_init(&c, bytes.data, bytes.len);
	while (bk_hub_job_next(&c, &job))
		require(job.message.len < bytes.len);
}

static void
decode_result(struct bk_bytes bytes)
{
	struct bk_hub_owners owners;
	struct bk_hub_topic_state topic;
	struct bk_hub_topics_page page;
	struct bk_hub_match_request match;
	struct bk_hub_match_page matches;
	struct bk_hub_sub_state sub;
	struct bk_cursor c;

	relay(bytes);
	batches(bytes);
	jobs(bytes);
	run_of_deliveries(bytes);
	(void)bk_hub_match_request_decode(bytes, &match);
	(void)bk_hub_match_page_decode(bytes, &matches);
	(void)bk_hub_owners_decode(bytes, &owners);
	(void)bk_hub_topics_page_decode(bytes, &page);
	if (bk_hub_topic_state_decode(bytes, &topic) != BK_OK)
		return;
	bk_cursor_init(&c, topic.subs.data, topic.subs.len);
	while (bk_hub_sub_state_next(&c, &sub))
		continue;
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	if (size == 0)
		return (0);
	if (data[0] % 3 == 0)
		request(data + 1, size - 1);
	else if (data[0] % 3 == 1)
		response(data + 1, size - 1);
	else
		decode_result((struct bk_bytes){data + 1, size - 1});
	return (0);
}
