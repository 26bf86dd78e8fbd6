/*
 * sources.c - lists the logs and ledgers to read, and starts their fibers.
 *
 * The operands come first, followed by the logs that --match selects, in the
 * order of their names. With -F, one more fiber keeps looking for new logs.
 */
#include "bk-read/merge.h"
#include "bk-read/window.h"

#include "base/array.h"
#include "base/log.h"
#include "crypto/rights.h"

#include <assert.h>
#include <search.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sysexits.h>

/* The pause between two listings of the cluster's logs. It grows by
 * PAUSE_PER_LOG for each log, to limit the load on the metadata store. */
#define LIST_PAUSE (250 * BK_MS)
#define PAUSE_PER_LOG (BK_MS / 4)

static void
init_reading(struct reading *r, struct run *run, const char *source)
{
	*r = (struct reading){.run = run,
	    .o = run->o,
	    .s = run->s,
	    .source = source,
	    .since = run->o->since};
}

static int
compare_sources(const void *a, const void *b)
{
	return (strcmp(((const struct reading *)a)->source,
	    ((const struct reading *)b)->source));
}

static struct reading *
find_source(const struct run *run, const char *source)
{
	struct reading key = {.source = source};
	struct reading **found = tfind(&key, &run->by_name, compare_sources);

	return (found != NULL ? *found : NULL);
}

/* Returns NULL when out of memory. */
static struct reading *
add_source(struct run *run, const char *source)
{
	size_t size = strlen(source) + 1;
	struct reading *r;

	if (BK_ARRAY_GROW(run->readings, run->n) != 0 ||
	    (r = calloc(1, sizeof(*r) + size)) == NULL)
		return (NULL);
	init_reading(r, run, memcpy(r + 1, source, size));
	r->index = run->n;
	run->readings[run->n++] = r;
	if (run->o->follow || run->o->merge)
		run->concurrent = MAX(run->n, run->concurrent);
	return (tsearch(r, &run->by_name, compare_sources) != NULL ? r : NULL);
}

/* The functions below run the fibers. */

static void find_new_logs(struct reading *finder);

static void
read_source(struct reading *r)
{
	if (r->run->stop)
		r->interrupted = true;
	else
		run_record_status(r->run, walk_source(r));
	bk_walk_close(&r->walk);
	merge_leave(r);
	r->caught_up = true;
}

static void
fiber_main(void *arg)
{
	struct reading *r = arg;

	assert(r->has_fiber && r->run->nfibers > 0);
	if (r == r->run->finder)
		find_new_logs(r);
	else
		read_source(r);
	r->has_fiber = false;
	r->run->nfibers--;
	bk_event_signal(&r->run->fiber_ended);
}

/* The fiber is never cancelled. It ends by itself after run_stop(), so that it
 * can record its position. */
static void
start_fiber(struct reading *r)
{
	struct run *run = r->run;

	assert(!r->has_fiber);
	r->has_fiber = true;
	run->nfibers++;
	if (bk_fiber_detach(run->s->env, fiber_main, r) == BK_OK)
		return;
	r->has_fiber = false;
	run->nfibers--;
	bk_log(BK_LOG_ERROR,
	    "cannot read %zu logs at once: out of memory; raise the limits on "
	    "address space and vm.max_map_count, or read fewer logs",
	    run->n);
	run->status = EX_OSERR;
	run_stop(run);
	merge_leave(r);
}

static void
start_source(struct reading *r)
{
	struct run *run = r->run;

	if (!run->stop && run->merge != NULL && !merge_join(r)) {
		run->status = bk_runtime_fail(BK_ENOMEM, "%s", r->source);
		run_stop(run);
	}
	if (!run->stop)
		start_fiber(r);
}

/* The functions below find the logs that match the patterns of --match. */

struct listing {
	struct reading *finder;
	bool follows; /* The fibers are running, so a new log starts at once. */
	bool *used;   /* Whether each pattern has matched a log. */
	size_t nlogs; /* The number of logs in the cluster. */
};

static bool
matches(const struct listing *l, const char *name)
{
	const struct options *o = l->finder->o;
	bool found = false;

	for (size_t i = 0; i < o->npatterns; i++) {
		if (bk_name_matches(o->patterns[i], name)) {
			found = true;
			if (l->used != NULL)
				l->used[i] = true;
		}
	}
	return (found && bk_named_log_valid(name));
}

/* Adds a matching log, unless it is known. If a known log was deleted, starts to
 * read the new log of that name. */
