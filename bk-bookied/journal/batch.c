/* batch.c - encodes and validates journal batches. */
#include "bk-bookied/journal/batch.h"

#include <assert.h>
#include <isa-l/crc.h>
#include <sodium.h>
#include <string.h>

#define MAGIC 0x626b4a31 /* "bkJ1" */
#define MAC_OFFSET (BATCH_HEADER - crypto_shorthash_BYTES)

static_assert(BATCH_KEY == crypto_shorthash_KEYBYTES, "SipHash's key");

static uint32_t
crc32c(const uint8_t *data, size_t len, uint32_t crc)
{
	/* crc32_iscsi() takes a non-const pointer but does not write to it. */
	return (~crc32_iscsi((unsigned char *)(uintptr_t)data, (int)len, ~crc));
}

void
batch_init(struct batch *b, uint8_t *bytes)
{
	b->bytes = bytes;
	b->len = BATCH_HEADER;
	b->records = 0;
	b->checksum = 0;
}

uint8_t *
batch_open_record(struct batch *b, size_t len)
{
	assert(len <= BATCH_MAX - BATCH_RECORD - b->len);
	return (b->bytes + b->len + BATCH_RECORD);
}

void
batch_close_record(struct batch *b, size_t len, uint8_t kind, uint8_t flags)
{
	uint8_t *p = b->bytes + b->len;

	bk_be32_put(p + 4, (uint32_t)len);
	p[8] = kind;
	p[9] = flags;
	bk_be16_put(p + 10, 0);
	bk_be32_put(p, crc32c(p + 4, BATCH_RECORD - 4 + len, 0));
	b->checksum = crc32c(p, 4, b->checksum);
	b->records++;
	b->len += BATCH_RECORD + len;
}

static void
compute_mac(const uint8_t *header, const uint8_t *key,
    uint8_t mac[crypto_shorthash_BYTES])
{
	(void)crypto_shorthash(mac, header, MAC_OFFSET, key);
}

size_t
batch_finalize(struct batch *b, const struct batch_location *location)
{
	size_t padded = batch_padded(b->len);
	uint8_t *p = b->bytes;

	memset(p, 0, BATCH_HEADER);
	bk_be32_put(p, MAGIC);
	bk_be32_put(p + 4, (uint32_t)b->len);
	bk_be64_put(p + 8, location->epoch);
	bk_be64_put(p + 16, location->number);
	bk_be64_put(p + 24, location->offset);
	bk_be32_put(p + 32, b->records);
	bk_be32_put(p + 36, b->checksum);
	compute_mac(p, location->key, p + MAC_OFFSET);
	memset(p + b->len, 0, padded - b->len);
	return (padded);
}

size_t
batch_length(const uint8_t *p, const struct batch_location *location)
{
	uint8_t mac[crypto_shorthash_BYTES];
	size_t len = bk_be32_get(p + 4);

	if (bk_be32_get(p) != MAGIC || bk_be64_get(p + 8) != location->epoch ||
	    bk_be64_get(p + 24) != location->offset)
		return (0);
	if (len < BATCH_HEADER || len > BATCH_MAX)
		return (0);
	compute_mac(p, location->key, mac);
	return (sodium_memcmp(mac, p + MAC_OFFSET, sizeof(mac)) == 0 ? len : 0);
}

/* Return whether the batch header at `p` has the right magic number, and the
 * epoch and offset given in `location`. The header's MAC is not checked. */
static bool
header_matches(const uint8_t *p, const struct batch_location *location)
{
	return (bk_be32_get(p) == MAGIC &&
	    bk_be64_get(p + 8) == location->epoch &&
	    bk_be64_get(p + 24) == location->offset);
}

/* Decode one record without verifying its checksum. The checksum is stored
 * BATCH_RECORD bytes before the payload. */
static bool
decode_record(struct bk_cursor *c, struct batch_record *record)
{
	struct bk_bytes head = bk_cursor_bytes(c, BATCH_RECORD);

	if (head.len == 0)
		return (false);
	record->kind = head.data[8];
	record->flags = head.data[9];
	record->payload = bk_cursor_bytes(c, bk_be32_get(head.data + 4));
	return (!c->failed);
}

static bool
verify_records(const uint8_t *bytes, size_t len, uint32_t count,
    uint32_t checksum)
{
	struct batch_record record;
	struct bk_cursor c;
	uint32_t got = 0;

	bk_cursor_init(&c, bytes + BATCH_HEADER, len - BATCH_HEADER);
	for (; count > 0 && decode_record(&c, &record); count--) {
		const uint8_t *head = record.payload.data - BATCH_RECORD;
		size_t covered = BATCH_RECORD - 4 + record.payload.len;

		if (bk_be32_get(head) != crc32c(head + 4, covered, 0))
			return (false);
		got = crc32c(head, 4, got);
	}
	return (count == 0 && bk_cursor_done(&c) && got == checksum);
}

enum batch_verdict
batch_check(const uint8_t *bytes, size_t len,
    const struct batch_location *location, struct batch_info *found)
{
	size_t whole = batch_length(bytes, location);
	uint32_t records = bk_be32_get(bytes + 32);
	uint32_t checksum = bk_be32_get(bytes + 36);

	if (whole == 0)
		return (
		    header_matches(bytes, location) ? BATCH_TORN : BATCH_NONE);
	if (whole > len || !verify_records(bytes, whole, records, checksum))
		return (BATCH_TORN);
	found->number = bk_be64_get(bytes + 16);
	found->len = whole;
	found->records = records;
	return (BATCH_VALID);
}

bool
batch_next(struct bk_cursor *c, struct batch_record *record)
{
	return (bk_cursor_left(c) > 0 && decode_record(c, record));
}
