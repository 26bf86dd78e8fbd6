/* run.c - connects the journal's reader to the writer. */
#include "bk-add/bk-journal/run.h"

#include "bk-add/bk-journal/journal.h"
#include "bk-add/bk-journal/journal_stats.h"
#include "tool/async_stdout.h"

#include <stdio.h>

struct run {
	struct feeder f; /* This must be the first member. */
	struct bk_runtime *s;
	struct journal *journal;
	struct presence *presence;
	struct exporter *exporter;
};

static void
stop(void *arg)
{
	struct run *r = arg;

	presence_signal(r->presence);
	if (r->journal != NULL)
		journal_stop(r->journal);
	if (r->f.appender != NULL)
		appender_stop(r->f.appender);
}

static enum bk_input_result
next_journal_entry(void *arg, struct bk_input_item *item)
{
	struct run *r = arg;
	enum bk_input_result result = journal_next(r->journal, item);

	if (result == BK_INPUT_WAIT && r->f.o->linger > 0)
		appender_pause(r->f.appender, journal_is_live(r->journal));
	return (result);
}

/* With -F, unread journal entries are no failure: the next run stores them. */
static bool
has_rest(void *arg)
{
	const struct run *r = arg;

	return (!r->f.o->follow &&
	    (r->journal == NULL || !journal_is_complete(r->journal)));
}

static bool
find_journal_error(void *arg, char text[INPUT_ERROR_SIZE])
{
	const struct run *r = arg;
	const char *why = journal_input_error(r->journal);

	return (why != NULL && snprintf(text, INPUT_ERROR_SIZE, "%s", why) > 0);
}

static void
run(struct run *r)
{
	struct feeder *f = &r->f;
	enum bk_status status = BK_ENOMEM;

	if (exporter_start(r->exporter) == 0)
		status = feeder_connect(f->o, &f->waiting, &r->s);
	else
		(void)bk_runtime_fail(status, "%s", f->o->target);
	if (status != BK_OK) {
		bk_ingest_opened(f->feed, status);
		return;
	}
	if (bk_ingest_start(f->feed, r->s->loop) == 0 &&
	    exporter_attach(r->exporter, r->s->loop) == 0) {
		r->journal = journal_new(r->s, f->o, f->feed);
		r->presence =
		    presence_new(r->s, f->o, f->feed, journal_stats_has_log, f);
		presence_watch_input(r->presence, find_journal_error);
		f->appender = appender_new(r->s, f->o, f->feed, &f->waiting,
		    journal_stats_tracker(r->presence), r->journal);
	}
	if (f->appender != NULL)
		journal_on_checkpoint(r->journal, appender_roll, f->appender);
	feeder_run(f, r->s);
}

int
journal_run(const struct options *o)
{
	struct bk_ingest_ops ops = feeder_ops();
	struct run r = {.f = {.o = o, .waiting.o = o}};
	int signo, status;

	ops.stop = stop;
	ops.next = next_journal_entry;
	ops.has_rest = has_rest;
	if ((status = exporter_new(o->metrics, journal_stats_collect, &r.f,
		 &r.exporter)) != 0 ||
	    (status = bk_ingest_new(&o->feed, &ops, &r, &r.f.feed)) != 0) {
		exporter_free(r.exporter);
		return (status);
	}
	run(&r);
	status = bk_ingest_finish(r.f.feed);
	signo = bk_ingest_signal(r.f.feed);
	if (r.journal != NULL && (status == 0 || journal_exit(r.journal) > 1))
		status = journal_exit(r.journal);
	exporter_free(r.exporter);
	presence_end(r.presence, status);
	appender_free(r.f.appender);
	journal_free(r.journal);
	bk_ingest_free(r.f.feed);
	presence_close(r.presence);
	bk_runtime_close(r.s);
	if (signo != 0)
		bk_end_by_signal(signo);
	return (status);
}
