/* shipper_state.c - moves a shipper's position to the end of a ledger. */
#include "client/name/shipper_state.h"

#include "client/core/lost.h"
#include "client/core/placement.h"
#include "crypto/encrypt.h"

#include <bsd/string.h>
#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

/* A limit on offsets that keeps their sums from overflowing. */
#define OFFSET_MAX (INT64_MAX / 4)
/* Version 2 of the journal's position has this after its first line, and ends its other
 * lines with tabs. */
#define MASKED_VERSION "2\t"
/* A quote inside a JSON string is escaped, so no value can contain this. */
#define MEMBER "\"__CURSOR\":\""
/* The number of entries that are read to find the rank of the last one. */
#define RANK_MAX 1024

/* The functions below handle the positions of files. */

/* Every entry but the last is followed by one delimiter in the file. */
bool
bk_position_advance(const struct bk_ledger_meta *m,
    int64_t numbers[BK_POSITION_COMMON])
{
	int64_t bytes = m->length, delim = numbers[BK_POSITION_DELIM];

	if (m->last_entry > OFFSET_MAX / UINT8_MAX || bytes < 0 ||
	    bytes > OFFSET_MAX || delim <= 0 || delim > UINT8_MAX ||
	    numbers[BK_POSITION_OFFSET] > OFFSET_MAX)
		return (false);
	if (bk_ledger_meta_custom(m, BK_ENCRYPT_MARK) != NULL)
		bytes -= (m->last_entry + 1) * BK_ENCRYPT_OVERHEAD;
	numbers[BK_POSITION_OFFSET] += bytes + m->last_entry * delim;
	numbers[BK_POSITION_BEFORE_DELIM] = 1;
	return (true);
}

static bool
on_measured(void *length, const struct bk_read_entry *entry)
{
	*(int64_t *)length = entry->header.length;
	return (true);
}

static enum bk_update
set_length(void *length, struct bk_ledger_meta *m, enum bk_status *status)
{
	*status = BK_OK;
	m->length = *(const int64_t *)length;
	return (BK_UPDATE_WRITE);
}

enum bk_status
bk_position_measure(struct bk_client *c, int64_t id, struct bk_keyring *keyring,
    bool store, struct bk_ledger_meta *m)
{
	const struct bk_read_options options = {.keyring = keyring};
	struct bk_reader *reader;
	enum bk_status status;
	int64_t length = 0;
	int32_t version = -1;

	if (keyring == NULL || m->state != BK_LEDGER_CLOSED ||
	    !bk_lost_length_is_unknown(m) ||
	    bk_ledger_meta_custom(m, BK_LOST_END_KEY) != NULL)
		return (BK_OK);
	if ((status = bk_reader_open(c, id, NULL, &reader)) == BK_OK)
		status = bk_reader_scan(reader, m->last_entry, m->last_entry,
		    &options, on_measured, &length);
	bk_reader_free(reader);
	if (status != BK_OK)
		return (bk_placement_check_writable(c, m->ack_quorum));
	m->length = length;
	if (!store)
		return (BK_OK);
	return (
	    bk_ledger_update(c->tree, id, set_length, &length, m, &version));
}

/* Store in `next` the position `c` of the source file, moved to the end of `m`.
 * If that end is unknown, the position stays where it is: the shipper then
 * repeats lines, but omits none. */
static enum bk_status
carry_source(const struct bk_ledger_meta *m, const struct bk_custom *c,
    struct bk_ledger_meta *next)
{
	char *text = strndup((const char *)c->value, c->len), *rest = text;
	int64_t numbers[BK_POSITION_COMMON];
	struct bk_buf out = {0};
	int failed = 0;

