/* filter.c - drops the entries that the options exclude. */
#include "bk-read/filter/filter.h"

#include "base/log.h"

static void
warn_untimed(const struct filter *f)
{
	if (f->source->run->warned_untimed)
		return;
	f->source->run->warned_untimed = true;
	bk_log(BK_LOG_WARNING,
	    "%s: some entries have no timestamp, so the output may "
	    "include entries from outside the period given by "
	    "--since and --until",
	    f->source->name);
}

static struct cursor
position_after(const struct filter *f, const struct bk_read_entry *e)
{
	return ((struct cursor){CURSOR_AFTER, .id = f->source->ledger_id,
	    .index = e->entry_id});
}

enum offer
filter_offer(struct filter *f, const struct bk_read_entry *e)
{
	enum offer offer;

	if (f->o->by_time && !window_admits(f->window, e))
		return (OFFER_DROPPED);
	if (f->window->skip > 0) {
		f->window->skip--;
		return (OFFER_DROPPED);
	}
	if (f->o->by_time && e->time_ms == BK_TIME_UNKNOWN)
		warn_untimed(f);
	offer = merge_offer(&f->merge, e);
	if (f->o->cursor != NULL && offer != OFFER_REFUSED)
		f->at = position_after(f, e);
	return (offer);
}

void
filter_advance(struct filter *f, struct cursor cursor, bool save)
{
	if (f->o->cursor == NULL)
		return;
	f->at = cursor;
	merge_advance(&f->merge, cursor, save);
}

void
filter_prepare_read(struct filter *f, struct bk_read_options *options)
{
	merge_limit_read(&f->merge, options);
}

void
filter_reading(struct filter *f, bool begins)
{
	if (begins)
		merge_read_begin(&f->merge);
	else
		merge_read_end(&f->merge);
}

void
filter_waiting(struct filter *f, bool begins)
{
	if (begins)
		merge_wait_begin(&f->merge);
	else
		merge_wait_end(&f->merge);
}

void
filter_drain(struct filter *f)
{
	merge_drain(&f->merge);
}
