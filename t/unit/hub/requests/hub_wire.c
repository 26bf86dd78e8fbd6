/*
 * hub_wire.c - tests the codec of the hub protocol. Frames captured from Apache
 * Hedwig must re-encode to the same bytes, extensions must keep every field,
 * and malformed frames must be rejected.
 */
#include "hub-relay/core/region_wire.h"
#include "t/lib/golden.h"
#include "t/lib/tap.h"
#include "wire/hedwig/hedwig_regions.h"

#include <errno.h>
#include <stdlib.h>

#define BYTES(s) ((struct bk_bytes){(const uint8_t *)(s), sizeof(s) - 1})

static struct bk_bytes
content(const struct bk_buf *b)
{
	return ((struct bk_bytes){bk_buf_head(b), bk_buf_len(b)});
}

/* Frames captured from Apache Hedwig. */

/* Decode a frame and encode it again into out. Return the status. */
static enum bk_status
again(struct bk_bytes frame, bool request, struct bk_buf *out)
{
	struct bk_hub_request req;
	struct bk_hub_response res;
	enum bk_status status;

	if (frame.len < 4 || bk_be32_get(frame.data) != frame.len - 4)
		return (BK_EINVAL);
	if (request)
		status =
		    bk_hub_request_decode(frame.data + 4, frame.len - 4, &req);
	else
		status =
		    bk_hub_response_decode(frame.data + 4, frame.len - 4, &res);
	if (status != BK_OK)
		return (status);
	if (request)
		return (
		    bk_hub_request_encode(&req, out) == 0 ? BK_OK : BK_ESYS);
	return (bk_hub_response_encode(&res, out) == 0 ? BK_OK : BK_ESYS);
}

/* Check that a frame of an Apache client or hub re-encodes to the same bytes.
 * `raw` marks a frame from another source, which may omit fields that decoding
 * fills with defaults. For such a frame, re-encode twice and compare the two
 * results. */
static void
replay_frame(const char *where, const char *hex, bool request, bool raw)
{
	struct bk_buf once;
	struct bk_buf twice;
	size_t len;
	uint8_t *bytes = golden_bytes(hex, &len);
	struct bk_bytes frame = {bytes, len};
	enum bk_status status;

	bk_buf_init(&once);
	bk_buf_init(&twice);
	status = again(frame, request, &once);
	if (status == BK_OK && raw) {
		status = again(content(&once), request, &twice);
		frame = content(&twice);
	}
	if (is_int(status, BK_OK, "%s is decoded and encoded", where))
		is_mem(bk_buf_head(&once), bk_buf_len(&once), frame.data,
		    frame.len, "%s re-encodes to the same bytes", where);
	bk_buf_fini(&once);
	bk_buf_fini(&twice);
	free(bytes);
}

/* Return true for a case whose requests did not come from Apache's client. */
static bool
is_raw(const char *name)
{
	return (
	    strncmp(name, "raw-", 4) == 0 || strncmp(name, "proxy-", 6) == 0);
}

/* Parse a capture line of the form "CASE DIRECTION CONNECTION HEX DESCRIPTION".
 * DIRECTION is ">" for a request and "<" for a response. */
static bool
parse_line(char *line, char **name, bool *request, char **hex)
{
	char *rest = line;
	const char *arrow;

	*name = strsep(&rest, " ");
	arrow = strsep(&rest, " ");
	if (arrow == NULL || strsep(&rest, " ") == NULL)
		return (false);
	*request = *arrow == '>';
	*hex = strsep(&rest, " ");
	return ((*arrow == '>' || *arrow == '<') && arrow[1] == '\0' &&
	    *hex != NULL && strspn(*hex, "0123456789abcdef") == strlen(*hex));
}

/* Return true for a captured request that is deliberately incomplete or
 * garbage. */
static bool
is_unfit(const char *name, bool request)
{
	return (request &&
	    ((strncmp(name, "raw-", 4) == 0 &&
		 strstr(name, "-no-body") != NULL) ||
		strcmp(name, "raw-garbage") == 0));
}