	if (text == NULL)
		return (BK_ENOMEM);
	for (size_t i = 0; i < BK_POSITION_COMMON; i++)
		numbers[i] = strtoll(rest, &rest, 10);
	if (numbers[BK_POSITION_FORMAT] <= BK_POSITION_VERSION &&
	    !bk_lost_length_is_unknown(m) && bk_position_advance(m, numbers)) {
		for (size_t i = 0; i < BK_POSITION_COMMON; i++)
			failed |= bk_buf_printf(&out, "%s%" PRId64,
			    i > 0 ? " " : "", numbers[i]);
		failed |= bk_buf_printf(&out, "%s", rest);
		failed |= bk_ledger_meta_set_custom(next, c->key,
		    bk_buf_head(&out), bk_buf_len(&out));
	}
	bk_buf_fini(&out);
	free(text);
	if (numbers[BK_POSITION_FORMAT] > BK_POSITION_VERSION)
		return (BK_ENEWER);
	return (failed == 0 ? BK_OK : BK_ENOMEM);
}

static enum bk_status
carry_files(const struct bk_ledger_meta *m, struct bk_ledger_meta *next)
{
	const struct bk_custom *source =
	    bk_ledger_meta_custom(m, BK_SOURCE_KEY);
	enum bk_status status = BK_OK;

	for (size_t i = 0; i < m->ncustom && status == BK_OK; i++) {
		const struct bk_custom *c = &m->custom[i];

		if (strcmp(c->key, BK_POSITIONS_KEY) != 0 &&
		    strncmp(c->key, BK_FILE_KEY_PREFIX,
			strlen(BK_FILE_KEY_PREFIX)) != 0)
			continue;
		if (bk_ledger_meta_set_custom(next, c->key, c->value, c->len) !=
		    0)
			return (BK_ENOMEM);
		if (source != NULL && c->len > 0 && m->last_entry >= 0 &&
		    bk_bytes_equal((struct bk_bytes){source->value,
				       source->len},
			bk_text_bytes(c->key)))
			status = carry_source(m, c, next);
	}
	return (status);
}

/* The functions below handle the position in the journal. */

/* Copy the bytes of `text` before the first `end`, if they fit. */
static bool
copy_until(struct bk_bytes text, char end, char cursor[BK_CURSOR_SIZE])
{
	const uint8_t *stop = memchr(text.data, end, text.len);

	if (stop == NULL || stop - text.data >= BK_CURSOR_SIZE)
		return (false);
	memcpy(cursor, text.data, (size_t)(stop - text.data));
	cursor[stop - text.data] = '\0';
	return (true);
}

static struct bk_bytes
skip(struct bk_bytes text, size_t n)
{
	return ((struct bk_bytes){text.data + n, text.len - n});
}

bool
bk_journal_cursor(struct bk_bytes entry, char cursor[BK_CURSOR_SIZE])
{
	const uint8_t *at = entry.len == 0 ?
	    NULL :
	    memmem(entry.data, entry.len, MEMBER, strlen(MEMBER));

	return (at != NULL &&
	    copy_until(skip(entry, (size_t)(at - entry.data) + strlen(MEMBER)),
		'"', cursor));
}

/* A cursor has the boot id and the monotonic time before the wall-clock time. */
void
bk_journal_advance(struct bk_journal_position *p, const char *cursor)
{
	const char *old = strstr(p->stored, ";b="),
		   *boot = strstr(cursor, ";b=");
	const char *end = boot != NULL ? strstr(boot, ";t=") : NULL;

	if (old == NULL || end == NULL ||
	    strncmp(old, boot, (size_t)(end - boot) + 1) != 0)
		p->rank = 0;
	p->rank++;
	(void)strlcpy(p->stored, cursor, sizeof(p->stored));
}

