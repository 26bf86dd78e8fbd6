/*
 * position.c - stores file positions in the custom metadata of ledgers.
 *
 * A position is one line of decimal numbers: the format version, and then the
 * members of struct position in their order.
 */
#include "bk-add/position.h"

#include "client/core/lost.h"

#include <inttypes.h>
#include <limits.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define PREFIX "bk.file."
#define SOURCE_KEY "bk.source"
#define VERSION 1
#define NFIELDS 16
/* The minimum number of fields in a stored position. The fields after these are
 * optional and default to 0. */
#define NREQUIRED 14
#define TEXT_MAX (NFIELDS * 21 + 1)
/* Maximum number of file positions that a new ledger inherits from the previous
 * one. If there are more, the position of the least recently modified file is
 * dropped; it remains in the older ledgers. */
#define CARRIED_MAX 64
/* A limit on offsets that keeps their sums from overflowing. */
#define OFFSET_MAX (INT64_MAX / 4)

void
sample_append(struct sample *s, struct bk_bytes bytes)
{
	size_t added = bytes.len < SAMPLE_MAX ? bytes.len : SAMPLE_MAX;
	size_t kept = s->len < SAMPLE_MAX - added ? s->len : SAMPLE_MAX - added;

	if (added == 0)
		return;
	memmove(s->data, s->data + s->len - kept, kept);
	memcpy(s->data + kept, bytes.data + bytes.len - added, added);
	s->len = kept + added;
	s->end += (int64_t)bytes.len;
}

bool
sample_read(struct sample *s, int fd, int64_t end, size_t len)
{
	s->end = end;
	s->len = len;
	return (pread(fd, s->data, len, end - (int64_t)len) == (ssize_t)len);
}

bool
sample_matches(const struct sample *s, int fd)
{
	struct sample now;

	return (sample_read(&now, fd, s->end, s->len) &&
	    memcmp(now.data, s->data, s->len) == 0);
}

static uint64_t
hash(const void *data, size_t len, const struct bk_encrypt_key *key)
{
	crypto_generichash_state state;
	uint8_t out[crypto_generichash_BYTES_MIN];

	(void)crypto_generichash_init(&state, key != NULL ? key->secret : NULL,
	    key != NULL ? sizeof(key->secret) : 0, sizeof(out));
	(void)crypto_generichash_update(&state, (const uint8_t *)PREFIX,
	    strlen(PREFIX));
	(void)crypto_generichash_update(&state, data, len);
	(void)crypto_generichash_final(&state, out, sizeof(out));
	return (bk_be64_get(out));
}

struct fingerprint
sample_fingerprint(const struct sample *s, const struct bk_encrypt_key *key)
{
	return ((struct fingerprint){s->end, (int64_t)s->len,
	    hash(s->data, s->len, key)});
}

void
position_key(const char *path, char key[POSITION_KEY_SIZE])
{
	char host[HOST_NAME_MAX + 1] = "", cwd[PATH_MAX] = "";
	char text[sizeof(host) + 2 * PATH_MAX + 2];

	(void)gethostname(host, sizeof(host) - 1);
	while (strncmp(path, "./", 2) == 0 && path[2] != '/')
		path += 2;
	if (*path != '/' && getcwd(cwd, sizeof(cwd)) == NULL)
		*cwd = '\0';
	(void)snprintf(text, sizeof(text), "%s:%s%s%s", host, cwd,
	    strlen(cwd) > 1 ? "/" : "", path);
	(void)snprintf(key, POSITION_KEY_SIZE, PREFIX "%016" PRIx64,
	    hash(text, strlen(text), NULL));
}

bool
position_is_key(const char *key)
{
	return (strncmp(key, PREFIX, strlen(PREFIX)) == 0 &&
	    strlen(key) < POSITION_KEY_SIZE);
}

bool
position_is_source(const struct bk_ledger_meta *m, const char *key)
{
	const struct bk_custom *c = bk_ledger_meta_custom(m, SOURCE_KEY);

	return (c != NULL &&
	    bk_bytes_equal((struct bk_bytes){c->value, c->len},
		bk_text_bytes(key)));
}

static enum bk_status
encode(struct bk_ledger_meta *m, const char *key, const struct position *p)
{
	const int64_t fields[NFIELDS] = {VERSION, (int64_t)p->id,
	    (int64_t)p->inode, p->mtime, p->offset, p->before_delim,
	    p->delim_len, p->key_id, p->head.end, p->head.len,
	    (int64_t)p->head.hash, p->last.end, p->last.len,
	    (int64_t)p->last.hash, (int64_t)p->previous_inode,
	    p->previous_size};
	char text[TEXT_MAX];
	size_t len = 0;

	for (size_t i = 0; i < NFIELDS; i++)
		len += (size_t)snprintf(text + len, sizeof(text) - len,
		    "%" PRId64 " ", fields[i]);
	return (bk_ledger_meta_set_custom(m, key, text, len - 1) == 0 ?
		BK_OK :
		BK_ENOMEM);
}

