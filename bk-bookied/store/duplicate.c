/*
 * duplicate.c - compares an added entry with the stored entry of the same id.
 *
 * A legitimate add can differ from the stored bytes in two cases. Apache's
 * client rewrites an entry with a new LAC and digest during recovery. Repair
 * overwrites a copy whose digest is wrong.
 *
 * A bookie is usually not told the digest type. It can recognize the two CRC
 * types by verifying them, but it cannot distinguish an HMAC from the payload.
 */
#include "bk-bookied/store/duplicate.h"

#include "wire/bookie/batch.h"

#include <string.h>

/* Return the offset of the payload, or 0 if the entry has no valid CRC. */
static size_t
payload_offset(struct bk_bytes entry)
{
	struct bk_batch_entry e;

	if (bk_batch_entry_parse(entry, BK_TIME_UNKNOWN, &e) != 0 ||
	    e.digest == BK_BATCH_OPAQUE)
		return (0);
	return (entry.len - e.payload.len);
}

static bool
equal_from(struct bk_bytes a, struct bk_bytes b, size_t offset)
{
	return (a.len >= offset &&
	    memcmp(a.data + offset, b.data + offset, a.len - offset) == 0);
}

enum duplicate
duplicate_compare(struct bk_bytes stored, struct bk_bytes added)
{
	size_t stored_at, added_at;

	if (stored.len != added.len)
		return (DUPLICATE_CONFLICT);
	if (equal_from(stored, added, 0))
		return (DUPLICATE_SAME);
	stored_at = payload_offset(stored);
	added_at = payload_offset(added);
	if (stored_at != 0)
		return (added_at == stored_at &&
			    equal_from(stored, added, stored_at) ?
			DUPLICATE_SAME :
			DUPLICATE_CONFLICT);
	/* Only the new entry has a valid CRC, so it may replace the corrupt
	 * stored copy. */
	if (added_at != 0)
		return (DUPLICATE_REPLACES);
	/* Neither entry has a valid CRC, so their digests may be HMACs, which
	 * the bookie cannot verify. If the entries differ only in the header
	 * and in the bytes where an HMAC would be, they probably have the same
	 * payload. Because that is not certain, the new entry replaces the
	 * stored one instead of being skipped as a duplicate. */
	if (equal_from(stored, added, BK_ENTRY_HEADER) ||
	    (equal_from(stored, added, BK_ENTRY_OVERHEAD_MAX) &&
		memcmp(stored.data, added.data, BK_ENTRY_HEADER) != 0))
		return (DUPLICATE_REPLACES);
	return (DUPLICATE_CONFLICT);
}

enum duplicate
duplicate_verify(const struct bk_digester *d, int64_t ledger_id,
    struct bk_bytes stored, struct bk_bytes added)
{
	struct bk_entry_header header;
	struct bk_bytes old, new;
	bool are_intact =
	    bk_entry_verify(d, stored, ledger_id, -1, &header, &old) == BK_OK &&
	    bk_entry_verify(d, added, ledger_id, -1, &header, &new) == BK_OK;

	return (are_intact && bk_bytes_equal(old, new) ? DUPLICATE_SAME :
							 DUPLICATE_CONFLICT);
}
