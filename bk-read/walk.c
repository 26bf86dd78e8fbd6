/*
 * walk.c - through the ledgers of a source, one by one to the end, and waiting
 * for more.
 *
 * One thing after the other: each step asks for something and turns the loop
 * until it is there. Only reading overlaps, inside the reader's window.
 */
#include "bk-read/read.h"

#include "base/log.h"
#include "client/lost.h"
#include "client/recover.h"
#include "tool/opt.h"
#include "tool/seal_file.h"

#include <ctype.h>
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sysexits.h>

#define LOOK_EVERY (100 * BK_MS) /* for a source that is not there yet */
#define OUTLAST (60 * BK_SECOND) /* how long a follower does without bookies */

/* Turning the loop. */

void
reading_done(void *arg, enum bk_status status)
{
	struct reading *r = arg;

	if (r->over)
		return;
	r->status = status;
	r->waiting = false;
	bk_loop_stop(r->s->loop);
}

void
reading_stop(struct reading *r)
{
	r->stop = true;
	bk_loop_stop(r->s->loop);
}

/* To its end, whatever becomes of the output: what is being opened is somebody's
 * to free. */
enum bk_status
reading_wait(struct reading *r)
{
	bool never = false;

	while (r->waiting)
		(void)bk_loop_run_until(r->s->loop, &never, BK_FOREVER);
	return (r->status);
}

/* The same for what may be left under way when nothing more is wanted: freeing
 * its reader ends it. */
static enum bk_status
wait_or_stop(struct reading *r)
{
	bool never = false;

	while (r->waiting && !r->stop)
		(void)bk_loop_run_until(r->s->loop, &never, BK_FOREVER);
	if (!r->waiting)
		return (r->status);
	r->waiting = false;
	return (BK_ECANCELED);
}

static void
pass_time(struct reading *r, int64_t ns)
{
	bool never = false;

	(void)bk_loop_run_until(r->s->loop, &never, bk_clock_now() + ns);
}

/* Readers. */

static void
opened(void *arg, enum bk_status status, struct bk_reader *reader)
{
	struct reading *r = arg;

	r->reader = reader;
	reading_done(r, status);
}

static bool
nobody_there(enum bk_status status)
{
	return (status == BK_EUNREACHABLE || status == BK_ETIMEOUT ||
	    status == BK_ENOTENOUGH);
}

/* Local bookies that left, or were killed, are started again, once. */
static bool
revive(struct reading *r)
{
	if (r->revived || !r->s->demand)
		return (false);
	r->revived = true;
	r->waiting = true;
	bk_session_revive(r->s, reading_done, r);
	return (reading_wait(r) == BK_OK);
}

/* Who follows a source outlives a restart of its bookies. */
static bool
outlast(struct reading *r)
{
	int64_t now = bk_clock_now();

	if (!r->following || r->stop)
		return (false);
	if (r->away_since == 0) {
		r->away_since = now;
		bk_log(BK_LOG_WARNING,
		    "%s: ledger %lld: its bookies do not answer: trying again",
		    r->source, (long long)r->ledger_id);
	}
	if (now - r->away_since >= OUTLAST)
		return (false);
	pass_time(r, LOOK_EVERY);
	return (true);
}

enum bk_status
reading_open(struct reading *r, int64_t ledger_id)
{
	enum bk_status status;

	r->ledger_id = ledger_id;
	do {
		r->waiting = true;
		bk_reader_open(&r->s->client, ledger_id,
		    r->o->has_password ? &r->o->password : NULL, opened, r);
		status = reading_wait(r);
	} while (nobody_there(status) && (revive(r) || outlast(r)));
	if (status == BK_OK)
		r->away_since = 0;
	return (status);
}

void
reading_close(struct reading *r)
{
	bk_reader_free(r->reader);
	r->reader = NULL;
}

static bool
discard_entry(void *arg, const struct bk_read_entry *e)
{
	(void)arg;
	(void)e;
	return (true);
}

