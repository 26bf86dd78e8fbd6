/* exposure_note.c - counts the exposed ledgers of each kind, and names the first ones. */
#include "bk-ledger/integrity/exposure_note.h"

#include "base/log/log.h"
#include "config/opt/common.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

void
exposure_note_add(struct exposure_note *note, struct bk_runtime *s,
    int64_t ledger_id, const struct check_result *r)
{
	enum exposure kind;
	size_t len;

	if (!bk_registry_has_several_machines(s->registry) ||
	    (kind = exposure_of_ledger(&s->client, r)) == EXPOSURE_NONE)
		return;
	if (bk_common.verbose > 0)
		bk_log(BK_LOG_INFO,
		    "ledger %" PRId64
		    ": one machine has all copies of some entries",
		    ledger_id);
	len = strlen(note->ids[kind]);
	if (note->n[kind]++ < EXPOSURE_IDS_SHOWN)
		(void)snprintf(note->ids[kind] + len,
		    sizeof(note->ids[kind]) - len, "%s%" PRId64,
		    len > 0 ? ", " : "", ledger_id);
}

void
exposure_note_print(const struct exposure_note *note, const char *operand)
{
	char advice[EXPOSURE_ADVICE_SIZE];

	for (enum exposure kind = 0; kind < EXPOSURE_NONE; kind++)
		if (note->n[kind] > 0)
			bk_log(BK_LOG_WARNING,
			    "the loss of one machine would destroy %zu ledger(s) (%s%s); %s",
			    note->n[kind], note->ids[kind],
			    note->n[kind] > EXPOSURE_IDS_SHOWN ? ", ..." : "",
			    exposure_advice(kind, operand, advice));
}
