/* ledger.c - lists and reads the ledgers of a runtime's cluster. */
#include "bk-ledger/common/ledger/ledger.h"

#include "client/name/named_log.h"
#include "meta/ledger/all_ledgers.h"

#include <sysexits.h>

enum bk_status
ledger_list_all(struct bk_runtime *s, int64_t **ids, size_t *n)
{
	enum bk_status status = bk_all_ledgers(&s->tree, ids, n);

	/* The parent node of the ledgers existed when the runtime was opened,
	 * so its absence now means that the metadata is damaged. */
	return (status == BK_ENONODE ? BK_EBADMETA : status);
}

int
ledger_id_compare(const void *a, const void *b)
{
	const int64_t *x = a, *y = b;

	return ((*x > *y) - (*x < *y));
}

enum bk_status
ledger_read(struct bk_runtime *s, int64_t ledger_id, struct bk_ledger_meta *m,
    int32_t *version)
{
	return (bk_ledger_read(&s->tree, ledger_id, BK_NO_WATCH, m, version));
}

struct each {
	ledger_visitor *fn;
	void *arg;
	int code;
};

static enum bk_status
visit(void *arg, struct bk_visit *v)
{
	struct each *e = arg;

	if (v->status == BK_OK)
		e->fn(e->arg, v->id, &v->meta);
	else if (v->status != BK_ENOLEDGER)
		e->code =
		    bk_runtime_fail(v->status, "ledger %lld", (long long)v->id);
	return (BK_OK);
}

int
ledger_read_each(struct bk_runtime *s, const int64_t *ids, size_t n,
    ledger_visitor *fn, void *arg)
{
	struct each e = {fn, arg, EX_OK};
	enum bk_status status = bk_ledgers_visit(&s->tree, ids, n, visit, &e);

	if (status != BK_OK)
		return (bk_runtime_fail(status, "cannot read ledger metadata"));
	return (e.code);
}
