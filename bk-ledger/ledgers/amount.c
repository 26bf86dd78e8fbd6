/* amount.c - adds up the ledgers, entries and bytes that a command deletes. */
#include "bk-ledger/ledgers/amount.h"

#include "bk-ledger/common/ledger/ledger.h"
#include "bk-ledger/common/ledger/ledger_size.h"

#include "base/saturate.h"
#include "config/opt/opt.h"

#include <inttypes.h>
#include <stdio.h>

void
amount_add(struct amount *a, struct bk_runtime *s, int64_t ledger_id)
{
	struct ledger_size size;
	struct bk_ledger_meta m;

	a->ledgers++;
	if (ledger_read(s, ledger_id, &m, NULL) != BK_OK) {
		a->is_partial = true;
		return;
	}
	size = ledger_size_of(ledger_id, &m);
	bk_ledger_meta_fini(&m);
	/* After one failure, do not wait for the bookies again. */
	if (size.is_open && !a->is_partial &&
	    (s->registry == NULL || ledger_size_measure(s, &size) != BK_OK))
		a->is_partial = true;
	a->is_partial |= size.is_false;
	bk_add_saturated(&a->entries, size.is_false ? 0 : size.entries);
	bk_add_saturated(&a->bytes, size.length);
}

const char *
amount_text(const struct amount *a)
{
	static char text[128];
	char bytes[16];

	bk_human_size(a->bytes, bytes);
	(void)snprintf(text, sizeof(text),
	    "%" PRId64 " ledger%s with %s%" PRId64 " %s, %s", a->ledgers,
	    a->ledgers == 1 ? "" : "s", a->is_partial ? "at least " : "",
	    a->entries, a->entries == 1 ? "entry" : "entries", bytes);
	return (text);
}
