/*
 * sources.c - lists the logs and ledgers to read, and starts their fibers.
 *
 * The operands come first, followed by the logs that --match selects, in the
 * order of their names. With -F, one more fiber keeps looking for new logs.
 */
#include "bk-read/sources.h"

#include "base/log/log.h"
#include "base/xalloc.h"
#include "bk-read/select/ahead.h"
#include "bk-read/select/parts.h"
#include "bk-read/select/walk.h"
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

static struct merge_log *
merge_stage(struct pipeline *p)
{
	return (&p->select.reading.filter.merge);
}

static void
init_pipeline(struct pipeline *p, struct sources *all, const char *name)
{
	struct run *run = &all->run;
	struct selection *s = &p->select;

	p->all = all;
	*s = (struct selection){.run = run,
	    .o = run->o,
	    .window = {.o = run->o, .since = run->o->since},
	    .walk = &s->reading.walk};
	source_init(&s->source, run, name);
	s->reading = (struct reading){.run = run,
	    .o = run->o,
	    .s = run->s,
	    .source = &s->source,
	    .window = &s->window,
	    .health = &all->health};
	s->reading.filter = (struct filter){.o = run->o,
	    .source = &s->source,
	    .window = &s->window,
	    .merge.source = &s->source};
	print_init(&merge_stage(p)->print, &s->source, &all->printer);
}

bool
sources_has_printed(struct pipeline *p)
{
	return (merge_stage(p)->print.position.printed);
}

static int
compare_sources(const void *a, const void *b)
{
	return (strcmp(((const struct pipeline *)a)->select.source.name,
	    ((const struct pipeline *)b)->select.source.name));
}

static struct pipeline *
find_source(const struct sources *all, const char *source)
{
	struct pipeline key = {.select.source.name = source};
	struct pipeline **found = tfind(&key, &all->by_name, compare_sources);

	return (found != NULL ? *found : NULL);
}
static struct pipeline *
add_source(struct sources *all, const char *source)
{
	size_t size = strlen(source) + 1;
	struct pipeline *p;

	XARRAY_GROW(all->items, all->run.n);
	p = xcalloc(1, sizeof(*p) + size);
	init_pipeline(p, all, memcpy(p + 1, source, size));
	all->items[all->run.n++] = p;
	if (all->run.o->follow || all->run.o->merge)
		all->run.concurrent = MAX(all->run.n, all->run.concurrent);
	(void)xnonnull(tsearch(p, &all->by_name, compare_sources));
	return (p);
}

/* The functions below run the fibers. */

static void find_new_logs(struct pipeline *finder);

static void
read_source(struct pipeline *p)
{
	if (p->all->run.stop)
		p->select.interrupted = true;
	else
		run_record_status(&p->all->run, walk_source(&p->select));
	walk_close(&p->select);
	scouts_end(&p->select);
	merge_leave(merge_stage(p));
	p->select.reading.caught_up = true;
}

static void
fiber_main(void *arg)
{
	struct pipeline *p = arg;

	assert(p->has_fiber && p->all->nfibers > 0);
	if (p == p->all->finder)
		find_new_logs(p);
	else
		read_source(p);
	p->has_fiber = false;
	p->all->nfibers--;
	bk_event_signal(&p->all->fiber_ended);
}

/* The fiber is never cancelled. It ends by itself after run_stop(), so that it
 * can record its position. */
static void
start_fiber(struct pipeline *p)
{
	struct sources *all = p->all;

	assert(!p->has_fiber);
	p->has_fiber = true;
	all->nfibers++;
	if (bk_fiber_detach(all->run.s->env, fiber_main, p) == BK_OK)
		return;
	p->has_fiber = false;
	all->nfibers--;
	bk_log(BK_LOG_ERROR,
	    "cannot read %zu logs at once: out of memory; raise the limits on "
	    "address space and vm.max_map_count, or read fewer logs",
	    all->run.n);
	all->run.status = EX_OSERR;
	run_stop(&all->run);
	merge_leave(merge_stage(p));
}

