/* ledger_meta.c - create, query and modify ledger metadata in memory. */
#include "meta/codec/ledger_meta.h"
#include "base/array.h"
#include "base/lower_bound.h"
#include "meta/codec/ledger_meta_codec.h"

#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Return a NUL-terminated copy of len bytes, or NULL when out of memory. */
static uint8_t *
copy_bytes(const void *data, size_t len)
{
	uint8_t *copy = malloc(len + 1);

	if (copy == NULL)
		return (NULL);
	if (len > 0)
		memcpy(copy, data, len);
	copy[len] = '\0';
	return (copy);
}

void
bk_ledger_meta_init(struct bk_ledger_meta *m)
{
	*m = (struct bk_ledger_meta){
	    .format = 3,
	    .state = BK_LEDGER_OPEN,
	    .last_entry = -1,
	    .digest = BK_DIGEST_CRC32C,
	    .has_password = true,
	};
}

static void
free_fragment(struct bk_fragment *s, int32_t n)
{
	for (int32_t i = 0; i < n; i++)
		free(s->bookies[i]);
	free(s->bookies);
}

void
bk_ledger_meta_clear_fragments(struct bk_ledger_meta *m)
{
	for (size_t i = 0; i < m->nfragments; i++)
		free_fragment(&m->fragments[i], m->ensemble_size);
	free(m->fragments);
	m->fragments = NULL;
	m->nfragments = 0;
}

void
bk_ledger_meta_fini(struct bk_ledger_meta *m)
{
	bk_ledger_meta_clear_fragments(m);
	for (size_t i = 0; i < m->ncustom; i++) {
		free(m->custom[i].key);
		free(m->custom[i].value);
	}
	free(m->custom);
	free(m->password);
	bk_ledger_meta_init(m);
}

int
bk_ledger_meta_copy(struct bk_ledger_meta *dst,
    const struct bk_ledger_meta *src)
{
	*dst = *src;
	dst->password = NULL;
	dst->password_len = 0;
	dst->fragments = NULL;
	dst->nfragments = 0;
	dst->custom = NULL;
	dst->ncustom = 0;
	if (bk_ledger_meta_set_password(dst, src->password,
		src->password_len) != 0)
		goto fail;
	dst->has_password = src->has_password;
	for (size_t i = 0; i < src->nfragments; i++)
		if (bk_ledger_meta_append(dst, src->fragments[i].first_entry,
			(const char *const *)src->fragments[i].bookies) != 0)
			goto fail;
	for (size_t i = 0; i < src->ncustom; i++)
		if (bk_ledger_meta_set_custom(dst, src->custom[i].key,
			src->custom[i].value, src->custom[i].len) != 0)
			goto fail;
	return (0);
fail:
	bk_ledger_meta_fini(dst);
	return (-1);
}

struct bk_fragment *
bk_ledger_meta_add_fragment(struct bk_ledger_meta *m, int64_t first_entry,
    size_t n)
{
	struct bk_fragment *s;

	if (BK_ARRAY_GROW(m->fragments, m->nfragments) != 0)
		return (NULL);
	s = &m->fragments[m->nfragments];
	s->first_entry = first_entry;
	if ((s->bookies = calloc(n > 0 ? n : 1, sizeof(*s->bookies))) == NULL)
		return (NULL);
	m->nfragments++;
	return (s);
}

int
bk_ledger_meta_append(struct bk_ledger_meta *m, int64_t first_entry,
    const char *const *bookies)
{
	size_t n = (size_t)m->ensemble_size;
	struct bk_fragment *s;

	if (m->nfragments > 0 &&
	    first_entry <= m->fragments[m->nfragments - 1].first_entry) {
		errno = EINVAL;
		return (-1);
	}
	if ((s = bk_ledger_meta_add_fragment(m, first_entry, n)) == NULL)
		return (-1);
	for (size_t i = 0; i < n; i++)
		if ((s->bookies[i] = strdup(bookies[i])) == NULL)
			goto fail;
	return (0);
fail:
	free_fragment(s, m->ensemble_size);
	m->nfragments--;
	return (-1);
}

int
bk_ledger_meta_replace(struct bk_ledger_meta *m, size_t fragment, int position,
    const char *bookie)
{
	char **slot = &m->fragments[fragment].bookies[position];
	char *copy = strdup(bookie);

	if (copy == NULL)
		return (-1);
	free(*slot);
	*slot = copy;
	return (0);
}

int
bk_ledger_meta_enlarge(struct bk_ledger_meta *m, int n,
    const char *const *bookies)
{
	struct bk_ledger_meta other = {.ensemble_size = m->ensemble_size + n};
	const char *members[BK_ENSEMBLE_MAX];
	int rc = 0;

	assert(n > 0 && other.ensemble_size <= BK_ENSEMBLE_MAX);
	for (size_t f = 0; f < m->nfragments && rc == 0; f++) {
		for (int i = 0; i < other.ensemble_size; i++)
			members[i] = i < m->ensemble_size ?
			    m->fragments[f].bookies[i] :
			    *bookies++;
		rc = bk_ledger_meta_append(&other, m->fragments[f].first_entry,
		    members);
	}
	if (rc == 0) {
		struct bk_fragment *enlarged = other.fragments;

		other.fragments = m->fragments;
		other.ensemble_size = m->ensemble_size;
		m->fragments = enlarged;
		m->ensemble_size += n;
	}
	bk_ledger_meta_fini(&other);
	return (rc);
}

