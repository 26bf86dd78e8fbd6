/*
 * ship.c - the run of bk-ship. All files share one runtime, one watch
 * and one input reader, which reads nothing itself but handles the signals and
 * standard output.
 */
#include "bk-add/bk-ship/files/ship.h"

#include "base/log/log.h"
#include "base/xalloc.h"
#include "bk-add/bk-ship/files/census.h"
#include "bk-add/bk-ship/files/orphans.h"
#include "bk-add/writer/append/feeder.h"
#include "bk-add/writer/monitor/exporter.h"
#include "bk-add/writer/monitor/presence.h"
#include "client/name/named_log.h"
#include "config/opt/common.h"
#include "config/opt/opt.h"
#include "daemon/process/process.h"
#include "format/time/time_zones.h"
#include "meta/ledger/tree.h"
#include "meta/zk/zk_limits.h"
#include "tool/async_stdout.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sysexits.h>
#include <unistd.h>

#define WIDTH 32 /* The number of logs that are looked up at once. */
/* An open log has three watches. This is a generous length of their paths below the
 * root. */
#define WATCH_PATH 34
/* -F looks for finished logs ten times within --keep-time, within these bounds. */
#define SWEEP_MIN (2 * BK_SECOND)
#define SWEEP_MAX (3600 * BK_SECOND)

struct ship {
	struct shipping all;
	struct fileset *files;
	struct bk_loop *own_loop; /* Used only if there is no runtime. */
	struct presence *presence;
	struct exporter *exporter;
	struct bk_fiber *lister;
	bool listing;    /* True until the existing logs are known. */
	bool sweeping;   /* True while `lister` removes finished logs. */
	bool done;       /* True once the fileset has no more work. */
	bool lacks_zone; /* True once an unknown TZ has stopped the run. */
	/* The callback of close_all(), or NULL. */
	bk_done_cb *closed;
	void *closed_arg;
};

static struct shipper_stats
collect_stats(void *arg)
{
	struct ship *p = arg;

	return (fileset_census(p->files));
}

static bool
has_logs(void *arg)
{
	struct shipper_stats s = collect_stats(arg);

	return (s.active_files + s.dormant_files > 0);
}

static bool
find_error(void *arg, char text[INPUT_ERROR_SIZE])
{
	struct ship *p = arg;

	return (!p->listing && fileset_find_error(p->files, text));
}

static void
stop(void *arg)
{
	struct ship *p = arg;

	if (p->all.changed == NULL)
		return;
	p->listing = p->sweeping = false;
	bk_fiber_cancel(&p->lister);
	fileset_stop(p->files);
	bk_timer_set(p->all.changed, 0);
}

static void
on_changed(void *arg)
{
	struct ship *p = arg;
	bool has_work;

	if (p->listing || p->done)
		return;
	/* A follower would otherwise retry the file for ever. */
	if (bk_local_zone_is_missing() && !p->lacks_zone) {
		p->lacks_zone = true;
		stop(p);
		bk_ingest_stop_children(p->all.feed, false);
	}
	has_work = fileset_advance(p->files);
	if (fileset_has_shipped(p->files))
		presence_update(p->presence);
	if (has_work || p->sweeping)
		return;
	p->done = true;
	if (p->closed != NULL)
		p->closed(p->closed_arg, BK_OK);
	else
		bk_ingest_resume(p->all.feed);
}

static void
on_signal(void *arg)
{
	struct ship *p = arg;

	presence_signal(p->presence);
	stop(p);
}

static enum bk_input_result
await_files(void *arg, struct bk_input_item *item)
{
	const struct ship *p = arg;

	(void)item;
	return (p->done ? BK_INPUT_END : BK_INPUT_WAIT);
}

static void
close_all(void *arg, bk_done_cb *cb, void *cb_arg)
{
	struct ship *p = arg;

	p->closed = cb;
	p->closed_arg = cb_arg;
	stop(p);
	if (p->done)
		cb(cb_arg, BK_OK);
}

/* Once the shippers have started, they report their unstored lines themselves. */
static bool
has_rest(void *arg)
{
	const struct ship *p = arg;

	return (p->all.changed == NULL && !p->all.o->follow);
}

