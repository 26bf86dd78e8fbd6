/*
 * hub_record.c - tests the encoding of each log record type and of entries, and
 * the rejection of malformed input.
 */
#include "hub-relay/persistence/record.h"

#include "t/lib/tap.h"

#include <stdlib.h>

#define BYTES(s) \
	{ \
		(const uint8_t *)(s), sizeof(s) - 1 \
	}

static const struct {
	const char *what;
	struct record record;
	struct bk_bytes bytes;
} golden[] = {
    {"a topic",
	{.type = REC_TOPIC,
	    .topic = 300,
	    .id = 7,
	    .keep_age_ms = 1,
	    .keep_bytes = 2,
	    .keep_count = 3,
	    .name = BYTES("news")},
	BYTES("\x01\x0b\xac\x02\x07\x01\x02\x03\x04news")},
    {"a topic removal", {.type = REC_FORGET, .topic = 5},
	BYTES("\x02\x01\x05")},
    {"a subscription",
	{.type = REC_SUB,
	    .topic = 5,
	    .id = 9,
	    .open = true,
	    .name = BYTES("me"),
	    .body = BYTES("prefs")},
	BYTES("\x03\x0b\x05\x09\x01\x02meprefs")},
    {"a subscription removal",
	{.type = REC_UNSUB, .topic = 5, .name = BYTES("me")},
	BYTES("\x04\x04\x05\x02me")},
    {"an attach",
	{.type = REC_OPEN,
	    .topic = 5,
	    .tries = 2,
	    .open = true,
	    .name = BYTES("me")},
	BYTES("\x05\x06\x05\x02\x01\x02me")},
    {"a position",
	{.type = REC_POS, .topic = 5, .id = 128, .name = BYTES("me")},
	BYTES("\x06\x06\x05\x80\x01\x02me")},
    {"a message",
	{.type = REC_MSG,
	    .topic = 5,
	    .id = 6,
	    .producer = 7,
	    .number = 8,
	    .time_ms = 9,
	    .body = BYTES("hello")},
	BYTES("\x07\x0a\x05\x06\x07\x08\x09hello")},
    {"a retention policy",
	{.type = REC_KEEP,
	    .topic = 5,
	    .keep_age_ms = 1,
	    .keep_bytes = 2,
	    .keep_count = 3},
	BYTES("\x08\x04\x05\x01\x02\x03")},
    {"an index", {.type = REC_INDEX, .body = BYTES("index")},
	BYTES("\x09\x05index")},
    {"a piece of a snapshot",
	{.type = REC_SNAP, .id = 3, .last = true, .body = BYTES("state")},
	BYTES("\x0a\x07\x03\x01state")},
    {"a remote region's state",
	{.type = REC_REGION, .name = BYTES("fra"), .body = BYTES("state")},
	BYTES("\x0b\x09\x03"
	      "frastate")},
    {"a remote region's newest ids",
	{.type = REC_VECTOR, .name = BYTES("fra"), .body = BYTES("ids")},
	BYTES("\x0c\x07\x03"
	      "fraids")},
    {"a pattern",
	{.type = REC_PATTERN,
	    .id = 1,
	    .name = BYTES("me"),
	    .body = BYTES("glob")},
	BYTES("\x0d\x08\x01\x02meglob")},
    {"the marker of former patterns", {.type = REC_PATTERN},
	BYTES("\x0d\x02\x00\x00")},
    {"a job list",
	{.type = REC_JOBS, .name = BYTES("me"), .body = BYTES("jobs")},
	BYTES("\x0d\x08\x00\x02mejobs")},
};
#define NGOLDEN (sizeof(golden) / sizeof(*golden))

static bool
same(const struct record *a, const struct record *b)
{
	return (a->type == b->type && a->topic == b->topic && a->id == b->id &&
	    bk_bytes_equal(a->name, b->name) &&
	    bk_bytes_equal(a->body, b->body) && a->producer == b->producer &&
	    a->number == b->number && a->time_ms == b->time_ms &&
	    a->keep_age_ms == b->keep_age_ms &&
	    a->keep_bytes == b->keep_bytes && a->keep_count == b->keep_count &&
	    a->tries == b->tries && a->open == b->open && a->last == b->last);
}

/* Return an entry that has these record bytes and claims to hold nrecords
 * records. */
static struct bk_bytes
entry(struct bk_buf *b, uint32_t nrecords, struct bk_bytes records)
{
	uint8_t head[ENTRY_HEAD];

	entry_head(head, nrecords, 0x0102030405060708);
	bk_buf_consume(b, bk_buf_len(b));
	if (bk_buf_put(b, head, sizeof(head)) == -1 ||
	    bk_buf_put(b, records.data, records.len) == -1)
		abort();
	return ((struct bk_bytes){bk_buf_head(b), bk_buf_len(b)});
}