enum bk_status
reading_probe(struct reading *r, int64_t entry)
{
	struct bk_read_options options = {.unconfirmed = true,
	    .bookie = r->o->bookie};
	enum bk_status status;

	do {
		r->waiting = true;
		bk_reader_read(r->reader, entry, entry, &options, discard_entry,
		    reading_done, r);
		status = reading_wait(r);
	} while (nobody_there(status) && (revive(r) || outlast(r)));
	if (bk_reader_closed(r->reader) && entry > bk_reader_lac(r->reader))
		return (BK_ENOENTRY);
	return (status);
}

/* The unconfirmed end is found by exponential search, which terminates however
 * fast the writer is. */
enum bk_status
reading_last(struct reading *r, int64_t *last)
{
	enum bk_status status;
	bool overshot = false;

	*last = bk_reader_lac(r->reader);
	for (int64_t step = 1; r->o->unconfirmed && step > 0;
	     step = overshot ? step / 2 : step * 2) {
		if ((status = reading_probe(r, *last + step)) == BK_OK)
			*last += step;
		else if (status == BK_ENOENTRY)
			overshot = true;
		else
			return (status);
	}
	return (BK_OK);
}

bool
reading_end_lost(const struct reading *r)
{
	return (bk_ledger_meta_custom(bk_reader_meta(r->reader),
		    BK_LOST_END_KEY) != NULL);
}

/* Entries. */

/* Moves past an entry that was printed or reported as lost. */
static void
advance(struct reading *r, int64_t entry)
{
	r->next = entry + 1;
	r->caught_up = false;
	checkpoint_advance(r->checkpoint,
	    (struct cursor){CURSOR_AFTER, r->ledger_id, entry});
}

static bool
got_entry(void *arg, const struct bk_read_entry *e)
{
	struct reading *r = arg;
	bool room;

	if (r->stop)
		return (false);
	room = output_put(r->out, e, r->ledger_id, r->name,
	    bk_reader_lac(r->reader));
	advance(r, e->entry_id);
	r->nread++;
	r->nbytes += (int64_t)e->payload.len;
	r->away_since = 0;
	if (r->left > 0 && --r->left == 0) {
		reading_stop(r);
		return (false);
	}
	return (room);
}

/* A ledger is sealed or is not, and so it must be asked for: what comes out is
 * either as it is stored, or what somebody with the key has written. Copies can be
 * compared without a key. */
static enum bk_status
check_seal(const struct reading *r)
{
	bool sealed = bk_ledger_meta_custom(bk_reader_meta(r->reader),
			  BK_SEAL_MARK) != NULL;

	if (r->o->seal != NULL)
		return (sealed ? BK_OK : BK_EPLAIN);
	return (sealed && !r->o->verify ? BK_ESEALED : BK_OK);
}

/* Prints or verifies the entries r->next to last. The caller has chosen last,
 * which may be above the LAC that this reader knows. */
static enum bk_status
read_run(struct reading *r, int64_t last)
{
	struct bk_read_options options = {.unconfirmed = true,
	    .bookie = r->o->bookie,
	    .seal = r->o->seal};
	enum bk_status status = check_seal(r);

	if (status != BK_OK)
		return (status);
	if (r->o->verify) {
		if (verify_entries(r, r->next, last) != EX_OK)
			r->gap = true;
		r->next = last + 1;
		return (BK_OK);
	}
	r->waiting = true;
	bk_reader_read(r->reader, r->next, last, &options, got_entry,
	    reading_done, r);
	return (wait_or_stop(r));
}

/* Nothing that is wanted can still come. It may have been closed, with more in
 * it, while it was read. */
static bool
is_out(const struct reading *r, int64_t limit)
{
	return (r->next > limit ||
	    (bk_reader_closed(r->reader) &&
		r->next > bk_reader_lac(r->reader)));
}

/* Reads up to last, reporting and skipping the runs of lost entries. */
static enum bk_status
read_around(struct reading *r, int64_t last, const struct bk_runs *lost)
{
	enum bk_status status = BK_OK;
	size_t i = 0;

	while (status == BK_OK && !r->stop && !is_out(r, last)) {
		if (i == lost->n) {
			status = read_run(r, last);
		} else if (r->next < lost->run[i].first) {
			status = read_run(r, MIN(last, lost->run[i].first - 1));
		} else if (r->next > lost->run[i].last) {
			i++;
		} else {
			int64_t end = MIN(last, lost->run[i].last);

			bk_log(BK_LOG_WARNING,
			    "%s: ledger %lld entries %lld-%lld were given up "
			    "as lost; skipping them",
			    r->source, (long long)r->ledger_id,
			    (long long)r->next, (long long)end);
			r->gap = true;
			advance(r, end);
		}
	}
	return (status);
}

