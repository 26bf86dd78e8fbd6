/*
 * rescue.c - saves the lines that a run has accepted but not stored.
 *
 * The lines of HTTP requests are left out, because their senders get an error and repeat them.
 * So are the lines of an earlier run, because their file still exists.
 */
#include "bk-add/bk-listen/receiver_impl.h"

#include "base/log/log.h"
#include "base/os/clock.h"
#include "base/xalloc.h"

#include <assert.h>
#include <errno.h>
#include <inttypes.h>

/* The entries from the index `first` on arrived at this monotonic time, or are
 * NOT_SAVED. */
struct arrival {
	uint64_t first;
	int64_t time;
};

struct rescue {
	struct receiver *r;
	struct saved_file file;
	bool has_file;
	int64_t ledger_id;
	int error; /* The errno of the first failure. */
};

static struct arrival
arrival_at(const struct receiver *r, size_t i)
{
	struct arrival a;

	memcpy(&a, bk_buf_head(&r->arrivals) + i * sizeof(a), sizeof(a));
	return (a);
}

static size_t
count_arrivals(const struct receiver *r)
{
	return (bk_buf_len(&r->arrivals) / sizeof(struct arrival));
}

/* Return the arrival time of an entry, and forget those of earlier entries. */
static int64_t
advance_to(struct receiver *r, uint64_t index)
{
	assert(count_arrivals(r) > 0);
	while (count_arrivals(r) > 1 && arrival_at(r, 1).first <= index)
		bk_buf_consume(&r->arrivals, sizeof(struct arrival));
	return (arrival_at(r, 0).time);
}

void
rescue_note(struct receiver *r, const struct bk_input_item *item, int64_t time)
{
	struct arrival a = {bk_pending_pushed(bk_ingest_pending(r->f.feed)),
	    time};
	size_t n = count_arrivals(r);

	r->last_item = *item;
	r->supplied = a.first + 1;
	if (n > 0 && arrival_at(r, n - 1).time == time)
		return;
	if (n > 0)
		(void)advance_to(r, r->stored);
	xbuf_put(&r->arrivals, &a, sizeof(a));
}

static void
save(struct rescue *s, const struct bk_split_entry *cut, int64_t arrived,
    int64_t entry_id)
{
	bool has_own_time = s->r->f.o->feed.input.framing.line_time &&
	    cut->time.ms != 0 && cut->time.origin == BK_TIME_OWN;
	struct saved_line line = {cut->payload, cut->time.ms, entry_id};

	if (arrived == NOT_SAVED || s->error != 0)
		return;
	if (!has_own_time)
		line.time_ms =
		    bk_wall_ms() - (bk_clock_now() - arrived) / BK_MS;
	if (!s->has_file) {
		s->has_file = true;
		if (saved_file_create(&s->file, &s->r->owner, s->ledger_id) ==
		    -1)
			s->error = errno;
	}
	if (s->error == 0 && saved_file_put(&s->file, &line) == -1)
		s->error = errno;
}

/* Save the entries that were supplied to the writer. */
static void
save_pending(struct rescue *s)
{
	struct receiver *r = s->r;
	const struct bk_pending_items *pending = bk_ingest_pending(r->f.feed);
	uint64_t end = bk_pending_pushed(pending);

	if (bk_pending_first(pending) != NULL)
		s->ledger_id = bk_pending_first(pending)->ledger_id;
	for (uint64_t i = bk_pending_popped(pending); i < end; i++) {
		const struct bk_pending_item *item = bk_pending_at(pending, i);
		const struct bk_split_entry cut =
		    {.payload = bk_pending_payload_of(pending, item),
			.time.ms = item->time_ms};

		save(s, &cut, advance_to(r, i),
		    item->ledger_id == s->ledger_id ? item->id : -1);
	}
	if (r->supplied > end)
		save(s, &r->last_item.cut, advance_to(r, end), -1);
}

static void
save_unread(struct rescue *s, struct bk_input_item *item,
    struct bk_bytes prefix, int64_t arrived)
{
	receiver_prepare_entry(s->r, prefix, item);
	save(s, &item->cut, arrived, -1);
}

static void
save_datagrams(struct rescue *s, int64_t until)
{
	struct datagrams *d = s->r->datagrams;
	struct bk_input_item item;

	while (s->error == 0 && datagrams_next(d, until, &item))
		save_unread(s, &item, datagrams_prefix(d),
		    datagrams_arrival(d));
}

/* Save what the sockets and the queue of datagrams hold, in the order of arrival. */
static void
save_inputs(struct rescue *s)
{
	struct receiver *r = s->r;
	struct bk_input_item item;

	if (!r->endpoints.are_inherited) {
		datagrams_stop(r->datagrams);
		r->has_lost_input |=
		    !acceptor_drain(&r->acceptor, &r->endpoints);
	}
	senders_drain(r->senders);
	while (s->error == 0 && senders_are_ready(r->senders)) {
		enum bk_status status = senders_next(r->senders, 0, &item);

		if (status == BK_ENOMEM)
			s->error = ENOMEM;
		if (status != BK_OK)
			continue;
		save_datagrams(s, senders_arrival(r->senders));
		save_unread(s, &item, senders_prefix(r->senders),
		    senders_arrival(r->senders));
	}
	save_datagrams(s, BK_FOREVER);
}

bool
rescue_run(struct receiver *r)
{
	struct rescue s = {.r = r, .ledger_id = -1};
	const char *log = r->f.o->target, *dir = r->owner.dir;

	save_pending(&s);
	if (r->has_inputs)
		save_inputs(&s);
	if (s.has_file && saved_file_finish(&s.file) == -1 && s.error == 0)
		s.error = errno;
	if (s.file.count > 0)
		bk_log(BK_LOG_WARNING,
		    "%s: saved %" PRIu64
		    " line%s in %s; the next start of bk-listen stores the file",
		    log, s.file.count, s.file.count == 1 ? "" : "s",
		    s.file.path);
	if (s.error != 0 && *dir == '\0')
		bk_log(BK_LOG_ERROR,
		    "%s: cannot save the remaining lines: no state directory; set XDG_STATE_HOME",
		    log);
	else if (s.error != 0)
		bk_log(BK_LOG_ERROR,
		    "%s: cannot save the remaining lines in %s: %s", log, dir,
		    strerror(s.error));
	return (s.error == 0);
}
