/*
 * before.c - ends logs at the positions of --before.
 *
 * The list of ledgers and the size of its last one are reduced, so the rest of the selection
 * sees a shorter log.
 *
 * A deleted ledger no longer shows to which log it belonged. Reading that log from its end
 * would repeat entries, so every log that may have had the ledger is skipped with a report.
 */
#include "bk-read/select/before.h"

#include "base/log/log.h"
#include "base/xalloc.h"
#include "meta/ledger/all_ledgers.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sysexits.h>

static enum bk_status
note_ledger(void *ends, struct bk_visit *v)
{
	struct log_end *end = (struct log_end *)ends + v->index;

	end->is_deleted = bk_status_is_absent(v->status);
	end->chain_id = v->status == BK_OK ? bk_ledger_chain_id(&v->meta) : -1;
	/* The reader of the ledger's log reports any other fault. */
	return (bk_is_outage(v->status) ? v->status : BK_OK);
}

int
before_look_up(struct run *run)
{
	const struct options *o = run->o;
	enum bk_status status;
	int64_t *ids;

	if (o->nends == 0)
		return (EX_OK);
	ids = xcalloc(o->nends, sizeof(*ids));
	for (size_t i = 0; i < o->nends; i++)
		ids[i] = o->ends[i].at.ledger_id;
	status = bk_ledgers_visit(run->s->client.tree, ids, o->nends,
	    note_ledger, o->ends);
	free(ids);
	return (status == BK_OK ? EX_OK : bk_runtime_fail(status, "--before"));
}

static int
compare_ledger(const void *key, const void *item)
{
	int64_t a = *(const int64_t *)key;
	int64_t b = ((const struct log_end *)item)->at.ledger_id;

	return ((a > b) - (a < b));
}

static struct log_end *
find_end(const struct options *o, int64_t ledger_id)
{
	return (o->nends > 0 ? bsearch(&ledger_id, o->ends, o->nends,
				   sizeof(*o->ends), compare_ledger) :
			       nullptr);
}

/* Returns a position that truncation may have removed from the log, or nullptr. */
static struct log_end *
find_truncated(const struct selection *s, const struct bk_log_ranges *p)
{
	const struct bk_chain *chain = s->walk->chain != nullptr ?
	    bk_named_log_reader_chain(s->walk->chain) :
	    nullptr;
	int64_t oldest = p->n > 0 ? p->items[0].ledger_id : INT64_MAX;
	struct log_end *found = nullptr;

	if (chain == nullptr || chain->first == 0)
		return (nullptr);
	for (struct log_end *end = s->o->ends;
	     end < s->o->ends + s->o->nends && end->at.ledger_id < oldest;
	     end++)
		if (end->is_deleted || end->chain_id == chain->id) {
			end->is_used = true;
			found = end;
		}
	return (found);
}

void
before_cut_list(struct selection *s, struct bk_log_ranges *p)
{
	size_t n = 0;

	if (s->o->nends == 0)
		return;
	s->end = nullptr;
	for (size_t i = p->n; i-- > 0;) {
		struct log_end *end = find_end(s->o, p->items[i].ledger_id);

		if (end != nullptr) {
			end->is_used = true;
			s->end = end;
			n = i + 1;
		}
	}
	s->end_is_truncated =
	    s->end == nullptr && (s->end = find_truncated(s, p)) != nullptr;
	if (s->end != nullptr)
		p->n = p->end = n;
}

enum bk_status
before_check(struct selection *s)
{
	if (s->end_is_truncated) {
		bk_log(BK_LOG_ERROR,
		    "%s: skipping this log, because truncation may have deleted "
		    "position %" PRId64 ":%" PRId64
		    " of --before from it, with all earlier entries",
		    s->source.name, s->end->at.ledger_id, s->end->at.entry_id);
		s->run->gap = true;
	}
	if (s->o->nends == 0 || s->o->several || s->end != nullptr)
		return (BK_OK);
	s->bad_position = &s->o->ends[0].at;
	return (BK_ENOENTRY);
}

enum bk_status
before_find_end(struct selection *s, struct bk_log_ranges *p)
{
	enum bk_status status;
	int64_t n;

	if (p->n == 0)
		return (BK_OK);
	bk_ranges_find_end(p, nullptr);
	/* Wait for the writer to confirm entries only if they precede the position. */
	if (p->last_size < s->end->at.entry_id && !s->o->verify) {
		p->last_size = -1;
		bk_ranges_find_end(p, &s->last_end);
	}
	if ((status = bk_ranges_count(p, p->n - 1, &n)) == BK_OK)
		p->last_size = MIN(n, s->end->at.entry_id);
	return (status);
}

int64_t
before_limit(const struct options *o, int64_t ledger_id)
{
	const struct log_end *end = find_end(o, ledger_id);

	return (end != nullptr ? end->at.entry_id - 1 : INT64_MAX);
}

void
before_report_unused(struct run *run)
{
	const struct options *o = run->o;

	if (run->stop || run->status != EX_OK)
		return;
	for (size_t i = 0; i < o->nends; i++) {
		const struct log_end *end = &o->ends[i];

		if (end->is_used)
			continue;
		bk_log(BK_LOG_ERROR,
		    "option --before: ignored %" PRId64 ":%" PRId64
		    ", because its ledger %s",
		    end->at.ledger_id, end->at.entry_id,
		    end->is_deleted ? "does not exist" :
				      "is in none of the selected logs");
		if (end->is_deleted)
			run->gap = true;
		else
			run_record_status(run, EX_NOINPUT);
	}
}
