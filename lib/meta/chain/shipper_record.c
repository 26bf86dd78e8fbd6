/* shipper_record.c - encodes, decodes and deletes the record of a shipper. */
#include "meta/chain/shipper_record.h"

#include "meta/chain/waiter.h"
#include "meta/codec/read_back.h"

#include <inttypes.h>
#include <sodium.h>

#define FORMAT "bkshipper 1"

/* Like that of a waiter, the record is a series of NUL-terminated strings. */
enum { VERSION, NAME, HOST, LOGS, PROCESS, HAS_LOGS, RESTARTS, STEADY, ERROR };

static enum bk_status
try_decode(struct bk_bytes data)
{
	struct bk_shipper_record r;

	return (bk_shipper_record_decode(data, &r) ? BK_OK : BK_EBADMETA);
}

int
bk_shipper_record_encode(const struct bk_shipper_record *r, struct bk_buf *out)
{
	const char *texts[] = {FORMAT, r->name, r->host, r->logs, r->process};
	const int64_t numbers[] = {r->has_logs, r->restarts, r->steady_ms};
	size_t before = bk_buf_len(out);
	int failed = 0;

	for (size_t i = 0; i < sizeof(texts) / sizeof(*texts); i++)
		failed |= bk_buf_put(out, texts[i], strlen(texts[i]) + 1);
	for (size_t i = 0; i < sizeof(numbers) / sizeof(*numbers); i++)
		failed |= bk_buf_printf(out, "%" PRId64 "%c", numbers[i], '\0');
	if (r->input_error != NULL)
		failed |=
		    bk_buf_put(out, r->input_error, strlen(r->input_error) + 1);
	return (bk_read_back(out, before, failed, try_decode));
}

bool
bk_shipper_record_decode(struct bk_bytes data, struct bk_shipper_record *r)
{
	const char *fields[STEADY + 1];

	for (size_t i = 0; i <= STEADY; i++)
		if ((fields[i] = bk_waiter_field(data, i)) == NULL)
			return (false);
	*r = (struct bk_shipper_record){.name = fields[NAME],
	    .host = fields[HOST],
	    .logs = fields[LOGS],
	    .process = fields[PROCESS],
	    .has_logs = bk_digits_value(fields[HAS_LOGS]) == 1,
	    .restarts = bk_digits_value(fields[RESTARTS]),
	    .steady_ms = bk_digits_value(fields[STEADY]),
	    .input_error = bk_waiter_field(data, ERROR)};
	return (strcmp(fields[VERSION], FORMAT) == 0 && r->restarts >= 0 &&
	    r->restarts < INT64_MAX && r->steady_ms >= 0);
}

enum bk_status
bk_shipper_record_remove(const struct bk_tree *tree, const char *id)
{
	char path[BK_PATH_MAX + 1];
	enum bk_status status;

	bk_tree_path(tree, path, BK_SHIPPER_RUNNING, id);
	if ((status = bk_tree_delete(tree, path, BK_ANY_VERSION)) != BK_OK)
		return (status);
	bk_tree_path(tree, path, BK_SHIPPER_RECORD, id);
	status = bk_tree_delete(tree, path, BK_ANY_VERSION);
	return (status == BK_ENOTEMPTY ? BK_OK : status);
}

void
bk_shipper_record_id(const char *key, char id[BK_SHIPPER_ID_SIZE])
{
	uint8_t hash[crypto_generichash_BYTES_MIN];

	(void)crypto_generichash(hash, sizeof(hash), (const uint8_t *)key,
	    strlen(key), NULL, 0);
	(void)sodium_bin2hex(id, BK_SHIPPER_ID_SIZE, hash,
	    BK_SHIPPER_ID_SIZE / 2);
}
