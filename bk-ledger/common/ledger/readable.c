/* readable.c - finds the ledgers whose entries this program may read. */
#include "bk-ledger/common/ledger/readable.h"

#include "base/xalloc.h"
#include "bk-ledger/common/ledger/ledger.h"
#include "connect/rights.h"
#include "meta/hub/hub_tree.h"
#include "meta/ledger/all_ledgers.h"

#include <stdlib.h>

/* The bookies are asked once. */
static bool
is_barred_from_hubs(struct bk_runtime *s)
{
	static bool has_asked, is_barred;

	if (!has_asked)
		is_barred = bk_is_barred_from_hubs(s);
	has_asked = true;
	return (is_barred);
}

bool
readable_is_barred(struct bk_runtime *s, const struct bk_ledger_meta *m)
{
	return (bk_ledger_meta_custom(m, BK_SHARD_KEY) != NULL &&
	    is_barred_from_hubs(s));
}

struct selection {
	struct bk_runtime *s;
	int64_t *ids;
	size_t n;
};

/* A ledger with unreadable metadata stays, so that the command reports it. */
static enum bk_status
select_ledger(void *arg, struct bk_visit *v)
{
	struct selection *k = arg;

	if (v->status != BK_OK || !readable_is_barred(k->s, &v->meta))
		k->ids[k->n++] = v->id;
	return (BK_OK);
}

enum bk_status
readable_list_all(struct bk_runtime *s, int64_t **ids, size_t *n)
{
	enum bk_status status = ledger_list_all(s, ids, n);
	struct selection k = {.s = s};

	if (status != BK_OK || *n == 0 || !is_barred_from_hubs(s))
		return (status);
	k.ids = xcalloc(*n, sizeof(*k.ids));
	status = bk_ledgers_visit(&s->tree, *ids, *n, select_ledger, &k);
	free(*ids);
	if (status != BK_OK) {
		free(k.ids);
		k = (struct selection){};
	}
	*ids = k.ids;
	*n = k.n;
	return (status);
}
