/* entry_batch.c - tests entry batches and their extensions of the protocol. */
#include "t/lib/tap.h"
#include "wire/bookie/batch_format.h"
#include "wire/bookie/bookie_msg.h"

#include <stdlib.h>
#include <zstd.h>

#define LEDGER 7
#define COUNT 300
#define NOON INT64_C(1798113600000)

static struct bk_zstd zstd;
static struct bk_batch_builder builder;
static struct bk_batch_reader reader;
static struct bk_buf batch, entry, rebuilt;

static void
clear(struct bk_buf *b)
{
	bk_buf_consume(b, bk_buf_len(b));
}

/* Put the test's entry number i into `entry`. Ids have gaps, some payloads are
 * empty, and LACs and lengths sometimes go backwards. */
static void
make_entry(const struct bk_digester *d, int i)
{
	char text[64];
	uint8_t head[BK_ENTRY_OVERHEAD_MAX];
	struct bk_entry_header h = {LEDGER, 5 + i + i / 7,
	    i % 50 == 49 ? -1 : i / 10, i % 9 == 0 ? 3 : 1000 * i};
	struct bk_bytes payload;

	(void)snprintf(text, sizeof(text), "GET /items/%d HTTP/1.1", i * i);
	payload = bk_text_bytes(i % 11 == 0 ? "" : text);
	clear(&entry);
	if (bk_buf_put(&entry, head, bk_entry_encode(d, &h, payload, head)) !=
		0 ||
	    bk_buf_put(&entry, payload.data, payload.len) != 0)
		abort();
}

static int64_t
time_of(int i)
{
	return (i % 40 == 0 ? BK_TIME_UNKNOWN : NOON + i / 3);
}

static void
finish(struct bk_zstd *z)
{
	clear(&batch);
	if (bk_batch_finish(&builder, z, &batch) != 0)
		abort();
}

static void
make_batch(const struct bk_digester *d, int count, struct bk_zstd *z)
{
	struct bk_batch_entry e;

	for (int i = 0; i < count; i++) {
		make_entry(d, i);
		if (bk_batch_entry_parse(bk_buf_content(&entry), time_of(i),
			&e) != 0 ||
		    bk_batch_add(&builder, &e) != 0)
			abort();
	}
	finish(z);
}

static enum bk_status
open_batch(void)
{
	return (bk_batch_open(&reader, &zstd, bk_buf_content(&batch)));
}

/* Correct the size and checksum of a modified batch. */
static void
reseal(void)
{
	uint8_t *p = bk_buf_head(&batch);
	size_t size = bk_buf_len(&batch);

	bk_be32_put(p + BATCH_SIZE_AT, (uint32_t)size);
	bk_be32_put(p + BATCH_CHECKSUM_AT, batch_checksum(p, size));
}

static void
test_round_trip(enum bk_digest_type type, struct bk_zstd *z)
{
	const struct bk_batch_entry *e;
	struct bk_batch_entry copy;
	struct bk_digester d;
	int i;

	tap_case("%s batch rebuilds %s entries and their times exactly",
	    z != NULL ? "a compressed" : "an uncompressed",
	    bk_digest_name(type));
	(void)bk_digester_init(&d, type, "secret", 6);
	make_batch(&d, COUNT, z);
	is_int(open_batch(), BK_OK, "open");
	is_int(reader.header.compressed, z != NULL, "compressed");
	for (i = 0; (e = bk_batch_next(&reader)) != NULL; i++) {
		make_entry(&d, i);
		clear(&rebuilt);
		is_int(bk_batch_entry_rebuild(e, &rebuilt), 0, "rebuild");
		is_mem(bk_buf_head(&rebuilt), bk_buf_len(&rebuilt),
		    bk_buf_head(&entry), bk_buf_len(&entry), "entry %d", i);
		is_int(e->time_ms, time_of(i), "time of entry %d", i);
		copy = *e;
		is_int(bk_batch_entry_verify(&d, &copy, &rebuilt), BK_OK,
		    "digest");
		is_int(copy.payload.len,
		    bk_buf_len(&entry) - BK_ENTRY_HEADER - d.size, "payload");
	}
	is_int(i, COUNT, "number of entries");
}

