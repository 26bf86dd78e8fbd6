/*
 * export.c - decodes arbitrary bytes as the output of "bk-ledger export". The
 * checksums are corrected first, so that mutations reach the records' contents.
 * Whatever decodes must encode to a file with the same entries.
 */
#include "bk-ledger/transfer/export_format.h"

#include <stdlib.h>

#define FILE_HEADER 12
#define PIECE 61 /* The decoder gets its input in pieces of this size. */

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void
fix_checksums(uint8_t *file, size_t size)
{
	uint32_t checksum = 0;

	for (size_t at = FILE_HEADER; at + 9 <= size; at += 4) {
		size_t len = bk_be32_get(file + at + 1);

		if (len > size - at - 9)
			return;
		checksum = bk_crc32c(checksum, file + at, 5 + len);
		at += 5 + len;
		bk_be32_put(file + at, checksum);
	}
}

static int
encode(struct export_encoder *e, const struct export_decoder *d,
    enum export_item item)
{
	int error = 0;
	uint64_t length = (uint64_t)d->length;

	e->has_gaps = d->has_gaps;
	if (item == EXPORT_LOG)
		return (export_put_log(e, &d->chain, d->entries));
	if (item == EXPORT_LEDGER)
		return (
		    export_put_ledger(e, d->position, d->ledger_id, &d->meta));
	for (size_t i = 0; i < d->npayloads; i++) {
		length += i > 0 ? d->payloads[i].len : 0;
		error |= export_put_entry(e, d->first_entry + (int64_t)i,
		    d->time_ms, (int64_t)length, d->payloads[i]);
	}
	return (error);
}

/* Decode a file, and encode it again. Return whether it is complete. */
static bool
recode(struct bk_bytes file, struct bk_buf *out)
{
	struct export_encoder e = {.out = out};
	struct export_decoder d = {0};
	enum export_item item;

	while ((item = export_decode(&d)) < EXPORT_END) {
		size_t len = file.len < PIECE ? file.len : PIECE;

		if (item != EXPORT_MORE) {
			if (encode(&e, &d, item) != 0)
				abort();
		} else if (len == 0 ||
		    bk_buf_put(&d.input, file.data, len) != 0) {
			break;
		} else {
			file.data += len;
			file.len -= len;
		}
	}
	if (item == EXPORT_END && export_put_end(&e) != 0)
		abort();
	export_encoder_fini(&e);
	export_decoder_fini(&d);
	return (item == EXPORT_END);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct bk_buf file = {0}, once = {0}, twice = {0};

	if (size == 0 || bk_buf_put(&file, data, size) != 0)
		return (0);
	fix_checksums(file.data, size);
	if (recode(bk_buf_content(&file), &once) &&
	    (!recode(bk_buf_content(&once), &twice) ||
		!bk_bytes_equal(bk_buf_content(&once), bk_buf_content(&twice))))
		abort();
	bk_buf_fini(&file);
	bk_buf_fini(&once);
	bk_buf_fini(&twice);
	return (0);
}