size_t
bk_ledger_meta_find_fragment(const struct bk_ledger_meta *m, int64_t entry)
{
	size_t next = BK_LOWER_BOUND(i, 0, m->nfragments,
	    m->fragments[i].first_entry <= entry);

	return (next > 0 ? next - 1 : 0);
}

bool
bk_fragment_needed(const struct bk_ledger_meta *m, size_t fragment)
{
	return (fragment + 1 < m->nfragments || m->state != BK_LEDGER_CLOSED ||
	    m->fragments[fragment].first_entry <= m->last_entry);
}

bool
bk_fragment_has_bookie(const struct bk_ledger_meta *m,
    const struct bk_fragment *s, const char *bookie)
{
	for (int32_t i = 0; i < m->ensemble_size; i++)
		if (strcmp(s->bookies[i], bookie) == 0)
			return (true);
	return (false);
}

bool
bk_ledger_meta_needs_bookie(const struct bk_ledger_meta *m, const char *bookie)
{
	for (size_t i = 0; i < m->nfragments; i++)
		if (bk_fragment_needed(m, i) &&
		    bk_fragment_has_bookie(m, &m->fragments[i], bookie))
			return (true);
	return (false);
}

bool
bk_ledger_meta_same_ensembles(const struct bk_ledger_meta *a,
    const struct bk_ledger_meta *b)
{
	if (a->nfragments != b->nfragments ||
	    a->ensemble_size != b->ensemble_size)
		return (false);
	for (size_t i = 0; i < a->nfragments; i++)
		for (int p = 0; p < a->ensemble_size; p++)
			if (strcmp(a->fragments[i].bookies[p],
				b->fragments[i].bookies[p]) != 0)
				return (false);
	return (true);
}

bool
bk_ledger_meta_has_bookie(const struct bk_ledger_meta *m, const char *bookie)
{
	for (size_t i = 0; i < m->nfragments; i++)
		if (bk_fragment_has_bookie(m, &m->fragments[i], bookie))
			return (true);
	return (false);
}

const struct bk_custom *
bk_ledger_meta_custom(const struct bk_ledger_meta *m, const char *key)
{
	for (size_t i = 0; i < m->ncustom; i++)
		if (strcmp(m->custom[i].key, key) == 0)
			return (&m->custom[i]);
	return (NULL);
}

/* Append a custom metadata key with no value. Return NULL and set errno on
 * error. */
static struct bk_custom *
add_custom(struct bk_ledger_meta *m, const char *key)
{
	struct bk_custom *pair;

	if (m->ncustom == BK_CUSTOM_MAX) {
		errno = E2BIG;
		return (NULL);
	}
	if (BK_ARRAY_GROW(m->custom, m->ncustom) != 0)
		return (NULL);
	pair = &m->custom[m->ncustom];
	*pair = (struct bk_custom){.key = strdup(key)};
	if (pair->key == NULL)
		return (NULL);
	m->ncustom++;
	return (pair);
}

void
bk_ledger_meta_remove_custom(struct bk_ledger_meta *m, const char *key)
{
	const struct bk_custom *c = bk_ledger_meta_custom(m, key);

	if (c == NULL)
		return;
	free(c->key);
	free(c->value);
	m->custom[c - m->custom] = m->custom[--m->ncustom];
}

int
bk_ledger_meta_set_custom(struct bk_ledger_meta *m, const char *key,
    const void *value, size_t len)
{
	uint8_t *copy = copy_bytes(value, len);
	struct bk_custom *pair;

	if (copy == NULL)
		return (-1);
	pair = (struct bk_custom *)bk_ledger_meta_custom(m, key);
	if (pair == NULL && (pair = add_custom(m, key)) == NULL) {
		free(copy);
		return (-1);
	}
	free(pair->value);
	pair->value = copy;
	pair->len = len;
	return (0);
}

int64_t
bk_ledger_meta_number(const struct bk_ledger_meta *m, const char *key)
{
	const struct bk_custom *c = bk_ledger_meta_custom(m, key);
	int64_t n = 0;

	if (c == NULL || c->len == 0)
		return (-1);
	for (size_t i = 0; i < c->len; i++) {
		int digit = c->value[i] - '0';

		if (digit < 0 || digit > 9 || n > (INT64_MAX - digit) / 10)
			return (-1);
		n = n * 10 + digit;
	}
	return (n);
}

int
bk_ledger_meta_set_number(struct bk_ledger_meta *m, const char *key, int64_t n)
{
	char text[24];

	(void)snprintf(text, sizeof(text), "%" PRId64, n);
	return (bk_ledger_meta_set_custom(m, key, text, strlen(text)));
}

int
bk_ledger_meta_set_password(struct bk_ledger_meta *m, const void *password,
    size_t len)
{
	uint8_t *copy;

	if (len > BK_PASSWORD_MAX) {
		errno = E2BIG;
		return (-1);
	}
	if ((copy = copy_bytes(password, len)) == NULL)
		return (-1);
	free(m->password);
	m->password = copy;
	m->password_len = len;
	m->has_password = true;
	return (0);
}

const char *
bk_ledger_state_name(enum bk_ledger_state state)
{
	switch (state) {
	case BK_LEDGER_OPEN:
		return ("OPEN");
	case BK_LEDGER_IN_RECOVERY:
		return ("IN_RECOVERY");
	case BK_LEDGER_CLOSED:
		return ("CLOSED");
	}
	return ("unknown");
}