static enum bk_status
write_key(struct bk_ledger_meta *m, const char *key,
    const struct bk_journal_position *p, bool is_masked)
{
	struct bk_buf value = {0};
	char end = is_masked ? '\t' : '\n';
	int failed = bk_buf_printf(&value, "%s\n%s%s%c%zu%c", p->stored,
	    is_masked ? MASKED_VERSION : "", p->split, end, p->parts, end);

	if (p->has_boots) {
		failed |= bk_buf_printf(&value, "%" PRIx64, p->rank);
		for (size_t i = 0; i < p->nboots; i++)
			failed |=
			    bk_buf_printf(&value, " %" PRIx64, p->boots[i]);
		failed |= bk_buf_printf(&value, "%c", end);
	}
	if (failed == 0)
		failed = bk_ledger_meta_set_custom(m, key, bk_buf_head(&value),
		    bk_buf_len(&value));
	bk_buf_fini(&value);
	return (failed == 0 ? BK_OK : BK_ENOMEM);
}

enum bk_status
bk_journal_record(struct bk_ledger_meta *m, const struct bk_journal_position *p)
{
	return (write_key(m, BK_JOURNAL_KEY, p, false));
}

enum bk_status
bk_journal_record_masked(struct bk_ledger_meta *m,
    const struct bk_journal_position *p)
{
	return (write_key(m, BK_JOURNAL_KEY, p, true));
}

static bool
is_masked_key(const struct bk_custom *key)
{
	static const char start[] = "\n" MASKED_VERSION;

	return (key->len > 0 &&
	    memmem(key->value, key->len, start, strlen(start)) != NULL);
}

/* Read the optional line of the rank and the boots. */
static void
read_boots(struct bk_journal_position *p, struct bk_bytes rest, char terminator)
{
	const uint8_t *end =
	    rest.len > 0 ? memchr(rest.data, terminator, rest.len) : NULL;
	const char *at = (const char *)rest.data;
	char *next;

	p->rank = p->nboots = 0;
	p->has_boots = false;
	/* The terminator ends the last number. */
	for (; end != NULL && isxdigit((unsigned char)*at) &&
	     p->nboots < BK_JOURNAL_BOOTS;
	     at = next + (*next == ' ')) {
		uint64_t value = strtoull(at, &next, 16);

		*(p->has_boots ? &p->boots[p->nboots++] : &p->rank) = value;
		p->has_boots = true;
	}
}

static bool
read_key(struct bk_journal_position *p, const struct bk_custom *key)
{
	struct bk_bytes value = {key->value, key->len};
	char parts[BK_CURSOR_SIZE] = "";
	char *const lines[] = {p->stored, p->split, parts};
	char end = '\n';

	for (size_t i = 0; i < 3; i++) {
		if (value.len == 0 || !copy_until(value, end, lines[i]))
			return (false);
		value = skip(value, strlen(lines[i]) + 1);
		if (i == 0 && is_masked_key(key)) {
			value = skip(value, strlen(MASKED_VERSION));
			end = '\t';
		}
	}
	p->parts = strtoul(parts, NULL, 10);
	read_boots(p, value, end);
	return (true);
}

struct journal_end {
	struct bk_journal_position *position;
	size_t part_size;
};

static bool
on_journal_entry(void *arg, const struct bk_read_entry *entry)
{
	const struct journal_end *end = arg;
	struct bk_journal_position *p = end->position;
	char cursor[BK_CURSOR_SIZE];

	if (*p->split == '\0') {
		if (bk_journal_cursor(entry->payload, cursor))
			bk_journal_advance(p, cursor);
	} else if (entry->payload.len < end->part_size)
		bk_journal_advance(p, p->split);
	else
		p->parts += (size_t)entry->entry_id + 1;
	return (true);
}

enum bk_status
bk_journal_read_end(struct bk_reader *reader, struct bk_keyring *keyring,
    size_t part_size, struct bk_journal_position *p)
{
	const struct bk_ledger_meta *m = bk_reader_meta(reader);
	struct journal_end end = {p, part_size};
	struct bk_read_options options = {0};

	if (!read_key(p, bk_ledger_meta_custom(m, BK_JOURNAL_KEY)))
		return (BK_EBADMETA);
	if (m->last_entry < 0)
		return (BK_OK);
	if (bk_ledger_meta_custom(m, BK_ENCRYPT_MARK) != NULL &&
	    (options.keyring = keyring) == NULL)
		return (BK_ESEALED);
	/* The earlier entries only refine the rank, so they need not be readable. */
	if (*p->split == '\0' && m->last_entry > 0 &&
	    bk_reader_scan(reader, MAX(0, m->last_entry - RANK_MAX),
		m->last_entry - 1, &options, on_journal_entry, &end) != BK_OK)
		p->rank = 0;
	return (bk_reader_scan(reader, m->last_entry, m->last_entry, &options,
	    on_journal_entry, &end));
}

