/* hub_batch.c - tests how a shard serves batched PUBLISH requests. */
#include "t/lib/fixtures/hub_client_ops.h"

#include "hub-relay/persistence/message_record.h"
#include "hub-relay/subscriptions/producers.h"
#include "wire/hedwig/hedwig_publish.h"

#include <inttypes.h>
#include <stdio.h>

#define PRODUCER 99

static const struct bk_bytes none;

/* Publish the messages with sequence numbers `first` to `last` as one batch.
 * Return their ids as text, or the status code of a refusal. */
static const char *
publish_batch(struct client *c, uint64_t first, uint64_t last)
{
	static char text[256];
	struct bk_hub_request r = make_request(BK_HUB_REQ_PUBLISH, "t", "");
	struct bk_buf more = {0};
	struct rig_frame *f;
	int len = 0;

	for (uint64_t i = first; i < last; i++)
		(void)bk_hub_item_put(&more, rig_text("m"), none);
	r.message.body = rig_text("m");
	r.more = bk_buf_content(&more);
	r.producer = PRODUCER;
	r.number = first;
	r.follows = true;
	(void)rig_send(c, r);
	bk_buf_fini(&more);
	if ((f = rig_next(c)) == NULL)
		return ("no response");
	(void)snprintf(text, sizeof(text), "code %d", (int)f->r.code);
	for (size_t i = 0; f->r.code == BK_HUB_OK && i <= last - first; i++)
		len += snprintf(text + len, sizeof(text) - (size_t)len,
		    "%s%" PRIu64, i > 0 ? " " : "",
		    f->r.ids.len > 0 ? bk_be64_get(f->r.ids.data + 8 * i) :
				       f->r.id + i);
	free(f);
	return (text);
}

static void
test_duplicates(void)
{
	struct sim_cluster *c = sim_cluster_new(1, 3);
	struct rig hub = {0};
	struct client *pub;

	tap_case("each message of a resent batch is stored once");
	is_int(rig_open(&hub, c, "a"), BK_OK, "the hub opens the shard");
	pub = rig_connect(&hub);
	is_int(subscribe_to(pub, "t", "s"), BK_HUB_OK, "the topic is retained");
	rig_close(pub);
	pub = rig_connect(&hub);
	is_str(publish_batch(pub, 1, 3), "1 2 3",
	    "a batch has consecutive ids");
	is_int(publish_to(pub, "t", "other"), 4, "another producer follows");
	rig_close(pub);
	rig_kill(&hub);

	hub = (struct rig){0};
	is_int(rig_open(&hub, c, "b"), BK_OK, "another hub takes over");
	pub = rig_connect(&hub);
	is_str(publish_batch(pub, 6, 7), "code 502",
	    "a batch that would overtake a missing message is refused");
	is_str(publish_batch(pub, 1, 5), "1 2 3 5 6",
	    "a partly stored batch keeps its old ids and gets new ones");
	is_str(publish_batch(pub, 6, 7), "7 8", "the next batch is accepted");
	is_str(publish_batch(pub, 3, 7), "3 5 6 7 8",
	    "a batch of duplicates gets the known ids");

	for (int i = 0; i < c->nbookies; i++)
		sim_bookie_faults(c->bookies[i])->readonly = true;
	rig_advance(&hub, 3 * BK_SECOND);
	is_str(publish_batch(pub, 6, 7), "7 8",
	    "a read-only shard acknowledges a batch of duplicates");
	is_str(publish_batch(pub, 7, 8), "code 502",
	    "a read-only shard refuses a batch with a new message");
	is_int(subscribe_to(pub, "t", "s"), BK_HUB_OK, "a subscriber attaches");
	is_int(count_from(pub, 1), 8, "it receives each message once");
	is_str(c->fault, "", "the simulator found no fault");
	rig_close(pub);
	rig_kill(&hub);
	rig_finish(c);
}

static void
test_old_duplicates(void)
{
	struct sim_cluster *c = sim_cluster_new(2, 3);
	const uint64_t last = DEDUP_WINDOW + 32;
	struct rig hub = {0};
	struct client *pub;

	tap_case(
	    "a resent batch is not stored again after its ids are forgotten");
	is_int(rig_open(&hub, c, "a"), BK_OK, "the hub opens the shard");
	pub = rig_connect(&hub);
	for (uint64_t first = 1; first < last; first += 32)
		(void)publish_batch(pub, first, first + 31);
	is_int(publish_to(pub, "t", "other"), last + 1,
	    "another producer follows");
	for (uint64_t first = last + 1; first < 2 * last; first += 32)
		(void)publish_batch(pub, first, first + 31);
	is_int(publish_to(pub, "t", "other"), 2 * last + 2, "it follows again");
	(void)publish_batch(pub, 2 * last + 1, 2 * last + 1);
	is_str(publish_batch(pub, 1, 3), "0 0 0",
	    "an old batch is acknowledged without ids");
	is_int(publish_to(pub, "t", "other"), 2 * last + 4,
	    "it was not stored again");
	rig_close(pub);
	rig_kill(&hub);
	rig_finish(c);
}

/* Encode a batched PUBLISH request whose additional messages are in `more`, and
 * return the status of decoding it. Free `more`. */
static enum bk_status
decode(struct bk_buf *more, uint64_t number)
{
	struct bk_hub_request r = make_request(BK_HUB_REQ_PUBLISH, "t", "");
	struct bk_buf frame = {0};
	enum bk_status status = BK_ENOMEM;

	r.message.body = rig_text("m");
	r.more = bk_buf_content(more);
	r.number = number;
	if (bk_hub_request_encode(&r, &frame) == 0)
		status = bk_hub_request_decode(bk_buf_head(&frame) + 4,
		    bk_buf_len(&frame) - 4, &r);
	bk_buf_fini(&frame);
	bk_buf_fini(more);
	return (status);
}

