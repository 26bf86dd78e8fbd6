/* hub_packed_entry.c - tests that a packed log entry unpacks to the records that
 * the general encoder writes. */
#include "hub-relay/persistence/packed_entry.h"
#include "t/lib/tap.h"

#include <err.h>
#include <stdlib.h>

#define SEEDS 400

static uint8_t noise[20000];
static size_t padding; /* of the packed entry that is being built */

static uint64_t
below(uint64_t n)
{
	return (((uint64_t)mrand48() << 32 ^ (uint64_t)lrand48()) % n);
}

/* Return a number whose varint has any size, and is often about to grow. */
static uint64_t
any_number(void)
{
	uint64_t edge = UINT64_MAX >> (1 + below(63));

	return (below(2) == 0 ? edge - edge % 101 : below(edge));
}

static struct bk_bytes
any_bytes(size_t max)
{
	return ((struct bk_bytes){noise + below(100), (size_t)below(max + 1)});
}

/* Return a vector clock with one remote region, which is valid until the next call. */
static struct bk_bytes
any_vector(void)
{
	static uint8_t vector[128] = {0x12, 0, 0x0a};
	size_t len = (size_t)below(sizeof(vector) - 6);

	vector[1] = (uint8_t)(len + 4);
	vector[3] = (uint8_t)len;
	vector[4 + len] = 0x10;
	vector[5 + len] = 1;
	return ((struct bk_bytes){vector, len + 6});
}

/* Append up to 300 consecutive messages to `plain` one by one, and to `packed`
 * as runs where possible. Return how many are in runs. */
static size_t
put_request(struct bk_buf *plain, struct bk_buf *packed)
{
	struct record r = {.topic = (uint32_t)(any_number() % UINT32_MAX),
	    .id = any_number(),
	    .producer = any_number(),
	    .number = any_number(),
	    .time_ms = (int64_t)any_number()};
	struct bk_hub_message m = {.has_id = true,
	    .region = any_bytes(12),
	    .vector = below(4) == 0 ? any_vector() : any_bytes(0),
	    .time_ms = r.time_ms,
	    .restore_id = below(4) == 0 ? any_number() : 0};
	struct message_template t = {.left = 0};
	struct message_run run = {.n = 0};
	size_t count = 0;

	for (uint64_t n = 1 + below(300); n > 0; n--, r.number++) {
		size_t start = packed->end, size;

		m.id = ++r.id;
		m.body = any_bytes(below(500) == 0 ? 17000 : 200);
		size = message_record_put(&r, &m, plain);
		if (t.left == 0) {
			(void)message_record_put(&r, &m, packed);
			message_template_init(&t,
			    (struct bk_bytes){packed->data + start,
				packed->end - start});
			continue;
		}
		is_int(message_template_message_size(&t, m.body.len), size,
		    "the size of a message");
		message_run_add(&run, &t, m.body);
		if (run.n < t.left && n > 1)
			continue;
		padding += message_run_put(&run, packed);
		count += run.n;
		run.n = run.unpacked = t.left = 0;
	}
	return (count);
}

static bool
unpacks_to(const uint8_t *stored, const uint8_t *want, size_t len)
{
	struct bk_bytes got = {stored, len};
	uint8_t *copy;

	entry_unpack(&got, &copy);
	bool is_equal = memcmp(got.data, want, len) == 0;

	free(copy);
	return (is_equal);
}

/* Return true if the next message of `plain` equals `m`. */
static bool
is_next(struct entry_reader *plain, const struct record *m)
{
	struct record want;

	return (entry_next_messages(plain, &want, 1) == 1 && want.id == m->id &&
	    want.topic == m->topic && want.time_ms == m->time_ms &&
	    bk_bytes_equal(want.body, m->body));
}

/* Return true if reading the packed entry in place gives the same messages as
 * reading the plain one. */
static bool
reads_equally(struct bk_bytes packed, struct bk_bytes plain)
{
	struct entry_reader got, want;
	struct stored_run run;
	struct record m;
	bool is_equal = entry_open_stored(&got, packed) == BK_OK &&
	    entry_open(&want, plain) == BK_OK;

	got.left = want.left = UINT32_MAX;
	while (is_equal && entry_next_messages(&got, &m, 1) == 1) {
		size_t n = entry_take_run(&got, &m, &run) ? run.n : 1;
		const struct record *each = n > 1 ? stored_run_records(&m) : &m;

		for (size_t i = 0; i < n; i++)
			is_equal &= is_next(&want, &each[i]);
		record_drop_run(&m);
	}
	return (is_equal && bk_cursor_done(&want.at));
}

/* Fill two entries with the same random records. The count of records in their
 * headers is not set. Return how many messages are in runs. */
static size_t
fill(struct bk_buf *plain, struct bk_buf *packed)
{
	const struct record other = {
	    .type = below(2) == 0 ? REC_PATTERN : REC_FORGET};
	uint8_t head[ENTRY_HEAD], *end;
	size_t count = 0;

	entry_head(head, 1, any_number());
	(void)bk_buf_put(plain, head, sizeof(head));
	head[0] = below(2) == 0 ? ENTRY_VERSION_PACKED : ENTRY_VERSION_NEWEST;
	(void)bk_buf_put(packed, head, sizeof(head));
	padding = 0;
	for (uint64_t n = 1 + below(4); n > 0; n--) {
		record_put(&other, plain);
		record_put(&other, packed);
		count += put_request(plain, packed);
	}
	if ((end = bk_buf_reserve(packed, padding)) == NULL)
		errx(1, "out of memory");
	memset(end, 0, padding);
	bk_buf_commit(packed, padding);
	return (count);
}

static void
test_unpack(void)
{
	size_t count = 0;

	tap_case(
	    "runs unpack to the same records for all sizes of their fields");
	for (long seed = 0; seed < SEEDS; seed++) {
		struct bk_buf plain = {0}, packed = {0};

		srand48(seed);
		count += fill(&plain, &packed);
		ok(unpacks_to(plain.data, plain.data, plain.end),
		    "seed %ld: an unpacked entry is unchanged", seed);
		ok(packed.end == plain.end &&
			unpacks_to(packed.data, plain.data, plain.end),
		    "seed %ld: the packed entry", seed);
		ok(reads_equally(bk_buf_content(&packed),
		       bk_buf_content(&plain)),
		    "seed %ld: the packed entry is read in place", seed);
		bk_buf_fini(&plain);
		bk_buf_fini(&packed);
	}
	ok(count > 100 * SEEDS, "%zu messages were in runs", count);
}

static void
test_malformed(void)
{
	static const uint8_t runs[][4] = {
	    {0x80, 1, 0, 0},    /* no message precedes the run */
	    {REC_MSG, 0x7f, 0}, /* the record extends beyond the entry */
	};
	uint8_t stored[ENTRY_HEAD + sizeof(*runs)] = {ENTRY_VERSION_PACKED};
	struct entry_reader reader;

	tap_case("a malformed packed entry is reported as malformed");
	for (size_t i = 0; i < sizeof(runs) / sizeof(*runs); i++) {
		memcpy(stored + ENTRY_HEAD, runs[i], sizeof(*runs));
		ok(unpacks_to(stored, stored, sizeof(stored)), "entry %zu", i);
	}
	is_int(entry_open(&reader, (struct bk_bytes){stored, sizeof(stored)}),
	    BK_EBADMETA, "the status of opening it");
}

int
main(void)
{
	for (size_t i = 0; i < sizeof(noise); i++)
		noise[i] = (uint8_t)below(256);
	test_unpack();
	test_malformed();
	return (tap_done());
}