static void
test_wrong_digest(const struct bk_digester *crc)
{
	struct bk_batch_entry e;
	struct bk_digester hmac;

	tap_case(
	    "a batch with a checksum does not pass for entries with an HMAC");
	(void)bk_digester_init(&hmac, BK_DIGEST_HMAC, "secret", 6);
	make_batch(crc, COUNT, &zstd);
	is_int(open_batch(), BK_OK, "open");
	e = *bk_batch_seek(&reader, 8);
	is_int(bk_batch_entry_verify(&hmac, &e, &rebuilt), BK_EDIGEST,
	    "verify");

	tap_case("an entry with a wrong CRC still fails after it is batched");
	make_entry(crc, 1);
	bk_buf_head(&entry)[bk_buf_len(&entry) - 1] ^= 1;
	is_int(bk_batch_entry_parse(bk_buf_content(&entry), 0, &e), 0, "parse");
	is_int(bk_batch_entry_verify(crc, &e, &rebuilt), BK_EDIGEST, "verify");
}

static void
test_seek(const struct bk_digester *d)
{
	tap_case("seeking goes forwards, backwards and over gaps");
	make_batch(d, COUNT, &zstd);
	is_int(open_batch(), BK_OK, "open");
	is_int(bk_batch_seek(&reader, 100)->header.entry_id, 101, "gap");
	is_int(bk_batch_seek(&reader, 101)->header.entry_id, 101, "same");
	is_int(bk_batch_next(&reader)->header.entry_id, 102, "next");
	ok(bk_batch_seek(&reader, reader.header.last + 1) == NULL, "end");
	is_int(bk_batch_seek(&reader, 0)->header.entry_id, 5, "start");
}

static void
test_limits(const struct bk_digester *d)
{
	static const uint8_t zeros[BK_BATCH_DECODED_MAX];
	struct bk_batch_entry e = {.digest = (int)d->type};

	tap_case("a batch is full at its limit of entries or of bytes");
	for (; bk_batch_fits(&builder, &e); e.header.entry_id++)
		is_int(bk_batch_add(&builder, &e), 0, "add");
	finish(&zstd);
	is_int(open_batch(), BK_OK, "open");
	is_int(reader.header.count, BK_BATCH_COUNT_MAX, "empty entries");
	e.payload = (struct bk_bytes){zeros, BK_BATCH_PAYLOAD_MAX / 4};
	for (; bk_batch_fits(&builder, &e); e.header.entry_id++)
		is_int(bk_batch_add(&builder, &e), 0, "add");
	finish(&zstd);
	is_int(open_batch(), BK_OK, "open");
	is_int(reader.header.count, 4, "large entries");

	tap_case(
	    "an entry that would expand beyond the limit is not compressed");
	e.payload.len = sizeof(zeros);
	e.header = (struct bk_entry_header){0, INT64_MAX, -1, INT64_MIN};
	e.time_ms = INT64_MAX;
	is_int(bk_batch_add(&builder, &e), 0, "add");
	finish(&zstd);
	is_int(open_batch(), BK_OK, "open");
	ok(!reader.header.compressed, "not compressed");
	ok(reader.header.size <= sizeof(zeros) + BK_BATCH_OVERHEAD_MAX, "size");
}

static void
test_damage(const struct bk_digester *d, struct bk_zstd *z)
{
	struct bk_batch_header h;
	struct bk_bytes bytes;

	tap_case("%s batch is refused if a byte is changed or missing",
	    z != NULL ? "a compressed" : "an uncompressed");
	make_batch(d, 40, z);
	bytes = bk_buf_content(&batch);
	for (size_t i = 0; i < bytes.len; i++) {
		bk_buf_head(&batch)[i] ^= 0x10;
		is_int(open_batch(), BK_EDIGEST, "byte %zu", i);
		ok(bk_batch_next(&reader) == NULL, "no entry");
		bk_buf_head(&batch)[i] ^= 0x10;
		ok(!bk_batch_peek((struct bk_bytes){bytes.data, i}, &h),
		    "%zu bytes", i);
	}
	is_int(open_batch(), BK_OK, "the intact batch");
}

static void
test_false_header(const struct bk_digester *d)
{
	static const int last_bytes[] = {BATCH_FIRST_AT + 7, BATCH_LAC_AT + 7,
	    BATCH_LAST_AT + 7, BATCH_COUNT_AT + 3, BATCH_DECODED_AT + 3,
	    BATCH_VERSION_AT, BATCH_CODEC_AT, BATCH_RESERVED_AT};

	tap_case("a header that disagrees with the body is refused");
	for (size_t i = 0; i < sizeof(last_bytes) / sizeof(*last_bytes); i++) {
		make_batch(d, COUNT, &zstd);
		bk_buf_head(&batch)[last_bytes[i]] ^= 1;
		reseal();
		is_int(open_batch(), BK_EDIGEST, "byte %d", last_bytes[i]);
	}
}

