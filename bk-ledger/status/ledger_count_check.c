/* ledger_count_check.c - notes a cluster whose ledgers need much of the metadata store. */
#include "bk-ledger/status/checks.h"

#include <inttypes.h>

/* So many ledgers take 110 to 330 MB of ZooKeeper's heap. */
#define MANY_LEDGERS 100000

void
check_ledger_count(const struct survey *v)
{
	const struct long_log *logs = v->need.longest;
	struct health *h = v->health;

	if (v->nledgers < MANY_LEDGERS)
		return;
	health_note(h, HEALTH_METADATA, "; %zu ledgers need much memory",
	    v->nledgers);
	health_number(h, HEALTH_METADATA, "many_ledgers", (int64_t)v->nledgers);
	for (size_t i = 0; i < LONGEST_LOGS && logs[i].ledgers > 0; i++)
		health_note(h, HEALTH_METADATA, "%s %s (%" PRIu64 ")",
		    i == 0 ? "; the logs with the most are" : ",", logs[i].name,
		    logs[i].ledgers);
	health_note(h, HEALTH_METADATA,
	    "; write with 'bk-add --reuse-ledger', or limit the retention with "
	    "'bk-ledger set --keep-time TIME LOG'");
}