/* Reads the entries r->next to last. A failed read refreshes the ledger
 * metadata, which may then list the entry as lost. */
static enum bk_status
read_to(struct reading *r, int64_t last)
{
	struct bk_runs lost = {NULL, 0, 0};
	enum bk_status status = BK_OK;

	do {
		if (bk_lost_read(bk_reader_meta(r->reader), &lost) != 0) {
			status = BK_ENOMEM;
			break;
		}
		if (status != BK_OK && !bk_runs_have(&lost, r->next) &&
		    !(nobody_there(status) && (revive(r) || outlast(r))))
			break;
	} while ((status = read_around(r, last, &lost)) != BK_OK);
	bk_runs_fini(&lost);
	/* Unconfirmed entries end at the first one that no bookie has. */
	if (status == BK_ENOENTRY && r->o->unconfirmed &&
	    r->next > bk_reader_lac(r->reader))
		return (BK_OK);
	return (status);
}

/* Reads the entries that are available now, up to limit. */
static enum bk_status
read_available(struct reading *r, int64_t limit)
{
	int64_t last;
	enum bk_status found = reading_last(r, &last);
	enum bk_status status = read_to(r, MIN(last, limit));

	return (status != BK_OK || last >= limit ? status : found);
}

/* The open ledger to its end, which with follow may be far off. */
static enum bk_status
read_ledger(struct reading *r, int64_t limit)
{
	enum bk_status status = read_available(r, limit);

	while (
	    status == BK_OK && r->o->follow && !r->stop && !is_out(r, limit)) {
		r->waiting = r->caught_up = true;
		bk_reader_wait(r->reader, r->next - 1, BK_FOREVER, reading_done,
		    r);
		status = wait_or_stop(r);
		if (status == BK_OK || status == BK_ETIMEOUT)
			status = read_available(r, limit);
	}
	return (status);
}

/* Sources. */

static void
got_chain(void *arg, enum bk_status status, struct bk_name_reader *chain)
{
	struct reading *r = arg;

	r->chain = chain;
	reading_done(r, status);
}

struct placing {
	struct reading *r;
	struct place place;
};

static void
got_place(void *arg, enum bk_status status, const struct bk_name_place *p)
{
	struct placing *g = arg;

	if (status == BK_OK)
		g->place = (struct place){p->position, p->ledger_id};
	reading_done(g->r, status);
}

enum bk_status
reading_place(struct reading *r, uint64_t position, struct place *place)
{
	struct placing g = {.r = r};
	enum bk_status status;

	r->waiting = true;
	bk_name_reader_at(r->chain, position, got_place, &g);
	status = reading_wait(r);
	*place = g.place;
	return (status);
}

static enum bk_status
open_source(struct reading *r)
{
	enum bk_status status;

	if (r->name != NULL) {
		r->waiting = true;
		bk_name_reader_open(&r->s->client, r->name, got_chain, r);
		return (reading_wait(r));
	}
	status = reading_open(r, r->ledger_id);
	reading_close(r);
	return (status);
}

static bool
is_missing(enum bk_status status)
{
	return (status == BK_ENOLEDGER || status == BK_ENONAME);
}

/* Opens the source, waiting up to timeout for it to be created. */
static enum bk_status
await_source(struct reading *r, int64_t timeout)
{
	int64_t deadline =
	    timeout == BK_FOREVER ? BK_FOREVER : bk_clock_now() + timeout;
	enum bk_status status;

	while (is_missing(status = open_source(r)) && !r->stop &&
	    bk_clock_now() < deadline)
		pass_time(r, LOOK_EVERY);
	return (status);
}

/* The walk. */

