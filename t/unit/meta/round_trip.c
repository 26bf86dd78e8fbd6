/*
 * round_trip.c - checks with random values that each encoder of metadata writes only what its
 * decoder accepts. Most fields are valid, so that single invalid ones occur.
 */
#include "meta/bookie/admin_cmd.h"
#include "meta/bookie/registry.h"
#include "meta/chain/chain.h"
#include "meta/chain/shipper_record.h"
#include "meta/hub/hub_tree.h"

#include "t/lib/tap.h"

#include <errno.h>
#include <stdlib.h>

#define ROUNDS 3000
#define COUNT(a) (sizeof(a) / sizeof(*(a)))
#define PREFIX "earlier"
#define HUB "0123456789abcdef"
#define SET_TEXT(field, usual) \
	(void)snprintf(field, sizeof(field), "%s", text(usual))

static uint64_t random_state = 1;

static size_t
below(size_t n)
{
	random_state = random_state * 6364136223846793005U + 1;
	return ((size_t)(random_state >> 33) % n);
}

static int64_t
number(int64_t usual)
{
	static const int64_t odd[] = {INT64_MIN, -102, -7, -2, -1, 0, 1, 2, 4,
	    65, INT32_MAX, BK_ENTRY_ID_MAX, BK_ENTRY_ID_MAX + 1, INT64_MAX};

	return (below(12) > 0 ? usual : odd[below(COUNT(odd))]);
}

static const char *
text(const char *usual)
{
	static const char *const odd[] = {"", " ", "a b", "a\tb", "a\nb",
	    "a\nid 5", "\"\\", "\x7f", "\xff", "readonly", "CLOSED"};

	return (below(12) > 0 ? usual : odd[below(COUNT(odd))]);
}

static int
encode_ledger(struct bk_buf *out)
{
	const char *bookies[] = {text("b1:1"), text("b2:1")};
	struct bk_ledger_meta m;
	int rc;

	bk_ledger_meta_init(&m);
	m.format = (int)number(1 + (int)below(3));
	m.ensemble_size = 2;
	m.write_quorum = (int32_t)number(2);
	m.ack_quorum = (int32_t)number(2);
	m.state = (enum bk_ledger_state)number(1 + (int)below(3));
	m.last_entry = number(9);
	m.length = number(90);
	m.has_ctime = true;
	m.ctime_ms = number(1000);
	for (int64_t i = 0, n = (int64_t)below(4); i < n; i++)
		(void)bk_ledger_meta_append(&m, number(3 * i), bookies);
	(void)bk_ledger_meta_set_number(&m, text("key"), number(5));
	rc = bk_ledger_meta_encode(&m, out);
	bk_ledger_meta_fini(&m);
	return (rc);
}

static bool
copy_ledger(struct bk_bytes data, struct bk_buf *out)
{
	struct bk_ledger_meta m;
	bool is_copied = bk_ledger_meta_decode(data, &m, NULL) == BK_OK &&
	    bk_ledger_meta_encode(&m, out) == 0;

	bk_ledger_meta_fini(&m);
	return (is_copied);
}

static int
encode_chain(struct bk_buf *out)
{
	struct bk_chain c = {.is_lagged = below(2) == 0};
	int64_t *signed_fields[] = {&c.id, &c.deleted_ms, &c.keep_age_ms,
	    &c.keep_bytes, &c.keep_count, &c.roll_bytes, &c.roll_age_ms,
	    &c.total.bytes};
	uint64_t *unsigned_fields[] = {&c.epoch, &c.first, &c.count,
	    &c.undeleted, &c.restored, &c.total.from, &c.total.to};

	for (size_t i = 0; i < COUNT(signed_fields); i++)
		*signed_fields[i] = number(3);
	for (size_t i = 0; i < COUNT(unsigned_fields); i++)
		*unsigned_fields[i] = (uint64_t)number(3);
	c.state = (enum bk_chain_state)number(1 + (int)below(3));
	c.write_quorum = (int32_t)number(2);
	SET_TEXT(c.lock_owner, "host 7");
	return (bk_chain_encode(&c, out));
}

