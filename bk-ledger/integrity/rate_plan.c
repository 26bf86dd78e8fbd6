/* rate_plan.c - adds up planned copies, assuming that a ledger's entries are equally large. */
#include "bk-ledger/integrity/rate_plan.h"

#include "bk-ledger/common/ledger/ledger.h"
#include "bk-ledger/common/ledger/ledger_size.h"

#include "base/log/log.h"
#include "config/opt/opt.h"
#include "crypto/digest.h"

#include <string.h>
#include <sys/param.h>

static struct ledger_size
measure(struct rate_plan *p, int64_t id, const struct bk_ledger_meta *m)
{
	struct ledger_size size = ledger_size_of(id, m);

	if (size.is_open && ledger_size_measure(p->runtime, &size) != BK_OK)
		p->nunknown++;
	return (size);
}

/* As in repair_batch.c, a job is free once its ledger and all earlier ones are done. */
static void
add(struct rate_plan *p, const struct bk_ledger_meta *m,
    struct ledger_size size, double entries)
{
	double *free_at = &p->free_at[p->nledgers++ % p->jobs];
	double payload = (double)size.length / (double)MAX(size.entries, 1);
	struct bk_digester digester;
	double bytes;

	/* An unknown type of digest gets the size 0. */
	(void)bk_digester_init(&digester, m->digest, "", 0);
	bytes = entries * (payload + BK_ENTRY_HEADER + (double)digester.size);
	p->bytes += bytes;
	p->seconds = MAX(p->seconds, *free_at + bytes / (double)p->rate);
	*free_at = p->seconds;
}

void
rate_plan_add_entries(struct rate_plan *p, int64_t id,
    const struct bk_ledger_meta *m, double entries)
{
	if (p->rate > 0)
		add(p, m,
		    entries > 0 ? measure(p, id, m) : ledger_size_of(id, m),
		    entries);
}

void
rate_plan_add_copies(struct rate_plan *p, int64_t id,
    const struct bk_ledger_meta *m, int copies)
{
	struct ledger_size size;

	if (p->rate == 0)
		return;
	size = measure(p, id, m);
	add(p, m, size, (double)size.entries * copies);
}

void
rate_plan_add_replica(struct rate_plan *p, int64_t id, const char *bookie)
{
	struct bk_ledger_meta m;
	struct ledger_size size;
	enum bk_status status;
	double entries = 0;
	int64_t end;

	if (p->rate == 0)
		return;
	if ((status = ledger_read(p->runtime, id, &m, NULL)) != BK_OK) {
		p->nunknown += status != BK_ENOLEDGER;
		return;
	}
	size = measure(p, id, &m);
	end = size.entries;
	for (size_t f = m.nfragments; f-- > 0;) {
		int64_t first = MIN(m.fragments[f].first_entry, end);

		for (int i = 0; i < m.ensemble_size; i++)
			if (strcmp(m.fragments[f].bookies[i], bookie) == 0)
				entries += (double)(end - first);
		end = first;
	}
	add(p, &m, size, entries * m.write_quorum / m.ensemble_size);
	bk_ledger_meta_fini(&m);
}

void
rate_plan_report(const struct rate_plan *p)
{
	bool in_hours = p->seconds >= 10 * 3600,
	     in_minutes = p->seconds >= 10 * 60;
	char bytes[16];

	if (p->bytes > 0 && bk_log_shows(BK_LOG_WARNING)) {
		bk_human_size((int64_t)MIN(p->bytes, (double)(INT64_MAX / 2)),
		    bytes);
		bk_log(BK_LOG_NOTICE,
		    "--rate counts %s (uncompressed, with entry headers); at that rate, the copying takes about %.0f%s",
		    bytes,
		    MAX(p->seconds, 1) /
			(in_hours          ? 3600 :
				in_minutes ? 60 :
					     1),
		    in_hours       ? " hours" :
			in_minutes ? " minutes" :
				     " s");
	}
	if (p->nunknown > 0)
		bk_log(BK_LOG_WARNING,
		    "the estimate for --rate omits %zu ledger(s) of unknown size",
		    p->nunknown);
}