static enum bk_status
add_match(const struct listing *l, const char *name)
{
	struct run *run = l->finder->run;
	struct reading *r = find_source(run, name);

	if (r == NULL) {
		if ((r = add_source(run, name)) == NULL)
			return (BK_ENOMEM);
		r->matched = true;
	} else if (r->deleted && !r->has_fiber) {
		r->done = r->following = false;
		r->since = r->o->since;
	} else {
		return (BK_OK);
	}
	if (l->follows) {
		r->is_new = true;
		run->started = run->n;
		start_source(r);
	}
	return (BK_OK);
}

static enum bk_status
list_matches(struct listing *l)
{
	struct bk_node logs;
	enum bk_status status;

	do
		status = bk_named_logs_list(&l->finder->s->client, &logs);
	while (reading_retry(l->finder, status));
	l->nlogs = logs.nchildren;
	for (size_t i = 0; status == BK_OK && i < logs.nchildren; i++)
		if (matches(l, logs.children[i]))
			status = add_match(l, logs.children[i]);
	bk_node_fini(&logs);
	return (status);
}

static void
pause_listing(const struct listing *l)
{
	reading_sleep(l->finder,
	    LIST_PAUSE + (int64_t)l->nlogs * PAUSE_PER_LOG);
}

static int
report_listing(const struct reading *finder, enum bk_status status)
{
	return (bk_runtime_fail(status, "%s", finder->source));
}

static void
find_new_logs(struct reading *finder)
{
	struct listing l = {finder, .follows = true};
	enum bk_status status = BK_OK;

	finder->following = true;
	while (
	    status == BK_OK && !finder->run->stop && !window_expired(finder)) {
		pause_listing(&l);
		status = list_matches(&l);
	}
	if (status != BK_OK && !finder->run->stop) {
		finder->run->status = report_listing(finder, status);
		run_stop(finder->run);
	}
}

/* Adds the logs that match now. Unless -F will look for more, a pattern without
 * a match is an error, and --wait waits for a match. */
static int
add_matches(struct run *run)
{
	const struct options *o = run->o;
	struct listing l = {run->finder, .used = calloc(o->npatterns, 1)};
	int64_t began = bk_clock_now();
	enum bk_status status = l.used != NULL ? list_matches(&l) : BK_ENOMEM;

	while (status == BK_OK && o->wait && !o->discovers && !run->stop &&
	    memchr(l.used, 0, o->npatterns) != NULL &&
	    bk_clock_now() - began < o->wait_for && !window_expired(l.finder)) {
		pause_listing(&l);
		status = list_matches(&l);
	}
	for (size_t i = 0; status == BK_OK && i < o->npatterns; i++) {
		if (l.used[i])
			continue;
		bk_log(o->discovers ? BK_LOG_INFO : BK_LOG_ERROR,
		    "%s: no log matches this pattern", o->patterns[i]);
		if (!o->discovers)
			run->status = EX_NOINPUT;
	}
	free(l.used);
	return (status == BK_OK ? EX_OK : report_listing(l.finder, status));
}

int
sources_list(struct run *run)
{
	const struct options *o = run->o;

	/* Logs that appear later must find the others taking turns. */
	run->concurrent = o->discovers ? 2 : 1;
	for (int i = 0; i < o->nsources; i++)
		if (add_source(run, o->sources[i]) == NULL)
			return (bk_runtime_fail(BK_ENOMEM, "%s", o->target));
	if (o->npatterns == 0)
		return (EX_OK);
	if ((run->finder = calloc(1, sizeof(*run->finder))) == NULL)
		return (bk_runtime_fail(BK_ENOMEM, "%s", o->target));
	init_reading(run->finder, run, o->patterns[0]);
	return (add_matches(run));
}

void
sources_read_next(struct run *run)
{
	if (run->concurrent == 1) {
		ahead_take_source(run);
		read_source(run->readings[run->started++]);
		return;
	}
	while (run->started < run->n)
		start_source(run->readings[run->started++]);
	if (run->o->discovers && !run->stop)
		start_fiber(run->finder);
	while (run->nfibers > 0)
		(void)bk_event_wait(run->s->env, &run->fiber_ended, BK_FOREVER);
}

static void
keep_node(void *node)
{
	(void)node;
}

void
sources_free(struct run *run)
{
	tdestroy(run->by_name, keep_node);
	for (size_t i = 0; i < run->n; i++)
		free(run->readings[i]);
	free(run->readings);
	free(run->finder);
}