static bool
copy_chain(struct bk_bytes data, struct bk_buf *out)
{
	struct bk_chain c;

	return (bk_chain_decode(data, &c) == BK_OK &&
	    bk_chain_encode(&c, out) == 0);
}

static int
encode_page(struct bk_buf *out)
{
	struct bk_chain_page p = {.n = below(4) > 0 ? below(9) : BK_CHAIN_PAGE};

	for (size_t i = 0; i < p.n; i++)
		p.ledgers[i] = number((int64_t)i);
	return (bk_chain_page_encode(&p, out));
}

static bool
copy_page(struct bk_bytes data, struct bk_buf *out)
{
	struct bk_chain_page p;

	return (bk_chain_page_decode(data, &p) == BK_OK &&
	    bk_chain_page_encode(&p, out) == 0);
}

static int
encode_shipper(struct bk_buf *out)
{
	struct bk_shipper_record r = {.host = "h", .logs = "a", .process = "1"};

	r.name = text("a@h:/f");
	r.restarts = number(1);
	r.steady_ms = number(1000);
	return (bk_shipper_record_encode(&r, out));
}

static bool
copy_shipper(struct bk_bytes data, struct bk_buf *out)
{
	struct bk_shipper_record r;

	return (bk_shipper_record_decode(data, &r) &&
	    bk_shipper_record_encode(&r, out) == 0);
}

static int
encode_shard(struct bk_buf *out)
{
	struct bk_shard_ledger ledger = {.copy = below(2) == 0};
	struct bk_shard s = {.ledgers = &ledger, .nledgers = 1, .nterms = 1};

	ledger.first = (uint32_t)number(1);
	ledger.last = (uint32_t)number(2);
	ledger.ledger_id = number(7);
	SET_TEXT(s.owner, HUB);
	s.epoch = (uint64_t)number(3);
	s.next = (uint32_t)number(3);
	s.snapshot.ledger = (uint32_t)number(1);
	s.loss_ms = number(0);
	s.terms[0].epoch = (uint64_t)number(3);
	s.terms[0].owner = (uint64_t)number(3);
	return (bk_shard_encode(&s, out));
}

static bool
copy_shard(struct bk_bytes data, struct bk_buf *out)
{
	struct bk_shard s;
	bool is_copied =
	    bk_shard_decode(data, &s) == BK_OK && bk_shard_encode(&s, out) == 0;

	bk_shard_fini(&s);
	return (is_copied);
}

static int
encode_region(struct bk_buf *out)
{
	struct bk_region r = {.packs = below(2) == 0};

	SET_TEXT(r.name, "east");
	SET_TEXT(r.instance, HUB HUB);
	r.nshards = (uint32_t)number(4);
	r.restore_id = (uint64_t)number(9);
	return (bk_region_encode(&r, out));
}

static bool
copy_region(struct bk_bytes data, struct bk_buf *out)
{
	struct bk_region r;

	return (bk_region_decode(data, &r) == BK_OK &&
	    bk_region_encode(&r, out) == 0);
}

static int
encode_hub(struct bk_buf *out)
{
	struct bk_hub_info h = {.pid = number(7)};

	SET_TEXT(h.id, HUB);
	SET_TEXT(h.tcp, "h:1");
	SET_TEXT(h.host, "h");
	h.level = number(4);
	h.copies = number(2);
	return (bk_hub_info_encode(&h, out));
}

static bool
copy_hub(struct bk_bytes data, struct bk_buf *out)
{
	struct bk_hub_info h;

	return (bk_hub_info_decode(data, &h) == BK_OK &&
	    bk_hub_info_encode(&h, out) == 0);
}

static int
encode_command(struct bk_buf *out)
{
	struct bk_admin_cmd o = {.status = BK_OK};

	o.state = (enum bk_admin_cmd_state)number(1 + (int)below(3));
	SET_TEXT(o.verb, "compact");
	SET_TEXT(o.arg, "1");
	SET_TEXT(o.text, "done");
	return (bk_admin_cmd_encode(&o, out));
}

