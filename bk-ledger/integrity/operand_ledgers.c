/* operand_ledgers.c - collects the ledger ids of the operands, and removes duplicates. */
#include "bk-ledger/integrity/operand_ledgers.h"

#include "bk-ledger/common/command/operand.h"
#include "bk-ledger/common/ledger/ledger.h"
#include "bk-ledger/common/ledger/named_log.h"

#include "base/xalloc.h"

#include <stdlib.h>
#include <sysexits.h>

struct id_list {
	int64_t *ids;
	size_t n, capacity;
};

static void
add_ids(struct id_list *l, const int64_t *ids, size_t n)
{
	XARRAY_RESERVE(l->ids, l->capacity, l->n + n);
	for (size_t i = 0; i < n; i++)
		l->ids[l->n++] = ids[i];
}

static int
add_named_log(struct bk_runtime *s, const char *name, struct id_list *l)
{
	enum bk_status status;
	int64_t *ids;
	size_t n;

	if ((status = named_log_ledger_ids(s, name, &ids, &n)) == BK_OK) {
		add_ids(l, ids, n);
		free(ids);
	}
	return (status == BK_OK ? EX_OK : bk_runtime_fail(status, "%s", name));
}

static int
add_operand(struct bk_runtime *s, const char *operand, struct id_list *l)
{
	struct bk_operand t = bk_operand_require(operand);
	struct bk_ledger_meta m;
	enum bk_status status;

	if (t.is_name)
		return (add_named_log(s, t.text, l));
	if ((status = ledger_read(s, t.ledger_id, &m, NULL)) == BK_OK) {
		bk_ledger_meta_fini(&m);
		add_ids(l, &t.ledger_id, 1);
	}
	return (status == BK_OK ?
		EX_OK :
		bk_runtime_fail(status, "ledger %s", operand));
}

int
operand_ledgers_list(struct bk_runtime *s, char *const *operands, int noperands,
    int64_t **ids, size_t *n)
{
	struct id_list l = {0};
	int result = EX_OK, code;

	for (int i = 0; i < noperands; i++)
		if ((code = add_operand(s, operands[i], &l)) != EX_OK)
			result = code;
	if (l.n > 0)
		qsort(l.ids, l.n, sizeof(*l.ids), ledger_id_compare);
	*ids = l.ids;
	*n = 0;
	for (size_t i = 0; i < l.n; i++)
		if (*n == 0 || l.ids[i] != l.ids[*n - 1])
			l.ids[(*n)++] = l.ids[i];
	return (result);
}