static enum bk_status
decode_empty_items(int n, uint64_t number)
{
	struct bk_buf more = {0};

	while (n-- > 0)
		(void)bk_hub_item_put(&more, none, none);
	return (decode(&more, number));
}

static void
test_bad_batches(void)
{
	static uint8_t large[BK_HUB_BODY_MAX + 1];
	struct bk_buf more = {0};

	tap_case("a malformed or oversized batch is rejected as a whole");
	is_int(decode_empty_items(BK_HUB_PUBLISH_MAX - 1, 1), BK_OK,
	    "the largest number of messages is accepted");
	is_int(decode_empty_items(BK_HUB_PUBLISH_MAX, 1), BK_EBADREQ,
	    "one more message is rejected");
	is_int(decode_empty_items(1, UINT64_MAX), BK_EBADREQ,
	    "sequence numbers that wrap around are rejected");
	(void)bk_hub_item_put(&more, rig_text("body"), none);
	more.end--;
	is_int(decode(&more, 1), BK_EPROTO, "a truncated item is rejected");
	(void)bk_hub_item_put(&more, none, rig_text("\xff"));
	is_int(decode(&more, 1), BK_EPROTO, "a malformed header is rejected");
	(void)bk_hub_item_put(&more, (struct bk_bytes){large, sizeof(large)},
	    none);
	is_int(decode(&more, 1), BK_EBADREQ, "an oversized body is rejected");
}

/* Return whether `encoded`, as the only record of an entry, decodes to `r`. */
static bool
decodes_to(const struct bk_buf *encoded, const struct record *r)
{
	struct entry_reader reader = {.left = 1};
	struct record got;

	bk_cursor_init(&reader.at, bk_buf_head(encoded), bk_buf_len(encoded));
	return (entry_next(&reader, &got) == BK_OK && got.topic == r->topic &&
	    got.id == r->id && got.producer == r->producer &&
	    got.number == r->number && got.time_ms == r->time_ms &&
	    bk_bytes_equal(got.body, r->body));
}

/* Return whether message_record_put(), the fast encoder of message records,
 * produces the same bytes as record_put(). The bits of `fields` select the
 * optional fields of the message. */
static bool
encoders_agree(size_t len, uint64_t number, unsigned fields)
{
	static const uint8_t body[20000];
	struct bk_hub_message m = {
	    .body = {body, len},
	    .has_id = true,
	    .id = number,
	    .region = fields & 1 ? rig_text("here") : none,
	    .vector = {body, fields & 2 ? 125 : 0},
	    .header = fields & 4 ? rig_text("header") : none,
	    .time_ms = fields & 8 ? (int64_t)number : 0,
	    .restore_id = fields & 16 ? number : 0,
	};
	struct record r = {.type = REC_MSG,
	    .topic = (uint32_t)number / 2,
	    .id = number,
	    .producer = number / 2,
	    .number = number / 3,
	    .time_ms = (int64_t)(number / 5)};
	struct bk_buf message = {0}, general = {0}, fast = {0};
	bool agree = bk_hub_message_put(&m, &message) == 0;

	r.body = bk_buf_content(&message);
	record_put(&r, &general);
	agree = agree && message_record_put(&r, &m, &fast) == r.body.len &&
	    bk_bytes_equal(bk_buf_content(&general), bk_buf_content(&fast)) &&
	    decodes_to(&fast, &r);
	bk_buf_fini(&message);
	bk_buf_fini(&general);
	bk_buf_fini(&fast);
	return (agree);
}

static void
test_encoder(void)
{
	static const size_t sizes[] = {0, 1, 100, 127, 128, 16350, 16384};
	int wrong = 0;

	tap_case("the fast encoder writes the same records as the general one");
	for (size_t i = 0; i < sizeof(sizes) / sizeof(*sizes); i++)
		for (int bits = 0; bits < 64; bits++)
			for (unsigned fields = 0; fields < 32; fields++)
				wrong += !encoders_agree(sizes[i],
				    UINT64_MAX >> bits, fields);
	is_int(wrong, 0, "all sizes, numbers and optional fields agree");
}

static void
test_refused_rest(void)
{
	struct sim_cluster *c = sim_cluster_new(1, 3);
	struct bk_hub_request r = make_request(BK_HUB_REQ_PUBLISH, "t", "");
	struct bk_buf more = {0};
	struct rig hub = {0};
	struct rig_frame *f;
	struct client *pub;

	tap_case(
	    "a refusal of a resent batch lists the messages that are stored");
	is_int(rig_open(&hub, c, "a"), BK_OK, "the hub opens the shard");
	pub = rig_connect(&hub);
	is_str(publish_batch(pub, 1, 1), "1",
	    "without the flag, nothing is refused");
	(void)bk_hub_item_put(&more, rig_text("m"), none);
	r.message.body = rig_text("m");
	r.more = bk_buf_content(&more);
	r.producer = PRODUCER;
	r.number = 1;
	r.publish_flags = BK_PUB_MUST_KEEP;
	(void)rig_send(pub, r);
	f = rig_next(pub);
	ok(f != NULL && f->r.refusal == BK_REFUSAL_NOT_KEPT &&
		f->r.ids.len == 8 && bk_be64_get(f->r.ids.data) == 1,
	    "only the new message is refused");
	free(f);
	is_str(publish_batch(pub, 2, 2), "2",
	    "its sequence number is still free");
	bk_buf_fini(&more);
	rig_close(pub);
	rig_kill(&hub);
	rig_finish(c);
}

int
main(void)
{
	test_duplicates();
	test_old_duplicates();
	test_refused_rest();
	test_bad_batches();
	test_encoder();
	return (tap_done());
}
