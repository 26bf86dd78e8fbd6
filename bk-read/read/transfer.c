/* transfer.c - runs one read, and pauses or ends it as the later stages require. */
#include "bk-read/read/transfer.h"

static bool
got_entry(void *arg, const struct bk_read_entry *e)
{
	struct transfer *t = arg;
	struct reading *r = t->r;
	enum offer offer;

	if (r->run->stop)
		return (false);
	if (e->match != BK_MATCH_EXCLUDED)
		reading_progressed(r);
	if ((offer = t->offer(t->arg, e)) == OFFER_REFUSED) {
		/* End this read. The next one starts at this entry. */
		reading_done(r, BK_OK);
		return (false);
	}
	t->walk->next = e->entry_id + 1;
	r->caught_up &= offer == OFFER_DROPPED;
	return (offer != OFFER_PAUSE);
}

static void
on_done(void *arg, enum bk_status status)
{
	reading_done(((struct transfer *)arg)->r, status);
}

void
transfer_announce(struct reading *r, const struct bk_walk *w, bool begins)
{
	filter_reading(&r->filter, begins);
	r->source->reader = begins ? w->reader : NULL;
	r->source->ledger_id = w->ledger_id;
}

enum bk_status
transfer_run(struct transfer *t, int64_t last, struct bk_read_options *options)
{
	struct bk_walk *w = t->walk;
	enum bk_status status;

	options->window_bytes = run_read_ahead(t->r->run);
	filter_prepare_read(&t->r->filter, options);
	transfer_announce(t->r, w, true);
	bk_reader_read(w->reader, w->next, last, options, got_entry, on_done,
	    t);
	status = reading_wait_or_stop(t->r);
	if (t->r->run->stop || (status == BK_OK && w->next <= last))
		bk_reader_cancel(w->reader);
	transfer_announce(t->r, w, false);
	return (status);
}