static void
test_captured_frames(void)
{
	char **lines = golden_lines("peer/hedwig.txt");
	char where[128];
	char *name;
	char *hex;
	bool request;
	int frames = 0;

	tap_case("frames captured from Apache Hedwig re-encode unchanged");
	for (int i = 0; lines[i] != NULL; i++) {
		if (lines[i][0] == '#' || lines[i][0] == '=' ||
		    !parse_line(lines[i], &name, &request, &hex) ||
		    is_unfit(name, request))
			continue;
		(void)snprintf(where, sizeof(where), "line %d, %s", i + 1,
		    name);
		replay_frame(where, hex, request, is_raw(name));
		frames++;
	}
	ok(frames >= 700, "the capture has at least 700 frames (%d)", frames);
	golden_free(lines);
}

/* Handwritten frames: requests, responses and a description of each. */
static const struct {
	bool request;
	const char *hex;
	const char *what;
} worked[] = {
    {true, "00000018 0801 1000 2001 2800 32027431 a20309 1207 0a0568656c6c6f",
	"PUBLISH"},
    {true,
	"00000025 0801 1000 1a0f3132372e302e302e313a3134313030 2002 2801"
	"32027461 a20305 1203 0a0178",
	"PUBLISH after a redirect"},
    {true,
	"00000037 0801 1000 20ac02 2800 3209426f6f6b53746f7265 a20320 121e"
	"0a0178 2219 0a11 0a0f 0a0474797065 1207486973746f7279 120474657874",
	"PUBLISH with a header"},
    {true,
	"0000001b 0801 1001 2001 2800 32027431 aa030c 12027331 1802 2001"
	"3200 3800",
	"SUBSCRIBE"},
    {true,
	"00000021 0801 1001 2001 2800 32027431 aa0312 12027331 1802 2001"
	"2864 3204 1064 2032 3801",
	"SUBSCRIBE with bound, window and force"},
    {true,
	"0000001f 0801 1001 2007 2800 32027431 aa0310 12065f5f77657374 1802"
	"2001 3200 3800",
	"SUBSCRIBE of a region"},
    {true, "00000015 0801 1002 2008 32027431 b20308 12027331 1a02 0806",
	"CONSUME"},
    {true, "00000013 0801 1003 200b 2800 32027431 ba0304 12027331",
	"UNSUBSCRIBE"},
    {true, "00000013 0801 1006 2002 2800 32027431 d20304 12027331",
	"CLOSESUBSCRIPTION"},
    {true, "00000011 0801 1004 200d 32027431 ca0304 12027331",
	"START_DELIVERY"},
    {false, "0000000e 0801 1000 1801 4206 0a04 0a02 0801", "published"},
    {false,
	"0000001a 0801 1000 18ac02 4211 0a0f 0a0d 08e807 1208 0a0465617374"
	"1039",
	"published, with another region's id"},
    {false, "0000000c 0801 1000 1801 4204 1202 1200", "subscribed"},
    {false, "00000010 0801 1000 1801 4208 1206 1204 1064 2032",
	"subscribed, with bound and window"},
    {false, "00000006 0801 1000 180b", "success"},
    {false,
	"0000001b 0801 10f503 1802 2212 31302e302e302e373a343038303a39383736",
	"redirect"},
    {false,
	"00000024 0801 1000 1800 2a14 0a026d30 120a7374616e64616c6f6e65"
	"1a02 0802 32027431 3a027331",
	"delivery"},
    {false,
	"00000028 0801 1000 1800 2a18 0a026d30 120465617374 1a0c 080c 1208"
	"0a0465617374 1039 32027431 3a027331",
	"delivery of another region's message"},
    {false, "00000014 0801 1000 1800 32027431 3a027331 4204 1a02 0801",
	"TOPIC_MOVED"},
    {false, "00000014 0801 1000 1800 32027431 3a027331 4204 1a02 0802",
	"SUBSCRIPTION_FORCED_CLOSED"},
    {false,
	"0000001f 0801 109103 180d 2216"
	"526571756573742074797065203420756e6b6e6f776e",
	"malformed request"},
    {false, "00000018 0801 109403 1809 220f 6e6f20737562736372697074696f6e",
	"no subscription"},
};

