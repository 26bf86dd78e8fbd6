/* ledger_fetch.c - finds the end of an open ledger, and copies entries past any gaps. */
#include "bk-ledger/backup/ledger_fetch.h"

#include "base/xalloc.h"
#include "bk-ledger/backup/holdings.h"

#include "client/core/lac.h"
#include "client/core/lost.h"
#include "client/ledger/parked.h"
#include "client/ledger/reader/reader.h"

#include <errno.h>
#include <sys/param.h>

/* A stored batch of this size before compression is copied as it is. Smaller ones
 * compress better together. */
#define WHOLE_BATCH_MIN (32 * 1024)

/* Return whether a failed read may be due to missing or damaged entries. The status is that of
 * only one bookie, so it proves nothing. */
static bool
may_be_gap(enum bk_status status)
{
	return (bk_lost_is_damage(status) || status == BK_ENOENTRY ||
	    status == BK_EUNREACHABLE || status == BK_ETIMEOUT);
}

enum bk_status
ledger_fetch_end(struct bk_client *c, int64_t id,
    const struct bk_ledger_meta *m, struct ledger_end *end)
{
	struct bk_ledger_keys keys;
	const struct bk_lac_config config = {.c = c,
	    .ledger_id = id,
	    .quorum = bk_recovery_quorum(m),
	    .fragment = &m->fragments[m->nfragments - 1],
	    .digester = &keys.digester,
	    .needs_last_entry = true,
	    .timeout = bk_client_sync_timeout(c)};
	struct holdings held = {c, id, m, &keys, .last = BK_ENTRY_ID_MAX};
	enum bk_status status = bk_ledger_keys_derive(m, NULL, &keys);
	struct bk_lac_query *query;
	struct bk_lac_result found;
	bool is_certain = true;
	int64_t listed = -1;

	if (status != BK_OK)
		return (status);
	query = xnonnull(bk_lac_query_new(&config));
	status = bk_lac_query_wait(query, &found);
	bk_lac_query_free(query);
	if (may_be_gap(status))
		status = holdings_end(&held, &listed, &is_certain);
	holdings_fini(&held);
	end->confirmed = MAX(found.lac, config.fragment->first_entry - 1);
	end->stored = MAX(MAX(found.last_stored, listed), end->confirmed);
	end->is_uncertain = !is_certain;
	return (status);
}

struct fetch {
	struct ledger_fetch *job;
	struct batch_output *out;
	struct bk_reader *reader;
	struct bk_ledger_keys keys;
	struct bk_buf scratch;
	struct bk_runs lost;
	/* The highest entry that the current read must deliver. */
	int64_t required;
	int64_t written; /* The last entry that is in the file or in a gap. */
	int64_t length;  /* The length in the header of the last entry read. */
	int64_t bytes;   /* The size of the entries read. */
	bool has_ended;  /* An unconfirmed entry does not exist. */
	/* The first failed read sets up `held`, with its own copy of the metadata. */
	struct holdings held;
	struct bk_ledger_meta searched;
	struct bk_ledger_keys searched_keys;
};

/* Copy the stored batch that starts with this entry, if it is suitable. The entries of an
 * opaque batch are verified only one by one. */
static bool
copy_batch(struct fetch *f, const struct bk_read_entry *entry)
{
	struct bk_batch_header h;

	if (!bk_batch_peek(entry->batch, &h) || h.decoded < WHOLE_BATCH_MIN ||
	    h.digest != (int)f->keys.digester.type ||
	    !batch_continues_at(&h, entry->entry_id, f->required))
		return (false);
	batch_output_batch(f->out, entry->batch);
	f->written = h.last;
	return (true);
}

static void
copy_entry(struct fetch *f, const struct bk_read_entry *entry)
{
	struct bk_batch_entry e = {.header = entry->header,
	    .payload = entry->payload,
	    .time_ms = entry->time_ms};

	if (bk_batch_entry_digest(&f->keys.digester, &e, &f->scratch) == 0)
		batch_output_entry(f->out, &e);
	else
		f->out->status = BK_ENOMEM;
	if (entry->payload.len >= LARGE_BATCH)
		bk_buf_fini(&f->scratch);
	f->written = entry->entry_id;
}

static bool
on_entry(void *arg, const struct bk_read_entry *entry)
{
	struct fetch *f = arg;

	if (entry->entry_id > f->written && !copy_batch(f, entry))
		copy_entry(f, entry);
	f->length = entry->header.length;
	f->bytes += (int64_t)entry->payload.len;
	*f->job->progress += entry->payload.len;
	return (f->out->status == BK_OK);
}

/* Record the entries from `first` to `last` as gaps, except those that are lost
 * already. */
static void
add_gap(struct fetch *f, int64_t first, int64_t last)
{
	while ((first = bk_runs_skip(&f->lost, first)) <= last) {
		int64_t lost = bk_runs_next(&f->lost, first);

		f->written = lost >= 0 ? MIN(lost - 1, last) : last;
		xcheck(bk_runs_add(&f->job->gaps, first, f->written));
		first = f->written + 1;
	}
}