bool
bk_journal_read_carried(const struct bk_ledger_meta *m,
    struct bk_journal_position *p)
{
	const struct bk_custom *key =
	    bk_ledger_meta_custom(m, BK_JOURNAL_CARRIED_KEY);

	return (key != NULL && read_key(p, key));
}

/* The carried key always has version 1. A release that cannot read it would ignore it, and
 * store the whole journal again. */
static enum bk_status
carry_key(const struct bk_custom *key, struct bk_ledger_meta *next)
{
	struct bk_journal_position p;

	if (key != NULL && is_masked_key(key) && read_key(&p, key))
		return (write_key(next, BK_JOURNAL_CARRIED_KEY, &p, false));
	if (key != NULL &&
	    bk_ledger_meta_set_custom(next, BK_JOURNAL_CARRIED_KEY, key->value,
		key->len) != 0)
		return (BK_ENOMEM);
	return (BK_OK);
}

enum bk_status
bk_journal_carry(struct bk_client *c, int64_t id,
    const struct bk_ledger_meta *m, struct bk_keyring *keyring,
    struct bk_ledger_meta *next)
{
	const struct bk_custom *start =
	    bk_ledger_meta_custom(m, BK_JOURNAL_KEY);
	bool is_encrypted = bk_ledger_meta_custom(m, BK_ENCRYPT_MARK) != NULL;
	struct bk_journal_position *end;
	struct bk_reader *reader;
	enum bk_status status;

	if (bk_ledger_meta_custom(next, BK_JOURNAL_KEY) != NULL)
		return (BK_OK);
	if (start == NULL)
		return (
		    carry_key(bk_ledger_meta_custom(m, BK_JOURNAL_CARRIED_KEY),
			next));
	if (m->last_entry < 0)
		return (carry_key(start, next));
	if ((end = calloc(1, sizeof(*end))) == NULL)
		return (BK_ENOMEM);
	if ((status = bk_reader_open(c, id, NULL, &reader)) == BK_OK)
		status = bk_journal_read_end(reader, keyring,
		    BK_PAYLOAD_MAX - (is_encrypted ? BK_ENCRYPT_OVERHEAD : 0),
		    end);
	bk_reader_free(reader);
	/* An unreadable entry must not block the writer, except during an outage. The
	 * position at the ledger's start repeats entries, but omits none. */
	if (status == BK_OK)
		status = write_key(next, BK_JOURNAL_CARRIED_KEY, end, false);
	else if ((status = bk_placement_check_writable(c, m->ack_quorum)) ==
	    BK_OK)
		status = carry_key(start, next);
	free(end);
	return (status);
}

enum bk_status
bk_shipper_state_carry(struct bk_client *c, int64_t id,
    const struct bk_ledger_meta *m, struct bk_ledger_meta *next)
{
	const struct bk_custom *key = bk_ledger_meta_custom(m, BK_JOURNAL_KEY);
	enum bk_status status = carry_files(m, next);
	struct bk_journal_position p = {0};
	struct bk_reader *reader;

	if (status != BK_OK)
		return (status);
	if (key == NULL)
		return (bk_journal_carry(c, id, m, NULL, next));
	if ((status = bk_reader_open(c, id, NULL, &reader)) == BK_OK &&
	    (status = bk_journal_read_end(reader, NULL, 0, &p)) == BK_OK)
		status =
		    write_key(next, BK_JOURNAL_KEY, &p, is_masked_key(key));
	bk_reader_free(reader);
	return (status);
}