static void
test_handwritten_frames(void)
{
	tap_case("handwritten frames re-encode unchanged");
	for (size_t i = 0; i < sizeof(worked) / sizeof(worked[0]); i++)
		replay_frame(worked[i].what, worked[i].hex, worked[i].request,
		    false);
}

/* Malformed frames. */

#define HEAD "0801 1000 2001 "
#define TOPIC "320174 "

static const struct {
	enum bk_status status;
	bool request;
	const char *hex; /* without the length prefix */
	const char *what;
} bad[] = {
    {BK_EPROTO, true, "-", "nothing"},
    {BK_EPROTO, true, "ffffff", "no protobuf"},
    {BK_EPROTO, true, "0802 1000 2001" TOPIC, "another version"},
    {BK_EPROTO, true, "1000 2001" TOPIC, "no version"},
    {BK_EPROTO, true, "0801 1007 2001" TOPIC, "an unknown operation"},
    {BK_EPROTO, true, "0801 2001" TOPIC, "no operation"},
    {BK_EPROTO, true, "0801 1000" TOPIC, "no transaction"},
    {BK_EPROTO, true, HEAD, "no topic"},
    {BK_EBADREQ, true, HEAD TOPIC, "PUBLISH without its part"},
    {BK_EBADREQ, true, HEAD TOPIC "d03e 63", "an unknown query"},
    {BK_EPROTO, true, HEAD TOPIC "a20300", "PUBLISH without a message"},
    {BK_EPROTO, true, HEAD TOPIC "a20302 1200", "a message without a body"},
    {BK_EBADREQ, true, HEAD "3200 a20304 1202 0a00", "an empty topic"},
    {BK_EPROTO, true, HEAD TOPIC "a20307 1205 0a00 2201 ff",
	"a malformed header"},
    {BK_EPROTO, true, HEAD TOPIC "a2030b 1209 0a00 2205 0a03 0a01 ff",
	"malformed properties"},
    {BK_EPROTO, true, HEAD TOPIC "a2030a 1208 0a00 1a04 1202 1001",
	"another region's id without the region"},
    {BK_EPROTO, true, "0801 1001 2001" TOPIC "aa0302 1800",
	"SUBSCRIBE without a subscriber"},
    {BK_EBADREQ, true, "0801 1001 2001" TOPIC "aa0302 1200",
	"an empty subscriber"},
    {BK_EPROTO, true, "0801 1002 2001" TOPIC "b20303 120173",
	"CONSUME without an id"},
    {BK_EPROTO, true, "0801 1000 2001 3205 74", "a topic cut short"},
    {BK_EPROTO, false, "-", "nothing"},
    {BK_EPROTO, false, "0801 10e707 1801", "an unknown code"},
    {BK_EPROTO, false, "0801 1000", "no transaction"},
    {BK_EPROTO, false, "0801 1000 1800 2a00", "a delivery without a body"},
    {BK_EPROTO, false, "0801 1000 1801 4202 0a00", "published without an id"},
};

static void
test_malformed(void)
{
	struct bk_hub_request req;
	struct bk_hub_response res;
	enum bk_status status;
	uint8_t *bytes;
	size_t len;

	tap_case("malformed frames are rejected");
	for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
		bytes = golden_bytes(bad[i].hex, &len);
		status = bad[i].request ?
		    bk_hub_request_decode(bytes, len, &req) :
		    bk_hub_response_decode(bytes, len, &res);
		is_str(bk_status_name(status), bk_status_name(bad[i].status),
		    "%s: %s", bad[i].request ? "request" : "response",
		    bad[i].what);
		free(bytes);
	}
}

/* Tests of the protocol extensions, which Apache Hedwig does not have. */

