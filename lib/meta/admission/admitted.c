/* admitted.c - encodes, searches and changes a list of admitted keys in memory. */
#include "meta/admission/admitted.h"

#include "base/array.h"
#include "meta/codec/lines.h"

#include <assert.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#define KIND "bk-admitted"
#define LINE_SIZE (BK_ADMITTED_RIGHTS_MAX + 256)

void
bk_admitted_fini(struct bk_admitted *l)
{
	for (size_t i = 0; i < l->nkeys; i++)
		free(l->keys[i].rights);
	free(l->keys);
	free(l->revoked);
	*l = (struct bk_admitted){0};
}

const struct bk_admitted_key *
bk_admitted_find(const struct bk_admitted *l, const uint8_t key[BK_PUBLIC_KEY])
{
	for (size_t i = 0; i < l->nkeys; i++)
		if (memcmp(l->keys[i].key, key, BK_PUBLIC_KEY) == 0)
			return (&l->keys[i]);
	return (NULL);
}

const struct bk_admitted_key *
bk_admitted_newest(const struct bk_admitted *l, const char *name)
{
	for (size_t i = l->nkeys; i-- > 0;)
		if (strcmp(l->keys[i].name, name) == 0)
			return (&l->keys[i]);
	return (NULL);
}

const char *
bk_admitted_overlap(const struct bk_admitted *l, const char *name)
{
	for (size_t i = 0; i < l->nkeys; i++)
		if (strcmp(l->keys[i].name, name) != 0 &&
		    bk_own_logs_overlap(l->keys[i].name, name))
			return (l->keys[i].name);
	return (NULL);
}

static int
by_key(const void *a, const void *b)
{
	return (memcmp(a, b, BK_PUBLIC_KEY));
}

bool
bk_admitted_is_revoked(const struct bk_admitted *l,
    const uint8_t key[BK_PUBLIC_KEY])
{
	return (l->nrevoked > 0 &&
	    bsearch(key, l->revoked, l->nrevoked, sizeof(*l->revoked),
		by_key) != NULL);
}

enum bk_status
bk_admitted_add(struct bk_admitted *l, const char *name,
    const uint8_t key[BK_PUBLIC_KEY], const char *rights)
{
	struct bk_admitted_key k = {.rights = strdup(rights)};

	assert(!bk_admitted_is_revoked(l, key));
	memcpy(k.key, key, BK_PUBLIC_KEY);
	(void)snprintf(k.name, sizeof(k.name), "%s", name);
	if (k.rights == NULL || BK_ARRAY_GROW(l->keys, l->nkeys) == -1) {
		free(k.rights);
		return (BK_ENOMEM);
	}
	l->keys[l->nkeys++] = k;
	return (BK_OK);
}

enum bk_status
bk_admitted_set_rights(struct bk_admitted *l, const char *name,
    const char *rights, bool is_granted)
{
	for (size_t i = 0; i < l->nkeys; i++) {
		struct bk_admitted_key *k = &l->keys[i];
		char *copy;

		if (strcmp(k->name, name) != 0)
			continue;
		if ((copy = strdup(rights)) == NULL)
			return (BK_ENOMEM);
		free(k->rights);
		k->rights = copy;
		k->is_granted = is_granted;
	}
	return (BK_OK);
}

/* Record a revocation, and remove the key from the admitted ones. */
static enum bk_status
revoke_key(struct bk_admitted *l, struct bk_admitted_key k)
{
	const struct bk_admitted_key *admitted;
	size_t i;

	if (bk_admitted_is_revoked(l, k.key))
		return (BK_OK);
	if (BK_ARRAY_GROW(l->revoked, l->nrevoked) == -1)
		return (BK_ENOMEM);
	for (i = l->nrevoked++; i > 0 && by_key(&l->revoked[i - 1], &k) > 0;
	     i--)
		l->revoked[i] = l->revoked[i - 1];
	k.rights = NULL;
	l->revoked[i] = k;
	if ((admitted = bk_admitted_find(l, k.key)) != NULL) {
		i = (size_t)(admitted - l->keys);
		free(l->keys[i].rights);
		memmove(l->keys + i, l->keys + i + 1,
		    (--l->nkeys - i) * sizeof(k));
	}
	return (BK_OK);
}