/* A ledger that left its chain while it was being read. */
static void
tell_gap(struct reading *r, int64_t lac)
{
	r->gap = true;
	if (lac >= r->next)
		bk_log(BK_LOG_WARNING,
		    "%s: %" PRId64 " entries are gone: the ledger was "
		    "truncated away",
		    r->source, lac - r->next + 1);
	else
		bk_log(BK_LOG_WARNING,
		    "%s: entries are gone: the ledger was "
		    "truncated away",
		    r->source);
}

/* Switches to the next log that is created under the same name. */
static enum bk_status
reopen_name(struct reading *r)
{
	bk_log(BK_LOG_WARNING,
	    "%s: the log was deleted or replaced; following the next log of "
	    "this name from its start",
	    r->source);
	bk_name_reader_free(r->chain);
	r->chain = NULL;
	return (await_source(r, BK_FOREVER));
}

/* Waits for the ledger at a position of the chain, and reports ledgers that were
 * dropped unread. Returns BK_ENOENTRY when following has ended. */
static enum bk_status
next_place(struct reading *r, uint64_t position, struct place *place)
{
	const struct bk_chain *chain;
	enum bk_status status;

	if (r->chain == NULL || !r->o->follow)
		return (BK_ENOENTRY);
	do {
		status = reading_place(r, position, place);
		chain = bk_name_reader_chain(r->chain);
		if ((status == BK_OK ? place->position : chain->first) >
		    position)
			tell_gap(r, -1);
		if (status != BK_ENOENTRY || r->stop ||
		    (!r->o->for_ever && chain->state != BK_CHAIN_WRITING))
			return (status);
		r->caught_up = true;
		if (chain->state == BK_CHAIN_DELETED ||
		    chain->count < position) {
			position = 0;
			status = reopen_name(r);
		} else {
			r->waiting = true;
			bk_name_reader_wait(r->chain, reading_done, r);
			status = wait_or_stop(r);
		}
	} while (status == BK_OK);
	return (status);
}

static void
report_lost_end(struct reading *r)
{
	if (!reading_end_lost(r) || r->next > LOST_END_ENTRY)
		return;
	bk_log(BK_LOG_WARNING,
	    "%s: ledger %lld: any entries from %lld on were given up as lost; "
	    "skipping them",
	    r->source, (long long)r->ledger_id,
	    (long long)bk_reader_lac(r->reader) + 1);
	r->gap = true;
	advance(r, LOST_END_ENTRY);
}

/* Reads the selected entries of one ledger and moves b to the next ledger. size
 * is the ledger's size when reading began, or -1 to read to its end. */
static enum bk_status
read_place(struct reading *r, const struct place *place, int64_t size,
    struct begin *b)
{
	int64_t first = b->from - b->counted, limit = r->o->to - b->counted;
	int64_t lac = -1;
	enum bk_status status = reading_open(r, place->ledger_id);

	r->next = MAX(b->entry, first);
	if (status == BK_OK) {
		r->following = r->o->follow;
		status = size < 0 ? read_ledger(r, limit) :
				    read_to(r, MIN(size - 1, limit));
		lac = bk_reader_lac(r->reader);
	}
	if (status == BK_OK && !r->stop && first <= lac + 1 && limit > lac)
		report_lost_end(r);
	if (status == BK_ENOLEDGER && r->chain != NULL) {
		tell_gap(r, lac);
		status = BK_OK;
	}
	/* The range may end among unconfirmed entries, or before the cursor. */
	b->counted += r->reader != NULL && !bk_reader_closed(r->reader) &&
		r->next > limit ?
	    limit + 1 :
	    lac + 1;
	b->entry = 0;
	b->place++;
	reading_close(r);
	return (status);
}

static enum bk_status
walk_places(struct reading *r, const struct places *p, struct begin *b)
{
	uint64_t position = p->n > 0 ? p->items[b->place].position : 0;
	struct place place;
	enum bk_status status = BK_OK;

	while (status == BK_OK && !r->stop && b->counted <= r->o->to) {
		if (b->place < p->n) {
			place = p->items[b->place];
			if (place.position != position)
				tell_gap(r, -1);
		} else if ((status = next_place(r, position, &place)) !=
		    BK_OK) {
			return (status == BK_ENOENTRY ? BK_OK : status);
		}
		position = place.position + 1;
		status = read_place(r, &place,
		    b->place + 1 == p->n ? p->last_size : -1, b);
	}
	return (status);
}