static void
test_each_type(void)
{
	struct bk_buf records, whole;
	struct entry_reader e;
	struct record r;

	tap_case("each record type has the documented encoding");
	bk_buf_init(&records);
	bk_buf_init(&whole);
	for (size_t i = 0; i < NGOLDEN; i++) {
		size_t before = bk_buf_len(&records);

		record_put(&golden[i].record, &records);
		is_mem(bk_buf_head(&records) + before,
		    bk_buf_len(&records) - before, golden[i].bytes.data,
		    golden[i].bytes.len, "%s has the expected bytes",
		    golden[i].what);
	}
	is_int(entry_open(&e,
		   entry(&whole, NGOLDEN,
		       (struct bk_bytes){bk_buf_head(&records),
			   bk_buf_len(&records)})),
	    BK_OK, "an entry with all records opens");
	is_int(e.epoch, 0x0102030405060708, "the entry has its epoch");
	for (size_t i = 0; i < NGOLDEN; i++)
		ok(entry_next(&e, &r) == BK_OK && same(&r, &golden[i].record),
		    "%s is decoded unchanged", golden[i].what);
	is_int(entry_next(&e, &r), BK_ENOENTRY,
	    "the entry ends after the last record");
	is_int(entry_next(&e, &r), BK_ENOENTRY,
	    "reading past the end is repeatable");
	bk_buf_fini(&records);
	bk_buf_fini(&whole);
}

static void
test_runs(void)
{
	static const struct record list[] = {
	    {.type = REC_MSG, .topic = 1, .id = 1},
	    {.type = REC_POS, .topic = 2, .id = 9, .name = BYTES("me")},
	    {.type = REC_MSG, .topic = 1, .id = 2, .body = BYTES("two")},
	    {.type = REC_MSG, .topic = 2, .id = 3, .producer = UINT64_MAX},
	    {.type = REC_MSG, .topic = 2, .id = 4, .time_ms = 5},
	};
	struct bk_buf records = {0}, whole = {0};
	struct entry_reader e;
	struct record m[4];

	tap_case("a run has the consecutive messages of one topic");
	for (size_t i = 0; i < 5; i++)
		record_put(&list[i], &records);
	is_int(entry_open(&e, entry(&whole, 6, bk_buf_content(&records))),
	    BK_OK, "an entry that lacks its last record opens");
	ok(entry_next_messages(&e, m, 4) == 2 && m[0].id == 1 && m[1].id == 2 &&
		bk_bytes_equal(m[1].body, list[2].body),
	    "a run skips other records and ends before another topic");
	ok(entry_next_messages(&e, m, 1) == 1 && m[0].topic == 2 &&
		m[0].id == 3,
	    "a run ends at its limit");
	ok(entry_next_messages(&e, m, 4) == 1 && m[0].id == 4 &&
		m[0].time_ms == 5,
	    "the next run continues there");
	is_int(entry_next_messages(&e, m, 4), 0,
	    "the missing record yields no run");
	bk_buf_fini(&records);
	bk_buf_fini(&whole);
}

/* Decode an entry with entry_next_messages(), up to `max` messages per call. Return
 * the number of messages, or -1 if entry_next() decodes the entry
 * differently. */
static int
checked_runs(struct bk_bytes payload, size_t max)
{
	struct entry_reader fast, general;
	struct record m[16], r;
	enum bk_status status;
	int total = 0;
	size_t n;

	if (entry_open(&fast, payload) != BK_OK)
		return (0);
	general = fast;
	do {
		n = entry_next_messages(&fast, m, max);
		for (size_t i = 0; i < n; i++, total++) {
			do
				status = entry_next(&general, &r);
			while (status == BK_OK && r.type != REC_MSG);
			if (status != BK_OK || n > max ||
			    m[i].topic != r.topic || m[i].topic != m->topic ||
			    m[i].id != r.id || m[i].time_ms != r.time_ms ||
			    !bk_bytes_equal(m[i].body, r.body))
				return (-1);
		}
	} while (n > 0);
	return (total);
}

