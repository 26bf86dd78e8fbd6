/* tail.c - tests any copy of the omitted entries against the period and the search. */
#include "bk-read/select/tail.h"

#include "base/log/log.h"

#include <inttypes.h>
#include <sys/param.h>
#include <sysexits.h>

struct trial {
	const struct selection *s;
	bool is_selected;
};

static bool
try_entry(void *arg, const struct bk_read_entry *e)
{
	struct trial *t = arg;
	const struct selection *s = t->s;

	t->is_selected =
	    (e->match == BK_MATCH || e->match == BK_MATCH_FAILED) &&
	    bk_period_admits(s->window.since, s->o->until, e->time_ms);
	return (!t->is_selected);
}

/* An unreadable entry counts as selected. After an entry that is known to be absent,
 * however, none was acknowledged. */
static bool
may_be_selected(const struct selection *s, int64_t first, int64_t last)
{
	const struct bk_read_options options = {.unconfirmed = true,
	    .keyring = s->walk->keyring,
	    .sieve = s->run->sieve};
	const struct context_span *due = &s->reading.context.due;
	bool skips_all = s->o->last == 0 && s->resumed_at.kind == CURSOR_NONE;
	struct trial t = {.s = s};
	enum bk_status status;

	if (first > last || skips_all)
		return (false);
	if (due->first < due->end || (!s->o->by_time && s->o->matcher == NULL))
		return (true);
	bk_walk_announce(s->walk, true);
	status = bk_reader_scan(s->walk->reader, first, last, &options,
	    try_entry, &t);
	bk_walk_announce(s->walk, false);
	return (t.is_selected || (status != BK_OK && status != BK_ENOENTRY));
}

static const char *
advice(const struct selection *s)
{
	if (s->last_end != BK_END_ABANDONED)
		return ("if its writer has crashed, read with --recover");
	if (bk_reader_meta(s->walk->reader)->state == BK_LEDGER_IN_RECOVERY)
		return ("its recovery is unfinished, so run 'bk-ledger close'");
	return ("its writer has ended, and too few bookies can supply them, "
		"so run 'bk-ledger status'");
}

void
report_omitted_tail(struct selection *s, int64_t first, int64_t limit)
{
	if (!may_be_selected(s, first,
		MIN(limit, bk_reader_last_stored(s->walk->reader))))
		return;
	bk_log(BK_LOG_ERROR,
	    "%s: the end of ledger %" PRId64 " is unconfirmed, so acknowledged "
	    "entries may have been omitted; %s",
	    s->source.name, s->walk->ledger_id, advice(s));
	if (s->last_end == BK_END_ABANDONED && s->run->status == EX_OK)
		run_record_status(s->run, EX_TEMPFAIL);
}