static void
test_expansion(const struct bk_digester *d)
{
	const size_t size = 16 * BK_BATCH_DECODED_MAX, space = 65536;
	const size_t claims[] = {size, BK_BATCH_DECODED_MAX};
	uint8_t *zeros = calloc(1, size), *p;

	tap_case("an over-expanding batch is refused within the memory limit");
	make_batch(d, 1, NULL);
	batch.end = batch.start + BK_BATCH_HEADER;
	if (zeros == NULL || (p = bk_buf_reserve(&batch, space)) == NULL)
		abort();
	bk_buf_commit(&batch, ZSTD_compress(p, space, zeros, size, 1));
	bk_buf_head(&batch)[BATCH_CODEC_AT] = BATCH_CODEC_ZSTD;
	for (size_t i = 0; i < 2; i++) {
		bk_be32_put(bk_buf_head(&batch) + BATCH_DECODED_AT,
		    (uint32_t)claims[i]);
		reseal();
		is_int(open_batch(), BK_EDIGEST, "claim of %zu", claims[i]);
		ok(reader.decoded.cap <= BK_BATCH_DECODED_MAX, "memory");
	}
	free(zeros);
}

static struct bk_request
request_round_trip(struct bk_request req)
{
	req.version = 3;
	clear(&rebuilt);
	is_int(bk_request_encode(&req, &rebuilt), 0, "encode");
	is_int(bk_request_decode(bk_buf_head(&rebuilt) + 4,
		   bk_buf_len(&rebuilt) - 4, &req),
	    BK_OK, "decode");
	return (req);
}

static struct bk_response
response_round_trip(const struct bk_request *req, unsigned present)
{
	struct bk_response resp;

	bk_response_to(req, BK_OK, &resp);
	resp.present = present;
	clear(&entry);
	is_int(bk_response_encode(&resp, &entry), 0, "encode");
	is_int(bk_response_decode(bk_buf_head(&entry) + 4,
		   bk_buf_len(&entry) - 4, &resp),
	    BK_OK, "decode");
	return (resp);
}

static void
test_extensions(void)
{
	struct bk_request add = {.op = BK_OP_ADD,
	    .flags = BK_REQ_KEY | BK_REQ_RECOVERY,
	    .ledger_id = LEDGER,
	    .entry_id = 9,
	    .master_key = bk_text_bytes("key"),
	    .body = bk_text_bytes("body"),
	    .time_ms = NOON};
	struct bk_response resp;
	struct bk_request req;

	tap_case("an ADD carries the time of its entry");
	is_int(request_round_trip(add).time_ms, NOON, "time");

	tap_case("a batch travels in the operation GET_BOOKIE_INFO");
	add.op = BK_OP_ADD_BATCH;
	req = request_round_trip(add);
	is_int(req.raw_op, 8, "operation on the wire");
	ok(req.op == add.op && req.flags == add.flags &&
		bk_bytes_equal(req.body, add.body),
	    "request");
	resp = response_round_trip(&req, 0);
	ok(resp.op == add.op && resp.ledger_id == LEDGER && resp.entry_id == 9,
	    "response");

	tap_case("a READ asks for batches, and its response marks them");
	req = request_round_trip((struct bk_request){.op = BK_OP_READ,
	    .flags = BK_REQ_BATCHES,
	    .max_count = 3,
	    .max_size = 1000});
	ok(req.flags == BK_REQ_BATCHES && req.max_count == 3 &&
		req.max_size == 1000,
	    "request");
	resp = response_round_trip(&req, BK_RESP_BODY | BK_RESP_BATCHES);
	is_int(resp.present, BK_RESP_BODY | BK_RESP_BATCHES, "response");
}

int
main(void)
{
	struct bk_digester d;

	(void)bk_digester_init(&d, BK_DIGEST_CRC32C, "", 0);
	for (int type = BK_DIGEST_CRC32; type <= BK_DIGEST_DUMMY; type++) {
		test_round_trip((enum bk_digest_type)type, NULL);
		test_round_trip((enum bk_digest_type)type, &zstd);
	}
	test_wrong_digest(&d);
	test_seek(&d);
	test_limits(&d);
	test_damage(&d, NULL);
	test_damage(&d, &zstd);
	test_false_header(&d);
	test_expansion(&d);
	test_extensions();
	bk_batch_builder_fini(&builder);
	bk_batch_reader_fini(&reader);
	bk_zstd_fini(&zstd);
	bk_buf_fini(&batch);
	bk_buf_fini(&entry);
	bk_buf_fini(&rebuilt);
	return (tap_done());
}