static void
on_store_failed(void *arg, enum bk_status status)
{
	struct ship *p = arg;

	if (!p->all.s->local && status != BK_EMOVED)
		return;
	if (p->all.o->ship->match != NULL)
		(void)bk_runtime_fail(status, "%s", p->all.o->target);
	fileset_store_failed(p->files, status);
	stop(p);
}

/* The logs that earlier runs of the pattern have created. */
struct own_logs {
	struct ship *p;
	char **names;
	size_t n;
};

static void
add_own_log(void *arg, const char *name)
{
	struct own_logs *logs = arg;

	XARRAY_GROW(logs->names, logs->n);
	logs->names[logs->n] = xstrdup(name);
	logs->n++;
}

static enum bk_status
note_creation(void *arg, size_t i)
{
	const struct own_logs *logs = arg;
	struct bk_runtime *s = logs->p->all.s;
	char path[BK_PATH_MAX + 1];
	struct bk_node_stat stat;
	enum bk_status status;

	(void)bk_named_log_path(&s->tree, logs->names[i], path);
	status = bk_node_exists(s->meta, path, BK_NO_WATCH, &stat);
	if (status == BK_OK && stat.created_ms > 0 &&
	    stat.created_ms < INT64_MAX / BK_MS)
		fileset_note_run(logs->p->files, stat.created_ms * BK_MS);
	return (status == BK_ENONODE ? BK_OK : status);
}

/* Tell the fileset which logs exist, and when the pattern first ran. */
static enum bk_status
examine_logs(struct ship *p)
{
	struct own_logs logs = {.p = p};
	struct bk_node names;
	enum bk_status status = bk_named_logs_list(&p->all.s->client, &names);

	for (size_t i = 0; status == BK_OK && i < names.nchildren; i++)
		fileset_note_log(p->files, names.children[i]);
	if (status == BK_OK && fileset_needs_first_run(p->files)) {
		fileset_each_log(p->files, names.children, names.nchildren,
		    add_own_log, &logs);
		status = bk_fiber_each(p->all.s->env, logs.n, WIDTH,
		    note_creation, &logs);
	}
	while (logs.n > 0)
		free(logs.names[--logs.n]);
	free(logs.names);
	if (status == BK_OK && !p->all.hosts.is_listed &&
	    strstr(p->all.o->name_format, "%h") != NULL)
		p->all.hosts =
		    (struct other_hosts){.is_listed = true, .names = names};
	else
		bk_node_fini(&names);
	return (status == BK_OK ? orphans_trace(&p->all, p->files) : status);
}

static void
sweep(struct ship *p)
{
	const struct options *o = p->all.o;
	enum bk_status status;

	p->sweeping = true;
	do {
		status = orphans_remove(&p->all, p->files);
		if (status != BK_OK && !bk_fiber_cancelled())
			bk_log(BK_LOG_INFO,
			    "%s: cannot delete finished logs now: %s",
			    o->target, bk_status_text(status));
	} while (o->follow &&
	    bk_sleep(p->all.s->env,
		MAX(SWEEP_MIN, MIN(o->keep_time / 10, SWEEP_MAX))) == BK_OK);
	p->sweeping = false;
	bk_timer_set(p->all.changed, 0);
}

/* The setting keep-time must not change an existing log, so only the option counts. */
static bool
deletes_logs(const struct options *o)
{
	return (o->has_keep_time && o->keep_time > 0 && !o->dry_run);
}

static void
list_logs(void *arg)
{
	struct ship *p = arg;
	enum bk_status status;

	do {
		status = examine_logs(p);
		if (bk_fiber_cancelled())
			return;
	} while (status != BK_OK && bk_waiting_can_help(status) &&
	    waiting_continue(&p->all.waiting, status, bk_status_text(status)) &&
	    bk_sleep(p->all.s->env, BK_SECOND) == BK_OK);
	if (status == BK_OK) {
		p->listing = false;
		bk_timer_set(p->all.changed, 0);
		if (deletes_logs(p->all.o))
			sweep(p);
	} else if (!bk_fiber_cancelled()) {
		(void)bk_runtime_fail(status, "%s", p->all.o->target);
		bk_ingest_failed(p->all.feed, status);
	}
}

/* A dry run creates nothing, and takes a missing store for an empty one. */
static enum bk_status
connect_to_read(struct bk_runtime **s)
{
	const struct bk_runtime_config config = {.cluster = bk_common.cluster,
	    .auth_file = bk_common.auth_file,
	    .bookies = true,
	    .need_any = true};
	enum bk_status status = bk_runtime_open(&config, s);

	return (status == BK_ENONODE ? BK_OK : status);
}

