/*
 * chain_codec.c - encode and decode the metadata nodes of named logs, build
 * their paths, and validate log names.
 */
#include "meta/chain/chain.h"
#include "meta/codec/lines.h"
#include "meta/codec/read_back.h"
#include "meta/ledger/tree.h"

#include <assert.h>
#include <bsd/string.h>
#include <errno.h>
#include <inttypes.h>
#include <stddef.h>
#include <string.h>

#define CHAIN_KIND "bkchain"
#define LAGGED_VERSION "2"
#define PAGE_KIND "bkpage"
#define LINE_MAX_LEN 400
#define TRUNCATED "-"

enum field_type { FIELD_I32, FIELD_I64, FIELD_U64 };

static const struct field {
	const char *key;
	enum field_type type;
	size_t offset;
} fields[] = {
    {"id", FIELD_I64, offsetof(struct bk_chain, id)},
    {"epoch", FIELD_U64, offsetof(struct bk_chain, epoch)},
    {"first", FIELD_U64, offsetof(struct bk_chain, first)},
    {"undeleted", FIELD_U64, offsetof(struct bk_chain, undeleted)},
    {"count", FIELD_U64, offsetof(struct bk_chain, count)},
    {"ensemble-size", FIELD_I32, offsetof(struct bk_chain, ensemble_size)},
    {"write-quorum", FIELD_I32, offsetof(struct bk_chain, write_quorum)},
    {"ack-quorum", FIELD_I32, offsetof(struct bk_chain, ack_quorum)},
    {"allow-degraded", FIELD_I32, offsetof(struct bk_chain, allow_degraded)},
    {"deleted-ms", FIELD_I64, offsetof(struct bk_chain, deleted_ms)},
    {"keep-age-ms", FIELD_I64, offsetof(struct bk_chain, keep_age_ms)},
    {"keep-bytes", FIELD_I64, offsetof(struct bk_chain, keep_bytes)},
    {"keep-count", FIELD_I64, offsetof(struct bk_chain, keep_count)},
    {"roll-bytes", FIELD_I64, offsetof(struct bk_chain, roll_bytes)},
    {"roll-age-ms", FIELD_I64, offsetof(struct bk_chain, roll_age_ms)},
    {"roll-requested", FIELD_I32, offsetof(struct bk_chain, roll_requested)},
    {"restored", FIELD_U64, offsetof(struct bk_chain, restored)},
    {"total-from", FIELD_U64, offsetof(struct bk_chain, total.from)},
    {"total-to", FIELD_U64, offsetof(struct bk_chain, total.to)},
    {"total-bytes", FIELD_I64, offsetof(struct bk_chain, total.bytes)},
};

#define NFIELDS (sizeof(fields) / sizeof(*fields))

static const char *const states[] = {
    [BK_CHAIN_WRITING] = "writing",
    [BK_CHAIN_ENDED] = "ended",
    [BK_CHAIN_DELETED] = "deleted",
};

static bool
lock_owner_valid(const char *lock_owner)
{
	for (; *lock_owner != '\0'; lock_owner++)
		if ((unsigned char)*lock_owner < ' ' || *lock_owner == 0x7f)
			return (false);
	return (true);
}

static int
put_field(const struct bk_chain *c, const struct field *f, struct bk_buf *out)
{
	const char *at = (const char *)c + f->offset;
	int64_t v;

	/* An unsigned value above INT64_MAX becomes negative, which the decoder
	 * refuses. */
	v = f->type == FIELD_I32 ? *(const int32_t *)at : *(const int64_t *)at;
	if (v == 0 && f->offset != offsetof(struct bk_chain, id))
		return (0);
	return (bk_buf_printf(out, "%s %" PRId64 "\n", f->key, v));
}

static int
put_chain(const struct bk_chain *c, struct bk_buf *out)
{
	if (bk_buf_printf(out, CHAIN_KIND " %s\nstate %s\n",
		c->is_lagged ? LAGGED_VERSION : BK_LINES_VERSION,
		states[c->state]) != 0)
		return (-1);
	for (size_t i = 0; i < NFIELDS; i++)
		if (put_field(c, &fields[i], out) != 0)
			return (-1);
	if (c->lock_owner[0] == '\0')
		return (0);
	return (bk_buf_printf(out, "holder %s\n", c->lock_owner));
}

static enum bk_status
try_chain(struct bk_bytes data)
{
	struct bk_chain c;

	return (bk_chain_decode(data, &c));
}

int
bk_chain_encode(const struct bk_chain *c, struct bk_buf *out)
{
	size_t before = bk_buf_len(out);

	/* A newline in the lock owner would be read as the start of another field. */
	if (!lock_owner_valid(c->lock_owner) || c->state < BK_CHAIN_WRITING ||
	    c->state > BK_CHAIN_DELETED) {
		errno = EINVAL;
		return (-1);
	}
	return (bk_read_back(out, before, put_chain(c, out), try_chain));
}

static bool
parse_number(struct bk_chain *c, const struct field *f, const char *value)
{
	char *at = (char *)c + f->offset;
	int64_t v = bk_digits_value(value);

	if (v < 0 || (f->type == FIELD_I32 && v > INT32_MAX))
		return (false);
	if (f->type == FIELD_I32)
		*(int32_t *)at = (int32_t)v;
	else
		*(int64_t *)at = v;
	return (true);
}