enum bk_status
bk_admitted_revoke(struct bk_admitted *l, const char *name,
    const uint8_t *before)
{
	const struct bk_admitted_key *end =
	    before != NULL ? bk_admitted_find(l, before) : NULL;
	size_t i = end != NULL ? (size_t)(end - l->keys) : l->nkeys;
	enum bk_status status = BK_OK;

	if (before != NULL && end == NULL)
		return (BK_OK);
	while (status == BK_OK && i-- > 0)
		if (strcmp(l->keys[i].name, name) == 0)
			status = revoke_key(l, l->keys[i]);
	return (status);
}

enum bk_status
bk_admitted_take_revocations(struct bk_admitted *l,
    const struct bk_admitted *from)
{
	enum bk_status status = BK_OK;

	for (size_t i = 0; status == BK_OK && i < from->nrevoked; i++)
		status = revoke_key(l, from->revoked[i]);
	return (status);
}

enum bk_status
bk_admitted_encode(const struct bk_admitted *l, struct bk_buf *out)
{
	char key[BK_PUBLIC_KEY_TEXT];
	int r = bk_buf_printf(out, KIND " " BK_LINES_VERSION "\n");

	for (size_t i = 0; r == 0 && i < l->nrevoked; i++) {
		bk_public_key_print(l->revoked[i].key, key);
		r = bk_buf_printf(out, "revoked %s %s\n", l->revoked[i].name,
		    key);
	}
	for (size_t i = 0; r == 0 && i < l->nkeys; i++) {
		bk_public_key_print(l->keys[i].key, key);
		r = bk_buf_printf(out, "key %s %s %s\n", l->keys[i].name, key,
		    l->keys[i].rights);
	}
	return (r == 0 ? BK_OK : BK_ENOMEM);
}

/* Unlike bk_public_key_parse(), this skips the costly check of the point on the curve.
 * A key is checked once, when it is admitted. */
static bool
decode_key(const char *text, uint8_t key[BK_PUBLIC_KEY])
{
	size_t len;

	return (sodium_base642bin(key, BK_PUBLIC_KEY, text, strlen(text), NULL,
		    &len, NULL, sodium_base64_VARIANT_ORIGINAL) == 0 &&
	    len == BK_PUBLIC_KEY);
}

/* The rights are not parsed here, so that a right of a later release cannot keep a
 * daemon from applying the revocations. `rest` is NULL for a malformed line. */
static enum bk_status
decode_line(struct bk_admitted *l, const char *kind, char *rest)
{
	const char *name = strsep(&rest, " "), *key = strsep(&rest, " ");
	struct bk_admitted_key k = {0};

	if (key == NULL || !bk_host_name_valid(name) || !decode_key(key, k.key))
		return (BK_EBADMETA);
	(void)snprintf(k.name, sizeof(k.name), "%s", name);
	if (strcmp(kind, "revoked") == 0)
		return (revoke_key(l, k));
	if (strcmp(kind, "key") != 0 || rest == NULL)
		return (BK_EBADMETA);
	return (bk_admitted_is_revoked(l, k.key) ?
		BK_OK :
		bk_admitted_add(l, name, k.key, rest));
}

enum bk_status
bk_admitted_decode(struct bk_bytes text, struct bk_admitted *l)
{
	enum bk_status status = bk_lines_open(&text, KIND);
	char line[LINE_SIZE];

	*l = (struct bk_admitted){0};
	while (status == BK_OK && text.len > 0)
		status = decode_line(l, line,
		    bk_line_value(&text, line, sizeof(line)));
	if (status != BK_OK)
		bk_admitted_fini(l);
	return (status);
}

enum bk_status
bk_admitted_merge(struct bk_admitted *l, const struct bk_admitted *saved)
{
	enum bk_status status = bk_admitted_take_revocations(l, saved);
	size_t ncurrent = l->nkeys;

	for (size_t i = 0; status == BK_OK && i < saved->nkeys; i++) {
		const struct bk_admitted current = {.keys = l->keys,
		    .nkeys = ncurrent};
		const struct bk_admitted_key *k = &saved->keys[i];

		if (!bk_admitted_is_revoked(l, k->key) &&
		    bk_admitted_find(&current, k->key) == NULL &&
		    bk_admitted_newest(&current, k->name) == NULL &&
		    bk_admitted_overlap(&current, k->name) == NULL) {
			status = bk_admitted_add(l, k->name, k->key, k->rights);
			if (status == BK_OK)
				l->keys[l->nkeys - 1].is_granted =
				    k->is_granted;
		}
	}
	return (status);
}