static bool
copy_command(struct bk_bytes data, struct bk_buf *out)
{
	struct bk_admin_cmd o;

	return (bk_admin_cmd_decode(data, &o) == BK_OK &&
	    bk_admin_cmd_encode(&o, out) == 0);
}

static int
encode_cookie(struct bk_buf *out)
{
	char id[16], dirs[16];
	struct bk_cookie c = {.bookie_id = id,
	    .journal_dirs = dirs,
	    .ledger_dirs = dirs};

	SET_TEXT(id, "b1:1");
	SET_TEXT(dirs, "/data");
	return (bk_cookie_encode(&c, out));
}

static bool
copy_cookie(struct bk_bytes data, struct bk_buf *out)
{
	struct bk_cookie c;
	bool is_copied = bk_cookie_decode(data, &c) == BK_OK &&
	    bk_cookie_encode(&c, out) == 0;

	bk_cookie_fini(&c);
	return (is_copied);
}

static int
encode_service(struct bk_buf *out)
{
	struct bk_service_info info = {.nendpoints = 1, .pid = number(7)};

	SET_TEXT(info.endpoints[0].host, "h");
	SET_TEXT(info.rack, "/rack");
	info.endpoints[0].port = (uint16_t)number(3181);
	info.free_space = number(1000);
	info.disk_full = number(95);
	return (bk_service_info_encode(&info, out));
}

static bool
copy_service(struct bk_bytes data, struct bk_buf *out)
{
	struct bk_service_info info;

	return (bk_service_info_decode(data, "b1", &info) == BK_OK &&
	    bk_service_info_encode(&info, out) == 0);
}

static const struct codec {
	const char *name;
	int (*encode)(struct bk_buf *out); /* Encodes a random value. */
	/* Decodes `data`, and encodes the result again. */
	bool (*copy)(struct bk_bytes data, struct bk_buf *out);
	bool has_invalid_values;
} codecs[] = {
    {"ledger", encode_ledger, copy_ledger, true},
    {"chain", encode_chain, copy_chain, true},
    {"page", encode_page, copy_page, false},
    {"shipper's record", encode_shipper, copy_shipper, true},
    {"shard", encode_shard, copy_shard, true},
    {"region", encode_region, copy_region, true},
    {"hub", encode_hub, copy_hub, true},
    {"command", encode_command, copy_command, true},
    {"cookie", encode_cookie, copy_cookie, false},
    {"service info", encode_service, copy_service, false},
};

/* The first decoding may normalize a value, but the second must not change it. */
static bool
round_trips(const struct codec *c, struct bk_bytes data)
{
	struct bk_buf first = {0}, second = {0};
	bool is_stable = c->copy(data, &first) &&
	    c->copy(bk_buf_content(&first), &second) &&
	    bk_buf_len(&first) == bk_buf_len(&second) &&
	    memcmp(bk_buf_head(&first), bk_buf_head(&second),
		bk_buf_len(&first)) == 0;

	bk_buf_fini(&first);
	bk_buf_fini(&second);
	return (is_stable);
}

static void
test_codec(const struct codec *c)
{
	size_t before = strlen(PREFIX);
	int refused = 0;
	bool holds = true;

	tap_case("the encoder of a %s writes only what can be decoded",
	    c->name);
	for (int i = 0; i < ROUNDS && holds; i++) {
		struct bk_buf out = {0};

		if (bk_buf_put(&out, PREFIX, before) != 0)
			abort();
		if (c->encode(&out) == 0) {
			holds =
			    ok(round_trips(c,
				   (struct bk_bytes){bk_buf_head(&out) + before,
				       bk_buf_len(&out) - before}),
				"value %d is decoded", i);
		} else {
			refused++;
			holds =
			    ok(errno == EINVAL && bk_buf_len(&out) == before,
				"value %d is refused without output", i);
		}
		bk_buf_fini(&out);
	}
	ok(refused < ROUNDS * 3 / 4, "%d values are refused", refused);
	is_int(refused > 0, c->has_invalid_values, "some values are refused");
}

int
main(void)
{
	for (size_t i = 0; i < COUNT(codecs); i++)
		test_codec(&codecs[i]);
	return (tap_done());
}