static void
test_request_extensions(void)
{
	const struct bk_hub_request publish = {
	    .txn_id = 9,
	    .topic = BYTES("t"),
	    .message = {.body = BYTES("hello"), .time_ms = 1234567890123},
	    .producer = UINT64_C(0xfedcba98765432),
	    .number = 300,
	    .follows = true,
	};
	const struct bk_hub_request subscribe = {
	    .type = BK_HUB_REQ_SUBSCRIBE,
	    .topic = BYTES("t"),
	    .subscriber = BYTES("s"),
	    .seek = BK_SEEK_ID,
	    .seek_to = 77,
	    .sub_flags = BK_SUB_LIVE | BK_SUB_EXTENDED,
	};
	const struct bk_hub_request keep = {
	    .topic = BYTES("t"),
	    .type = BK_HUB_REQ_SET_RETENTION,
	    .keep = {.age_ms = 1, .bytes = 2, .count = 3},
	};
	const struct bk_hub_request lost = {.type = BK_HUB_REQ_LOST,
	    .shard = 5,
	    .epoch = 6,
	    .cursor = 7};
	struct bk_hub_request r;
	struct bk_buf out;

	tap_case("extension fields of requests survive encoding");
	bk_buf_init(&out);
	ok(bk_hub_request_encode(&publish, &out) == 0 &&
		bk_hub_request_decode(bk_buf_head(&out) + 4,
		    bk_buf_len(&out) - 4, &r) == BK_OK &&
		r.producer == publish.producer && r.number == 300 &&
		r.follows && r.message.time_ms == publish.message.time_ms,
	    "a numbered message keeps its number");
	bk_buf_consume(&out, SIZE_MAX);
	ok(bk_hub_request_encode(&subscribe, &out) == 0 &&
		bk_hub_request_decode(bk_buf_head(&out) + 4,
		    bk_buf_len(&out) - 4, &r) == BK_OK &&
		r.seek == BK_SEEK_ID && r.seek_to == 77 &&
		r.sub_flags == subscribe.sub_flags,
	    "a SUBSCRIBE keeps its seek and flags");
	bk_buf_consume(&out, SIZE_MAX);
	ok(bk_hub_request_encode(&keep, &out) == 0 &&
		bk_hub_request_decode(bk_buf_head(&out) + 4,
		    bk_buf_len(&out) - 4, &r) == BK_OK &&
		r.type == BK_HUB_REQ_SET_RETENTION &&
		memcmp(&r.keep, &keep.keep, sizeof(r.keep)) == 0,
	    "a retention policy keeps its limits");
	bk_buf_consume(&out, SIZE_MAX);
	ok(bk_hub_request_encode(&lost, &out) == 0 &&
		bk_hub_request_decode(bk_buf_head(&out) + 4,
		    bk_buf_len(&out) - 4, &r) == BK_OK &&
		r.type == BK_HUB_REQ_LOST && r.shard == 5 && r.epoch == 6 &&
		r.cursor == 7 && r.topic.len > 0,
	    "a query without a topic gets a placeholder topic");
	bk_buf_fini(&out);
}

static void
test_limits(void)
{
	static const uint8_t bytes[BK_HUB_BODY_MAX + 1];
	struct bk_hub_request r = {
	    .topic = {bytes, BK_TOPIC_MAX},
	    .message = {.body = {bytes, BK_HUB_BODY_MAX}, .header = {NULL, 0}},
	};
	struct bk_hub_request got;
	struct bk_buf out;

	tap_case("topic names and bodies are limited in size");
	bk_buf_init(&out);
	ok(bk_hub_request_encode(&r, &out) == 0 &&
		bk_hub_request_decode(bk_buf_head(&out) + 4,
		    bk_buf_len(&out) - 4, &got) == BK_OK &&
		got.message.body.len == BK_HUB_BODY_MAX,
	    "the longest name and the largest body are accepted");
	bk_buf_fini(&out);
	r.topic.len++;
	ok(bk_hub_request_encode(&r, &out) == -1 && errno == EMSGSIZE,
	    "a longer name is rejected");
	r.topic.len--;
	r.message.body.len++;
	ok(bk_hub_request_encode(&r, &out) == -1 && errno == EMSGSIZE,
	    "a larger body is rejected");
	ok(bk_buf_len(&out) == 0, "a rejected request appends nothing");
	bk_buf_fini(&out);
}