/* The reader has just read the metadata again, so its copy is the newest. */
static enum bk_status
begin_search(struct fetch *f)
{
	xcheck(bk_ledger_meta_copy(&f->searched, bk_reader_meta(f->reader)));
	f->held = (struct holdings){f->job->c, f->job->id, &f->searched,
	    &f->searched_keys, .last = f->job->end.stored};
	return (bk_ledger_keys_derive(&f->searched, NULL, &f->searched_keys));
}

/* Copy the first intact entry at or after `first`, and record the gap before it. */
static enum bk_status
cross_gap(struct fetch *f, int64_t first)
{
	enum bk_status status = f->held.meta == NULL ? begin_search(f) : BK_OK;
	const struct bk_batch_entry *e = NULL;

	if (status == BK_OK && f->job->gaps.set.n < GAPS_MAX)
		status = holdings_next(&f->held, first, &e);
	if (status == BK_OK)
		add_gap(f, first,
		    e != NULL ? e->header.entry_id - 1 : f->job->end.stored);
	if (status == BK_OK && e != NULL &&
	    !bk_runs_contain(&f->lost, e->header.entry_id))
		(void)on_entry(f,
		    &(struct bk_read_entry){.entry_id = e->header.entry_id,
			.payload = e->payload,
			.header = e->header,
			.time_ms = e->time_ms});
	return (status);
}

/* Copy entries from `first` on, up to the next lost one or across the next gap. */
static enum bk_status
fetch_from(struct fetch *f, int64_t first)
{
	const struct bk_read_options options = {.unconfirmed = true};
	int64_t lost = bk_runs_next(&f->lost, first), last = f->job->end.stored;
	enum bk_status status;
	int64_t next;

	if (lost >= 0)
		last = MIN(last, lost - 1);
	f->required = MIN(last, bk_reader_lac(f->reader));
	status = bk_reader_scan(f->reader, first, last, &options, on_entry, f);
	if (f->out->status != BK_OK)
		return (f->out->status);
	next = MAX(first, f->written + 1);
	if (next > last)
		return (BK_OK);
	/* The read also succeeds if a recovery has closed the ledger meanwhile. If that accepted a
	 * loss, confirmed entries are missing. */
	if (status == BK_OK)
		status = BK_ENOENTRY;
	f->has_ended = status == BK_ENOENTRY &&
	    next > MAX(bk_reader_lac(f->reader), f->job->end.confirmed);
	if (f->has_ended)
		return (BK_OK);
	return (may_be_gap(status) ? cross_gap(f, next) : status);
}

/* Bookies also lack the entries of a ledger that has been deleted or moved. */
static enum bk_status
confirm_gaps(struct fetch *f)
{
	enum bk_status status = bk_reader_refresh(f->reader);

	f->job->has_moved = !bk_ledger_meta_same_ensembles(&f->searched,
	    bk_reader_meta(f->reader));
	return (status);
}

/* Make `m` describe the file. Bookies may store a negative length, but metadata cannot. */
static enum bk_status
describe_file(const struct fetch *f, struct bk_ledger_meta *m)
{
	const struct ledger_fetch *job = f->job;
	bool has_gaps = job->gaps.set.n > 0;

	if (m->state != BK_LEDGER_CLOSED) {
		m->state = BK_LEDGER_CLOSED;
		m->last_entry = f->written;
		m->length = f->length >= 0 ? f->length : f->bytes;
		bk_parked_retire(m);
	}
	/* Older formats have no custom metadata. */
	if (has_gaps || job->end.is_uncertain)
		m->format = 3;
	if ((has_gaps && bk_lost_write(m, &job->gaps) != 0) ||
	    (job->end.is_uncertain &&
		bk_ledger_meta_set_number(m, BK_LOST_END_KEY, m->last_entry) !=
		    0))
		return (errno == ENOMEM ? BK_ENOMEM : BK_EBADMETA);
	return (BK_OK);
}

enum bk_status
ledger_fetch_entries(struct ledger_fetch *job, struct bk_ledger_meta *m,
    struct batch_output *out)
{
	struct fetch f = {.job = job, .out = out, .written = -1};
	enum bk_status status = bk_ledger_keys_derive(m, NULL, &f.keys);
	int64_t first;

	if (status == BK_OK) {
		xcheck(bk_lost_read(m, &f.lost));
		status = bk_reader_open_saved(job->c, job->id, m,
		    job->end.confirmed, &f.reader);
	}
	while (status == BK_OK && !f.has_ended &&
	    (first = bk_runs_skip(&f.lost, f.written + 1)) <= job->end.stored)
		status = fetch_from(&f, first);
	if (status == BK_OK && job->gaps.set.n > 0)
		status = confirm_gaps(&f);
	if (status == BK_OK)
		status = describe_file(&f, m);
	holdings_fini(&f.held);
	bk_ledger_meta_fini(&f.searched);
	bk_reader_free(f.reader);
	bk_runs_fini(&f.lost);
	bk_buf_fini(&f.scratch);
	return (status);
}