static bool
is_valid(const struct fingerprint *f)
{
	return (f->len >= 0 && f->len <= SAMPLE_MAX && f->end >= f->len);
}

static enum bk_status
decode(const struct bk_custom *c, struct position *p)
{
	char text[TEXT_MAX] = "", *at = text, *end;
	int64_t v[NFIELDS];

	if (c->len > 0)
		memcpy(text, c->value,
		    c->len < TEXT_MAX ? c->len : TEXT_MAX - 1);
	for (size_t i = 0; i < NFIELDS; i++, at = end) {
		v[i] = strtoll(at, &end, 10);
		if (end == at && i < NREQUIRED)
			return (BK_EBADMETA);
		if (v[0] != VERSION)
			return (BK_ENEWER);
	}
	*p = (struct position){(uint64_t)v[1], (uint64_t)v[2], v[3], v[4],
	    v[5] != 0, v[6], v[7], {v[8], v[9], (uint64_t)v[10]},
	    {v[11], v[12], (uint64_t)v[13]}, (uint64_t)v[14], v[15], false};
	return (p->offset >= 0 && p->offset <= OFFSET_MAX && p->delim_len > 0 &&
		    p->offset >= p->head.end - p->head.len &&
		    p->delim_len <= UINT8_MAX && is_valid(&p->head) &&
		    is_valid(&p->last) ?
		BK_OK :
		BK_EBADMETA);
}

enum bk_status
position_get(const struct bk_ledger_meta *m, const char *key,
    struct position *p)
{
	const struct bk_custom *c =
	    m != NULL ? bk_ledger_meta_custom(m, key) : NULL;
	enum bk_status status = c != NULL ? decode(c, p) : BK_ENOENTRY;
	int64_t bytes;

	if (status != BK_OK || !position_is_source(m, key) || m->last_entry < 0)
		return (status);
	p->repeats_ledger = bk_lost_length_is_unknown(m);
	if (p->repeats_ledger)
		return (BK_OK);
	if (m->last_entry > OFFSET_MAX / UINT8_MAX || m->length < 0 ||
	    m->length > OFFSET_MAX)
		return (BK_EBADMETA);
	bytes = m->length;
	if (bk_ledger_meta_custom(m, BK_ENCRYPT_MARK) != NULL)
		bytes -= (m->last_entry + 1) * BK_ENCRYPT_OVERHEAD;
	p->offset += bytes + m->last_entry * p->delim_len;
	p->before_delim = true;
	return (bytes < 0 ? BK_EBADMETA : BK_OK);
}

enum bk_status
position_set_source(struct bk_ledger_meta *m, const char *key,
    const struct position *p)
{
	if (bk_ledger_meta_set_custom(m, SOURCE_KEY, key, strlen(key)) != 0)
		return (BK_ENOMEM);
	return (encode(m, key, p));
}

enum bk_status
position_carry(const struct bk_ledger_meta *previous,
    struct bk_ledger_meta *next)
{
	enum bk_status status = BK_OK;
	const char *oldest = NULL;
	int64_t oldest_mtime = 0;
	size_t n = 0;
	struct position p;

	for (size_t i = 0;
	     previous != NULL && i < previous->ncustom && status == BK_OK;
	     i++) {
		const char *key = previous->custom[i].key;

		/* Skip a position that points to the start of `previous`
		 * because that ledger's length is unknown. A copy would lose
		 * the repeats_ledger flag, which is not saved in metadata.
		 * Without a copy, --resume searches back to `previous` and
		 * warns that it stores lines again. */
		if (!position_is_key(key) ||
		    position_get(previous, key, &p) != BK_OK ||
		    p.repeats_ledger)
			continue;
		if (n++ == 0 || p.mtime < oldest_mtime) {
			oldest = key;
			oldest_mtime = p.mtime;
		}
		status = encode(next, key, &p);
	}
	/* If the new ledger has more than CARRIED_MAX file positions, drop that
	 * of the least recently modified file. Each ledger adds at most one
	 * position, so dropping one is enough. */
	if (n > CARRIED_MAX)
		bk_ledger_meta_remove_custom(next, oldest);
	return (status);
}
