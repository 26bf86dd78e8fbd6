/* id_counter.c - reads and advances the cluster's ledger id counter. */
#include "bk-ledger/cluster/id_counter.h"

#include "base/os/clock.h"
#include "meta/ledger/tree.h"

#include <sysexits.h>

/* After a restore from a backup, the ledger id counter skips 0 to BLOCKS - 1
 * blocks of 2^32 ids. The clock selects the number of blocks, so two restores
 * of one backup are unlikely to issue the same ids. */
#define BLOCKS 16384
/* Once the ledger id counter reaches this value, a restore no longer makes it
 * skip blocks of 2^32 ids. This keeps ids under 2^53, above which many JSON
 * parsers lose precision. */
#define SPREAD_END (INT64_C(1) << 51)

static int
report(enum bk_status status)
{
	return (status == BK_OK ?
		EX_OK :
		bk_runtime_fail(status, "cannot access the ledger id counter"));
}

int
id_counter_read(struct bk_runtime *s, int64_t *counter)
{
	return (report(bk_id_counter_read(&s->tree, counter)));
}

int
id_counter_advance(struct bk_runtime *s, int64_t id)
{
	/* Use the clock to choose how many ids to skip. If the same backup is
	 * restored twice, the cluster then issues different ledger ids each
	 * time. */
	if (bk_idgen_is_long(&s->tree) && id < SPREAD_END)
		id += (bk_wall_ms() % BLOCKS) << 32;
	return (report(bk_id_counter_advance(&s->tree, id, &id)));
}
