/*
 * add.c - the run that stores one stream in one log or ledger: standard input,
 * the input files or the systemd journal.
 */
#include "bk-add/add.h"

#include "base/log/log.h"
#include "bk-add/journal/journal.h"
#include "bk-add/journal/journal_stats.h"
#include "bk-add/writer/append/feeder.h"
#include "bk-add/writer/append/precompress.h"
#include "tool/async_stdout.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

struct add {
	struct feeder f; /* This must be the first member. */
	struct bk_runtime *s;
	struct bk_loop *loop;    /* Used only if no runtime is opened. */
	struct journal *journal; /* NULL without --journal */
	struct presence *presence;
	struct exporter *exporter;
	struct precompress *precompress;
};

/* The input is read only once the log is open, so its first entry ends the precompression. */
static int
add_entry(void *arg, const struct bk_input_item *item, int64_t *ledger_id,
    int64_t *entry_id)
{
	struct add *a = arg;

	if (a->precompress != NULL)
		precompress_finish(a->precompress, &a->s->client);
	return (feeder_add(&a->f, item, ledger_id, entry_id));
}

static void
stop(void *arg)
{
	struct add *a = arg;

	presence_signal(a->presence);
	if (a->journal != NULL)
		journal_stop(a->journal);
	if (a->f.appender != NULL)
		appender_stop(a->f.appender);
}

static enum bk_input_result
next_journal_entry(void *arg, struct bk_input_item *item)
{
	struct add *a = arg;

	return (journal_next(a->journal, item));
}

/* With -F, unread journal entries are no failure: the next run stores them. */
static bool
has_rest(void *arg)
{
	const struct add *a = arg;

	return (!a->f.o->follow &&
	    (a->journal == NULL || !journal_is_complete(a->journal)));
}

/* Return whether reading will fail before it yields any entry. */
static bool
is_first_file_unreadable(const struct options *o)
{
	const char *file = o->feed.input.files[0];
	struct stat st;

	return (!o->journal && file != NULL && strcmp(file, "-") != 0 &&
	    (eaccess(file, R_OK) == -1 ||
		(stat(file, &st) == 0 && S_ISDIR(st.st_mode))));
}

/* Let the input report its error and fill the --unacked file, without opening
 * the log. */
static void
run_without_log(struct add *a)
{
	if ((a->loop = bk_loop_new()) == NULL ||
	    bk_ingest_start(a->f.feed, a->loop) != 0) {
		(void)bk_runtime_fail(BK_ESYS, "%s", a->f.o->target);
		bk_ingest_opened(a->f.feed, BK_ESYS);
		return;
	}
	bk_ingest_opened(a->f.feed, BK_OK);
	bk_ingest_run(a->f.feed);
}

static bool
find_journal_error(void *arg, char text[INPUT_ERROR_SIZE])
{
	const struct add *a = arg;
	const char *why = journal_input_error(a->journal);

	return (why != NULL && snprintf(text, INPUT_ERROR_SIZE, "%s", why) > 0);
}

/* Return NULL with errno on failure. */
static struct appender *
start_appender(struct add *a)
{
	struct feeder *f = &a->f;
	const struct tracker *tracker = NULL;

	if (bk_ingest_start(f->feed, a->s->loop) == -1 ||
	    exporter_attach(a->exporter, a->s->loop) == -1)
		return (NULL);
	if (f->o->journal) {
		if ((a->journal = journal_new(a->s, f->o, f->feed)) == NULL)
			return (NULL);
		a->presence =
		    presence_new(a->s, f->o, f->feed, journal_stats_has_log, f);
		presence_watch_input(a->presence, find_journal_error);
		tracker = journal_stats_tracker(a->presence);
	}
	return (appender_new(a->s, f->o, f->feed, &f->waiting, tracker,
	    a->journal));
}

static void
run(struct add *a)
{
	struct feeder *f = &a->f;
	enum bk_status status = BK_ENOMEM;

	a->precompress = precompress_start(f->o);
	if (exporter_start(a->exporter) == 0)
		status = feeder_connect(f->o, &f->waiting, &a->s);
	else
		(void)bk_runtime_fail(status, "%s", f->o->target);
	if (status != BK_OK) {
		bk_ingest_opened(f->feed, status);
		return;
	}
	f->appender = start_appender(a);
	if (f->appender != NULL) {
		if (a->journal != NULL)
			journal_on_checkpoint(a->journal, appender_roll,
			    f->appender);
		a->s->failed = appender_store_failed;
		a->s->arg = f->appender;
		bk_ingest_run(f->feed);
		a->s->failed = NULL;
		return;
	}
	bk_log(BK_LOG_ERROR, "%s: cannot start writing: %s", f->o->target,
	    strerror(errno));
	bk_ingest_opened(f->feed, BK_ENOMEM);
}

int
add_run(const struct options *o)
{
	struct bk_ingest_ops ops = feeder_ops();
	struct add a = {.f = {.o = o, .waiting.o = o}};
	int signo, status;

	ops.add = add_entry;
	ops.stop = stop;
	ops.next = o->journal ? next_journal_entry : NULL;
	ops.has_rest = has_rest;
	if ((status = exporter_new(o->metrics, journal_stats_collect, &a.f,
		 &a.exporter)) != 0 ||
	    (status = bk_ingest_new(&o->feed, &ops, &a, &a.f.feed)) != 0) {
		exporter_free(a.exporter);
		return (status);
	}
	if (is_first_file_unreadable(o))
		run_without_log(&a);
	else
		run(&a);
	status = bk_ingest_finish(a.f.feed);
	signo = bk_ingest_signal(a.f.feed);
	if (a.journal != NULL && (status == 0 || journal_exit(a.journal) > 1))
		status = journal_exit(a.journal);
	exporter_free(a.exporter);
	presence_end(a.presence, status);
	appender_free(a.f.appender);
	precompress_free(a.precompress);
	journal_free(a.journal);
	bk_ingest_free(a.f.feed);
	presence_close(a.presence);
	bk_runtime_close(a.s);
	bk_loop_free(a.loop);
	if (signo != 0)
		bk_end_by_signal(signo);
	return (status);
}