static void
recovered(void *arg, enum bk_status status, int64_t last, int64_t length)
{
	(void)last;
	(void)length;
	reading_done(arg, status);
}

static enum bk_status
recover_last(struct reading *r, const struct places *p)
{
	enum bk_status status;

	if (!r->o->recover || p->n == 0)
		return (BK_OK);
	do {
		r->waiting = true;
		if (bk_recover(&r->s->client, p->items[p->n - 1].ledger_id,
			r->o->has_password ? &r->o->password : NULL, recovered,
			r) == NULL)
			return (BK_ENOMEM);
		status = reading_wait(r);
	} while (nobody_there(status) && revive(r));
	return (status);
}

static int
report(const struct reading *r, enum bk_status status)
{
	if (r->chain != NULL || r->name == NULL)
		if (status != BK_ENOLEDGER && status != BK_ENONAME &&
		    status != BK_EUA) {
			bk_log(BK_LOG_ERROR, "%s: ledger %lld entry %lld: %s",
			    r->source, (long long)r->ledger_id,
			    (long long)r->next,
			    bk_unseal_text(r->o->seal, status));
			return (bk_status_exit(status));
		}
	return (r->name != NULL ?
		bk_session_fail(status, "%s", r->source) :
		bk_session_fail(status, "ledger %s", r->source));
}

static void
take_source(struct reading *r, const char *source)
{
	r->source = source;
	r->name = NULL;
	if (isdigit((unsigned char)source[0]) &&
	    bk_parse_int(source, 0, INT64_MAX, &r->ledger_id) == 0)
		return;
	if (!bk_name_valid(source))
		bk_usage("'%s' is neither a ledger's id nor a name", source);
	r->name = source;
}

static enum bk_status
walk(struct reading *r, const struct cursor *at)
{
	struct places p = {.n = 0};
	struct begin b;
	int64_t last = r->o->last;
	enum bk_status status = open_source(r);

	if (is_missing(status) && r->o->wait) {
		bk_log(BK_LOG_INFO, "%s: waiting for it to be created",
		    r->source);
		status = await_source(r, r->o->wait_for);
		/* All entries are newer than the follower, so -n skips none. */
		if (r->o->follow && last >= 0)
			last = INT64_MAX;
	}
	if (status == BK_OK)
		status = places_list(r, &p);
	if (status == BK_OK)
		status = recover_last(r, &p);
	if (status == BK_OK)
		status = places_begin(r, &p, at, last, &b);
	if (status == BK_OK && r->o->follow)
		bk_log(BK_LOG_INFO, "%s: following", r->source);
	/* It takes a look at every ledger: only for who waits and watches. */
	if (status == BK_OK && !r->o->follow && r->o->nsources == 1 &&
	    bk_progress_is_seen(r->progress))
		r->ntotal = places_count(r, &p, &b);
	if (status == BK_OK)
		status = walk_places(r, &p, &b);
	free(p.items);
	return (status);
}

/* Waits until the output is consumed, then saves the cursor. */
static int
save_at_end(struct reading *r)
{
	int64_t pause = BK_MS;

	if (r->checkpoint == NULL)
		return (EX_OK);
	r->caught_up = true;
	r->complete = r->stop || r->source == r->o->sources[r->o->nsources - 1];
	while (output_error(r->out) == 0 &&
	    output_consumed(r->out) < output_queued(r->out)) {
		pass_time(r, pause);
		pause = MIN(pause * 2, LOOK_EVERY);
	}
	return (checkpoint_save(r->checkpoint));
}

int
walk_source(struct reading *r, const char *source)
{
	struct cursor at = {.kind = CURSOR_NONE};
	enum bk_status status;
	int code, saved;

	take_source(r, source);
	r->next = 0;
	if (r->o->cursor != NULL &&
	    (code = cursor_read(r->o->cursor, source, &at)) != EX_OK)
		return (code);
	status = walk(r, &at);
	reading_close(r);
	code = status == BK_OK || r->stop ? EX_OK : report(r, status);
	bk_name_reader_free(r->chain);
	r->chain = NULL;
	saved = save_at_end(r);
	return (code != EX_OK ? code : saved);
}