static void
test_deliveries(void)
{
	struct bk_hub_response r = {
	    .has_message = true,
	    .message = {.body = BYTES("m0"),
		.region = BYTES("here"),
		.has_id = true,
		.id = 300,
		.time_ms = 5},
	    .topic = BYTES("t1"),
	    .subscriber = BYTES("s1"),
	    .delivery = 2,
	};
	struct bk_buf message;
	struct bk_buf one;
	struct bk_buf other;

	tap_case("a delivery built from an encoded Message equals the full "
		 "encoding");
	bk_buf_init(&message);
	bk_buf_init(&one);
	bk_buf_init(&other);
	ok(bk_hub_message_put(&r.message, &message) == 0 &&
		bk_hub_delivery_put(content(&message), r.topic, r.subscriber, 2,
		    &one) == 0 &&
		bk_hub_response_encode(&r, &other) == 0 &&
		bk_bytes_equal(content(&one), content(&other)),
	    "both encodings are identical");
	bk_buf_fini(&message);
	bk_buf_fini(&one);
	bk_buf_fini(&other);
}

static void
test_properties(void)
{
	struct bk_buf map;
	struct bk_buf header;
	struct bk_cursor c;
	struct bk_bytes key;
	struct bk_bytes value;
	struct bk_bytes found;

	tap_case("message properties are decoded in order");
	bk_buf_init(&map);
	bk_buf_init(&header);
	ok(bk_hub_map_put(&map, BYTES("type"), BYTES("History")) == 0 &&
		bk_hub_map_put(&map, BYTES("x"), BYTES("")) == 0 &&
		bk_hub_header_put(&header, content(&map)) == 0,
	    "a header is encoded");
	found = bk_hub_properties(content(&header));
	bk_cursor_init(&c, found.data, found.len);
	ok(bk_hub_map_next(&c, &key, &value) &&
		bk_bytes_equal(key, BYTES("type")) &&
		bk_bytes_equal(value, BYTES("History")) &&
		bk_hub_map_next(&c, &key, &value) &&
		bk_bytes_equal(key, BYTES("x")) && value.len == 0 &&
		!bk_hub_map_next(&c, &key, &value) && bk_cursor_done(&c),
	    "the properties are found in order");
	bk_buf_fini(&map);
	bk_buf_fini(&header);
}

static void
test_admin_responses(void)
{
	const struct bk_hub_owners o = {
	    .region = BYTES("here"),
	    .key = BYTES("0123456789abcdef"),
	    .nshards = 2,
	    .version = 7,
	    .self = 1,
	    .owners = BYTES("\0\0\xff\xff"),
	    .hubs = BYTES("unix:/a\n"),
	    .idle = BYTES("\3\xff"),
	};
	const struct bk_hub_sub_state sub = {
	    .name = BYTES("s"),
	    .consumed = 4,
	    .connected = true,
	    .prefs = {.has_window = true, .window = 9},
	};
	struct bk_hub_topic_state t = {.shard = 1, .first = 2, .last = 3};
	struct bk_hub_owners owners;
	struct bk_hub_sub_state got;
	struct bk_cursor c;
	struct bk_buf subs;
	struct bk_buf out;

	tap_case("the owner map and the topic state survive encoding");
	bk_buf_init(&out);
	bk_buf_init(&subs);
	ok(bk_hub_owners_put(&o, &out) == 0 &&
		bk_hub_owners_decode(content(&out), &owners) == BK_OK &&
		bk_bytes_equal(owners.region, o.region) &&
		bk_bytes_equal(owners.key, o.key) &&
		bk_bytes_equal(owners.owners, o.owners) &&
		bk_bytes_equal(owners.idle, o.idle) &&
		bk_bytes_equal(owners.hubs, o.hubs) && owners.nshards == 2 &&
		owners.version == 7 && owners.self == 1,
	    "the owner map is decoded unchanged");
	bk_buf_consume(&out, SIZE_MAX);
	ok(bk_hub_sub_state_put(&sub, &subs) == 0 &&
		bk_hub_sub_state_put(&sub, &subs) == 0,
	    "two subscriptions are encoded");
	t.subs = content(&subs);
	ok(bk_hub_topic_state_put(&t, &out) == 0 &&
		bk_hub_topic_state_decode(content(&out), &t) == BK_OK &&
		t.shard == 1 && t.first == 2 && t.last == 3,
	    "the topic's state is decoded unchanged");
	bk_cursor_init(&c, t.subs.data, t.subs.len);
	ok(bk_hub_sub_state_next(&c, &got) && bk_hub_sub_state_next(&c, &got) &&
		bk_bytes_equal(got.name, sub.name) && got.consumed == 4 &&
		got.connected && got.prefs.window == 9 &&
		!bk_hub_sub_state_next(&c, &got) && bk_cursor_done(&c),
	    "both subscriptions are decoded");
	bk_buf_fini(&out);
	bk_buf_fini(&subs);
}