static enum bk_status
out_of_memory(const struct options *o)
{
	(void)bk_runtime_fail(BK_ENOMEM, "%s", o->target);
	return (BK_ENOMEM);
}

/* Return how many logs one ZooKeeper session can keep open, with a tenth to spare. */
static size_t
open_logs_max(const struct bk_runtime *s)
{
	char root[BK_PATH_MAX + 1];

	bk_tree_path(&s->tree, root, "/");
	return (BK_ZK_WATCH_BYTES / 10 * 9 / (3 * (strlen(root) + WATCH_PATH)));
}

/* Open the files, and then the runtime. Errors are logged. */
static enum bk_status
start(struct ship *p)
{
	struct shipping *all = &p->all;
	struct bk_loop *loop;
	enum bk_status status;

	all->watch = watch_new();
	if ((p->files = fileset_new(all)) == NULL ||
	    exporter_start(p->exporter) == -1)
		return (out_of_memory(all->o));
	status = all->o->dry_run ?
	    connect_to_read(&all->s) :
	    feeder_connect(all->o, &all->waiting, &all->s);
	if (status != BK_OK)
		return (status);
	loop = all->s != NULL ? all->s->loop : (p->own_loop = bk_loop_new());
	if (loop == NULL || bk_ingest_start(all->feed, loop) == -1 ||
	    watch_start(all->watch, loop) == -1 ||
	    exporter_attach(p->exporter, loop) == -1)
		return (out_of_memory(all->o));
	all->changed = xnonnull(bk_timer_new(loop, on_changed, p));
	if (all->s != NULL) {
		all->s->failed = on_store_failed;
		all->s->arg = p;
		all->open_max = all->s->local ? 0 : open_logs_max(all->s);
		p->listing = all->o->ship->match != NULL;
		p->presence =
		    presence_new(all->s, all->o, all->feed, has_logs, p);
		presence_watch_input(p->presence, find_error);
	}
	if (!p->listing)
		bk_timer_set(all->changed, 0);
	else if (bk_fiber_start(all->s->env, &p->lister, list_logs, p) != BK_OK)
		return (out_of_memory(all->o));
	return (BK_OK);
}

static int
finish(struct ship *p)
{
	int shipped = p->all.changed != NULL && !p->listing ?
	    fileset_finish(p->files) :
	    EX_OK;
	int status = bk_ingest_finish(p->all.feed);

	if (status != EX_OK)
		return (status);
	if (!p->all.o->dry_run || shipped > 1)
		return (shipped);
	(void)printf("bytes %" PRId64 "\n", p->all.unstored);
	return ((status = bk_close_stdout()) != EX_OK ? status : shipped);
}

int
ship_run(const struct options *o)
{
	const struct bk_ingest_ops ops = {.close = close_all,
	    .stop = on_signal,
	    .next = await_files,
	    .has_rest = has_rest};
	struct ship p = {.all = {.o = o, .waiting.o = o}};
	int signo,
	    status = exporter_new(o->metrics, collect_stats, &p, &p.exporter);

	if (status != EX_OK ||
	    (status = bk_ingest_new(&o->feed, &ops, &p, &p.all.feed)) !=
		EX_OK) {
		exporter_free(p.exporter);
		return (status);
	}
	/* Each file is kept open, so that it can be finished after it is deleted. */
	(void)bk_daemon_raise_descriptors();
	bk_ingest_opened(p.all.feed, start(&p));
	bk_ingest_run(p.all.feed);
	status = finish(&p);
	signo = bk_ingest_signal(p.all.feed);
	bk_fiber_cancel(&p.lister);
	if (p.all.s != NULL)
		p.all.s->failed = NULL;
	exporter_free(p.exporter);
	presence_end(p.presence, status);
	fileset_free(p.files);
	bk_node_fini(&p.all.hosts.names);
	watch_free(p.all.watch);
	bk_timer_free(p.all.changed);
	bk_ingest_free(p.all.feed);
	presence_close(p.presence);
	bk_runtime_close(p.all.s);
	bk_loop_free(p.own_loop);
	if (signo != 0)
		bk_end_by_signal(signo);
	return (status);
}