static void start_part(void *arg, struct bk_log_ranges *part);

static void
start_source(struct pipeline *p)
{
	struct sources *all = p->all;

	if (!all->run.stop && all->merge != NULL)
		merge_join(all->merge, merge_stage(p));
	p->select.start_part = start_part;
	p->select.start_part_arg = p;
	if (!all->run.stop)
		start_fiber(p);
}

static void
start_part(void *arg, struct bk_log_ranges *part)
{
	const struct pipeline *whole = arg;
	const struct source *log = &whole->select.source;
	struct sources *all = whole->all;
	struct pipeline *p = add_source(all, log->name);

	p->select.part = *part;
	p->select.source.index = log->index;
	p->select.source.is_matched = log->is_matched;
	p->select.source.part = part->items[0].position;
	p->select.last_end =
	    part->last_size >= 0 ? whole->select.last_end : BK_END_CONFIRMED;
	all->started = all->run.n;
	start_source(p);
}

/* The functions below find the logs that match the patterns of --match. */

struct listing {
	struct pipeline *finder;
	bool follows; /* The fibers are running, so a new log starts at once. */
	bool *used;   /* Whether each pattern has matched a log. */
	size_t nlogs; /* The number of logs in the cluster. */
};

static bool
matches(const struct listing *l, const char *name)
{
	const struct options *o = l->finder->select.o;
	bool found = false;

	for (size_t i = 0; i < o->excluded.n; i++)
		if (bk_name_matches(o->excluded.values[i], name))
			return (false);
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
static void
add_match(const struct listing *l, const char *name)
{
	struct sources *all = l->finder->all;
	struct pipeline *p = find_source(all, name);

	if (p == NULL) {
		p = add_source(all, name);
		p->select.source.is_matched = true;
	} else if (p->select.deleted && !p->has_fiber) {
		p->select.reading.done = p->select.reading.following = false;
		p->select.window.since = p->select.o->since;
	} else {
		return;
	}
	if (l->follows) {
		p->select.is_new = true;
		all->started = all->run.n;
		start_source(p);
	}
}

static enum bk_status
list_matches(struct listing *l)
{
	struct bk_node logs;
	enum bk_status status;

	do
		status =
		    bk_named_logs_list(&l->finder->all->run.s->client, &logs);
	while (reading_retry(&l->finder->select.reading, status));
	l->nlogs = logs.nchildren;
	for (size_t i = 0; status == BK_OK && i < logs.nchildren; i++)
		if (matches(l, logs.children[i]))
			add_match(l, logs.children[i]);
	bk_node_fini(&logs);
	return (status);
}

static void
pause_listing(const struct listing *l)
{
	reading_sleep(&l->finder->select.reading,
	    LIST_PAUSE + (int64_t)l->nlogs * PAUSE_PER_LOG);
}

static int
report_listing(const struct pipeline *finder, enum bk_status status)
{
	return (bk_runtime_fail(status, "%s", finder->select.source.name));
}

static void
find_new_logs(struct pipeline *finder)
{
	struct listing l = {finder, .follows = true};
	enum bk_status status = BK_OK;

	finder->select.reading.following = true;
	while (status == BK_OK && !finder->all->run.stop &&
	    !window_expired(&finder->select.window)) {
		pause_listing(&l);
		status = list_matches(&l);
	}
	if (status != BK_OK && !finder->all->run.stop) {
		finder->all->run.status = report_listing(finder, status);
		run_stop(&finder->all->run);
	}
}

/* Adds the logs that match now. Unless -F will look for more, a pattern without
 * a match is an error, and --wait waits for a match. */
static int
add_matches(struct sources *all)
{
	const struct options *o = all->run.o;
	struct listing l = {all->finder, .used = xcalloc(o->npatterns, 1)};
	int64_t began = bk_clock_now();
	enum bk_status status = list_matches(&l);

	while (status == BK_OK && o->wait && !o->discovers && !all->run.stop &&
	    memchr(l.used, 0, o->npatterns) != NULL &&
	    bk_clock_now() - began < o->wait_for &&
	    !window_expired(&l.finder->select.window)) {
		pause_listing(&l);
		status = list_matches(&l);
	}
	for (size_t i = 0; status == BK_OK && i < o->npatterns; i++) {
		if (l.used[i])
			continue;
		bk_log(o->discovers ? BK_LOG_INFO : BK_LOG_ERROR,
		    "%s: no log matches this pattern%s", o->patterns[i],
		    o->excluded.n > 0 ? " without matching --exclude" : "");
		if (!o->discovers)
			all->run.status = EX_NOINPUT;
	}
	free(l.used);
	return (status == BK_OK ? EX_OK : report_listing(l.finder, status));
}

/* The functions below open the sources ahead, and read them. */

static enum bk_status
open_early(void *item)
{
	return (ahead_open(item));
}

static void
close_opened(struct sources *all)
{
	struct selection *s;

	while ((s = bk_ahead_drop(&all->ahead)) != NULL)
		walk_close(s);
	all->run.epoch_cache.is_valid = false;
}

void
sources_cancel_ahead(struct sources *all)
{
	close_opened(all);
	for (size_t i = all->started; i < all->run.n; i++)
		scouts_end(&all->items[i]->select);
}

/* Blocks until the next source has been opened, if that is possible. */
static void
take_opened(struct sources *all)
{
	struct bk_ahead *queue = &all->ahead;

	if (all->run.n < 2 || all->run.o->recover)
		return;
	if (bk_ahead_has_stalled(queue, output_take_stall(all->printer.out)) ||
	    bk_ahead_is_outdated(queue))
		close_opened(all);
	while (bk_ahead_has_room(queue) &&
	    all->started + queue->count < all->run.n) {
		struct pipeline *p = all->items[all->started + queue->count];

		bk_ahead_start(queue, &p->job, &p->select);
	}
	(void)bk_ahead_take(queue);
}

int
sources_list(struct sources *all)
{
	const struct options *o = all->run.o;

	STAILQ_INIT(&all->run.sources);
	STAILQ_INIT(&all->printer.logs);
	all->printer.run = &all->run;
	all->run.cursors.path = o->cursor;
	bk_ahead_init(&all->ahead, all->run.s->env,
	    scouts_logs_ahead(&all->run), open_early);
	/* Logs and parts that appear later must find the others taking turns. */
	all->run.concurrent = o->discovers || parts_are_possible(o) ? 2 : 1;
	for (int i = 0; i < o->nsources; i++)
		(void)add_source(all, o->sources[i]);
	if (o->npatterns == 0)
		return (EX_OK);
	all->finder = xcalloc(1, sizeof(*all->finder));
	init_pipeline(all->finder, all, o->patterns[0]);
	return (add_matches(all));
}

void
sources_read_next(struct sources *all)
{
	if (all->run.concurrent == 1) {
		take_opened(all);
		read_source(all->items[all->started++]);
		return;
	}
	while (all->started < all->run.n)
		start_source(all->items[all->started++]);
	if (all->run.o->discovers && !all->run.stop)
		start_fiber(all->finder);
	while (all->nfibers > 0)
		(void)bk_event_wait(all->run.s->env, &all->fiber_ended,
		    BK_FOREVER);
}

static void
keep_node(void *node)
{
	(void)node;
}

void
sources_free(struct sources *all)
{
	tdestroy(all->by_name, keep_node);
	for (size_t i = 0; i < all->run.n; i++) {
		bk_ranges_fini(&all->items[i]->select.part);
		free(all->items[i]);
	}
	free(all->items);
	free(all->finder);
	cursor_fini(&all->run.cursors);
}