static void
test_region_messages(void)
{
	static const uint8_t bytes[] = "\x0a\x03"
				       "fra"
				       "\x20\x10\x38\x07\x40\x08"
				       "\x5a\x0a\x0a\x04"
				       "news"
				       "\x18\x09\x20\x01"
				       "\x5a\x05\x0a\x01"
				       "b"
				       "\x12\x00";
	const struct region_item removed = {.topic = BYTES("news"),
	    .last = 9,
	    .removed = true};
	const struct region_item empty = {.topic = BYTES("b"),
	    .message = BYTES("")};
	struct region_msg r = {.region = BYTES("fra"),
	    .nshards = 16,
	    .ledger = 7,
	    .entry = 8};
	struct region_item item;
	struct bk_buf items, out;
	struct bk_cursor c;
	size_t len, sound = 0;

	tap_case("messages between regions have the expected encoding");
	bk_buf_init(&items);
	bk_buf_init(&out);
	region_item_put(&removed, &items);
	region_item_put(&empty, &items);
	r.items = content(&items);
	region_msg_put(&r, &out);
	is_mem(bk_buf_head(&out), bk_buf_len(&out), bytes, sizeof(bytes) - 1,
	    "the message has the expected bytes");
	ok(region_msg_decode(content(&out), &r) == BK_OK &&
		bk_bytes_equal(r.region, BYTES("fra")) && r.nshards == 16 &&
		r.ledger == 7 && r.entry == 8,
	    "the message is decoded unchanged");
	bk_cursor_init(&c, r.items.data, r.items.len);
	ok(region_item_next(&c, &item) &&
		bk_bytes_equal(item.topic, BYTES("news")) && item.last == 9 &&
		item.removed && region_item_next(&c, &item) &&
		bk_bytes_equal(item.topic, BYTES("b")) && !item.removed &&
		!region_item_next(&c, &item) && !c.failed,
	    "both items are decoded");
	for (len = 0; len < r.items.len; len++) {
		bk_cursor_init(&c, r.items.data, len);
		while (region_item_next(&c, &item))
			continue;
		sound += !c.failed;
	}
	is_int(sound, 2, "truncated items are rejected");
	bk_buf_fini(&items);
	bk_buf_fini(&out);
}

static void
test_region_status(void)
{
	const struct bk_hub_region_status s = {.name = BYTES("fra"),
	    .state = BYTES("up"),
	    .shards = 1,
	    .followed = 2,
	    .received = 3,
	    .repeated = 4,
	    .sent = 5,
	    .lag_ms = 6,
	    .lost = 7};
	struct bk_hub_region_status got;
	struct bk_cursor c;
	struct bk_buf out;

	tap_case("a region's status survives encoding");
	bk_buf_init(&out);
	ok(bk_hub_region_status_put(&s, &out) == 0, "the status is encoded");
	bk_cursor_init(&c, bk_buf_head(&out), bk_buf_len(&out));
	ok(bk_hub_region_status_next(&c, &got) &&
		bk_bytes_equal(got.name, s.name) &&
		bk_bytes_equal(got.state, s.state) && got.shards == 1 &&
		got.followed == 2 && got.received == 3 && got.repeated == 4 &&
		got.sent == 5 && got.lag_ms == 6 && got.lost == 7 &&
		!bk_hub_region_status_next(&c, &got) && bk_cursor_done(&c),
	    "the status is decoded unchanged");
	bk_buf_fini(&out);
}

int
main(void)
{
	test_region_messages();
	test_region_status();
	test_captured_frames();
	test_handwritten_frames();
	test_malformed();
	test_request_extensions();
	test_limits();
	test_deliveries();
	test_properties();
	test_admin_responses();
	return (tap_done());
}