static bool
parse_state(struct bk_chain *c, const char *value)
{
	for (int i = BK_CHAIN_WRITING; i <= BK_CHAIN_DELETED; i++) {
		if (strcmp(states[i], value) == 0) {
			c->state = (enum bk_chain_state)i;
			return (true);
		}
	}
	return (false);
}

static bool
parse_field(struct bk_chain *c, const char *key, const char *value)
{
	if (strcmp(key, "state") == 0)
		return (parse_state(c, value));
	if (strcmp(key, "holder") == 0)
		return (lock_owner_valid(value) &&
		    strlcpy(c->lock_owner, value, sizeof(c->lock_owner)) <
			sizeof(c->lock_owner));
	for (size_t i = 0; i < NFIELDS; i++)
		if (strcmp(key, fields[i].key) == 0)
			return (parse_number(c, &fields[i], value));
	return (true);
}

enum bk_status
bk_chain_decode(struct bk_bytes data, struct bk_chain *c)
{
	struct bk_bytes head = data;
	enum bk_status status = bk_lines_open(&data, CHAIN_KIND);
	char line[LINE_MAX_LEN];
	char *value;

	*c = (struct bk_chain){.id = -1};
	c->is_lagged = bk_line_take(&head, line, sizeof(line)) &&
	    strcmp(line, CHAIN_KIND " " LAGGED_VERSION) == 0;
	if (status != BK_OK && !c->is_lagged)
		return (status);
	while (data.len > 0) {
		value = bk_line_value(&data, line, sizeof(line));
		if (value == NULL)
			return (BK_EBADMETA);
		if (!parse_field(c, line, value))
			return (BK_EBADMETA);
	}
	if (c->id < 0 || c->state == 0 || c->first > c->count)
		return (BK_EBADMETA);
	if (c->undeleted > c->first)
		c->undeleted = c->first;
	return (BK_OK);
}

int
bk_chain_page_encode(const struct bk_chain_page *p, struct bk_buf *out)
{
	size_t before = bk_buf_len(out);
	int rc = bk_buf_printf(out, PAGE_KIND " " BK_LINES_VERSION "\n");

	/* The decoder accepts any ids, so the page need not be read back. */
	assert(p->n <= BK_CHAIN_PAGE);
	for (size_t i = 0; i < p->n && rc == 0; i++) {
		if (p->ledgers[i] < 0)
			rc = bk_buf_printf(out, TRUNCATED "\n");
		else
			rc = bk_buf_printf(out, "%" PRId64 "\n", p->ledgers[i]);
	}
	if (rc != 0)
		out->end = out->start + before;
	return (rc);
}

enum bk_status
bk_chain_page_decode(struct bk_bytes data, struct bk_chain_page *p)
{
	enum bk_status status = bk_lines_open(&data, PAGE_KIND);
	char line[LINE_MAX_LEN];
	int64_t id;

	p->n = 0;
	if (status != BK_OK)
		return (status);
	while (data.len > 0) {
		if (p->n == BK_CHAIN_PAGE ||
		    !bk_line_take(&data, line, sizeof(line)))
			return (BK_EBADMETA);
		id = bk_digits_value(line);
		if (id < 0 && strcmp(line, TRUNCATED) != 0)
			return (BK_EBADMETA);
		p->ledgers[p->n++] = id;
	}
	return (BK_OK);
}

static bool
is_name_byte(unsigned char c)
{
	return ((c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') ||
	    (c >= 'A' && c <= 'Z') || c == '.' || c == '_' || c == '-' ||
	    c > 0x7f);
}

bool
bk_named_log_valid(const char *name)
{
	size_t len = strlen(name);
	char path[BK_NAME_MAX + 2];

	if (len == 0 || len > BK_NAME_MAX || name[0] == '.' || name[0] == '-' ||
	    strspn(name, "0123456789") == len)
		return (false);
	for (const char *p = name; *p != '\0'; p++)
		if (!is_name_byte((unsigned char)*p))
			return (false);
	/* Turn the name into a path, so that bk_meta_path_valid() can validate
	 * its UTF-8. */
	path[0] = '/';
	memcpy(path + 1, name, len + 1);
	return (bk_meta_path_valid(path));
}

static int
path_result(const char *path)
{
	return (path[0] != '\0' ? 0 : -1);
}

int
bk_chain_root(const struct bk_tree *t, char path[BK_PATH_MAX + 1])
{
	bk_tree_path(t, path, "-bk");
	return (path_result(path));
}

int
bk_named_log_path(const struct bk_tree *t, const char *name,
    char path[BK_PATH_MAX + 1])
{
	bk_tree_path(t, path, "-bk/names/%s", name);
	return (path_result(path));
}

int
bk_chain_path(const struct bk_tree *t, int64_t chain_id,
    char path[BK_PATH_MAX + 1])
{
	bk_tree_path(t, path, "-bk/chains/%" PRId64, chain_id);
	return (path_result(path));
}

int
bk_chain_page_path(const struct bk_tree *t, int64_t chain_id, uint64_t page,
    char path[BK_PATH_MAX + 1])
{
	bk_tree_path(t, path, "-bk/chains/%" PRId64 "/p%010" PRIu64, chain_id,
	    page);
	return (path_result(path));
}

int
bk_chain_lock_path(const struct bk_tree *t, int64_t chain_id,
    char path[BK_PATH_MAX + 1])
{
	bk_tree_path(t, path, "-bk/chains/%" PRId64 "/holder", chain_id);
	return (path_result(path));
}