static void
test_similar(void)
{
	struct record r = {.type = REC_MSG,
	    .topic = 300,
	    .producer = UINT64_C(1) << 55,
	    .time_ms = INT64_C(1798252789000),
	    .body = BYTES("a message body")};
	struct bk_buf records = {0}, whole = {0};
	struct bk_bytes all;
	int wrong = 0;

	tap_case("runs of similar messages agree with the single records");
	for (uint64_t i = 0; i < 16; i++) {
		r.id = 250 + i;
		r.number = 118 + i;
		record_put(&r, &records);
	}
	all = entry(&whole, 16, bk_buf_content(&records));
	for (size_t max = 1; max <= 16; max++)
		wrong += checked_runs(all, max) != 16;
	is_int(wrong, 0,
	    "ids and sequence numbers may cross a multiple of 128");
	for (size_t at = 0; at < all.len; at++) {
		wrong +=
		    checked_runs((struct bk_bytes){all.data, at}, 16) == -1;
		for (int i = 0; i < 256; i++) {
			bk_buf_head(&whole)[at]++;
			wrong += checked_runs(all, 16) == -1;
		}
	}
	is_int(wrong, 0, "an entry that is cut short or altered agrees too");
	bk_buf_fini(&records);
	bk_buf_fini(&whole);
}

static void
test_entry_header(void)
{
	uint8_t head[ENTRY_HEAD];
	struct entry_reader e;
	struct record r;

	tap_case("the entry header is encoded and validated");
	entry_head(head, 3, 258);
	is_mem(head, sizeof(head), "\1\0\0\0\0\0\0\3\0\0\0\0\0\0\1\2", 16,
	    "the header has the expected bytes");
	for (size_t len = 0; len < sizeof(head); len++)
		is_int(entry_open(&e, (struct bk_bytes){head, len}),
		    BK_EBADMETA, "a header of %zu bytes is rejected", len);
	entry_head(head, 0, 1);
	ok(entry_open(&e, (struct bk_bytes){head, sizeof(head)}) == BK_OK &&
		entry_next(&e, &r) == BK_ENOENTRY,
	    "an entry may be empty");
	head[0] = 2;
	is_int(entry_open(&e, (struct bk_bytes){head, sizeof(head)}), BK_OK,
	    "version 2 is accepted");
	head[0] = 5;
	is_int(entry_open(&e, (struct bk_bytes){head, sizeof(head)}), BK_ENEWER,
	    "an unknown version gives BK_ENEWER");
	head[0] = 1;
	head[3] = 1;
	is_int(entry_open(&e, (struct bk_bytes){head, sizeof(head)}),
	    BK_EBADMETA, "a nonzero reserved byte is rejected");
}

/* Decode an entry up to its end or its first error, and return that status. */
static enum bk_status
walk(struct bk_bytes payload)
{
	struct entry_reader e;
	enum bk_status status = entry_open(&e, payload);
	struct record r;

	while (status == BK_OK)
		status = entry_next(&e, &r);
	return (status);
}

static void
test_malformed(void)
{
	static const struct {
		const char *what;
		struct bk_bytes bytes;
	} bad[] = {
	    {"no record where one is counted", BYTES("")},
	    {"type 0", BYTES("\x00\x01\x05")},
	    {"an unknown type", BYTES("\x0b\x01\x05")},
	    {"a length beyond the entry", BYTES("\x02\x02\x05")},
	    {"an unterminated length", BYTES("\x02\xff\xff\xff\xff\xff\xff")},
	    {"a missing field", BYTES("\x04\x00")},
	    {"an extra field", BYTES("\x02\x02\x05\x05")},
	    {"a name beyond its record", BYTES("\x04\x04\x05\x03me")},
	    {"a topic beyond 32 bits", BYTES("\x02\x05\x80\x80\x80\x80\x10")},
	    {"the number that stands for no topic",
		BYTES("\x02\x05\xff\xff\xff\xff\x0f")},
	    {"an invalid flag", BYTES("\x05\x06\x05\x02\x02\x02me")},
	    {"a negative time",
		BYTES("\x07\x0e\x05\x06\x07\x08\xff\xff\xff\xff\xff\xff\xff"
		      "\xff\xff\x01")},
	    {"bytes after the last record", BYTES("\x02\x01\x05\x02")},
	};
	struct bk_buf b;

	tap_case("malformed and truncated records are rejected");
	bk_buf_init(&b);
	for (size_t i = 0; i < sizeof(bad) / sizeof(*bad); i++)
		is_int(walk(entry(&b, 1, bad[i].bytes)), BK_EBADMETA,
		    "%s is rejected", bad[i].what);
	for (size_t i = 0; i < NGOLDEN; i++)
		for (size_t len = 0; len < golden[i].bytes.len; len++)
			if (walk(entry(&b, 1,
				(struct bk_bytes){golden[i].bytes.data,
				    len})) != BK_EBADMETA)
				ok(false, "%s cut to %zu bytes is rejected",
				    golden[i].what, len);
	bk_buf_fini(&b);
}

int
main(void)
{
	test_entry_header();
	test_each_type();
	test_runs();
	test_similar();
	test_malformed();
	return (tap_done());
}
