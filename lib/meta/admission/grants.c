/* grants.c - records which machines have got their rights from "admit" since the last restore. */
#include "meta/admission/admitted.h"

#include "base/array.h"
#include "meta/codec/lines.h"

#include <inttypes.h>
#include <stdlib.h>

#define KIND "bk-admitted-grants"

struct name {
	char text[BK_HOST_MAX + 1];
};

enum bk_status
bk_grants_encode(const struct bk_admitted *l, struct bk_buf *out)
{
	int r = bk_buf_printf(out,
	    KIND " " BK_LINES_VERSION "\nrestores %" PRId64 "\n", l->restores);

	for (size_t i = 0; r == 0 && i < l->nkeys; i++)
		if (l->keys[i].is_granted)
			r = bk_buf_printf(out, "%s\n", l->keys[i].name);
	return (r == 0 ? BK_OK : BK_ENOMEM);
}

static int
by_name(const void *a, const void *b)
{
	return (strcmp(a, b));
}

enum bk_status
bk_grants_decode(struct bk_bytes text, struct bk_admitted *l)
{
	struct name *names = NULL, name;
	const char *restores;
	char line[32];
	size_t n = 0;

	if (bk_lines_open(&text, KIND) != BK_OK ||
	    (restores = bk_line_value(&text, line, sizeof(line))) == NULL)
		return (BK_OK);
	l->restores = bk_digits_value(restores);
	while (bk_line_take(&text, name.text, sizeof(name.text))) {
		if (BK_ARRAY_GROW(names, n) == -1) {
			free(names);
			return (BK_ENOMEM);
		}
		names[n++] = name;
	}
	if (names == NULL)
		return (BK_OK);
	qsort(names, n, sizeof(*names), by_name);
	for (size_t i = 0; i < l->nkeys; i++)
		l->keys[i].is_granted = bsearch(l->keys[i].name, names, n,
					    sizeof(*names), by_name) != NULL;
	free(names);
	return (BK_OK);
}

void
bk_grants_forget(struct bk_admitted *l)
{
	for (size_t i = 0; i < l->nkeys; i++)
		l->keys[i].is_granted = false;
}

enum bk_status
bk_grants_take(struct bk_admitted *l, const struct bk_admitted *from)
{
	for (size_t i = 0; i < l->nkeys; i++) {
		struct bk_admitted_key *k = &l->keys[i];
		const struct bk_admitted_key *theirs =
		    bk_admitted_newest(from, k->name);

		if (theirs != NULL && theirs->is_granted &&
		    bk_admitted_set_rights(l, k->name, theirs->rights, true) !=
			BK_OK)
			return (BK_ENOMEM);
	}
	return (BK_OK);
}
