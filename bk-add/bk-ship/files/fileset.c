/*
 * fileset.c - keeps the list of files up to date, and starts and finishes their
 * shippers. fileset_decide.c chooses the files that get a shipper.
 *
 * A file takes its next step when a scan finds it, when its shipper changes state,
 * when a file that it waits for changes, or at a set time.
 */
#include "bk-add/bk-ship/files/fileset_impl.h"

#include "base/backoff.h"
#include "base/file/path.h"
#include "base/log/log.h"
#include "base/os/clock.h"
#include "base/xalloc.h"
#include "bk-add/writer/conf/log_name.h"
#include "bk-add/writer/loss/loss.h"

#include <fnmatch.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sysexits.h>

/* The most logs that are being opened at a time. More would only queue up in
 * the metadata store, and time out. The embedded store commits their writes together,
 * so there a larger group is cheaper. */
#define STARTING_MAX 16
#define STARTING_MAX_EMBEDDED 64
/* Bounds of the pause after which -F starts a failed shipper again. */
#define RETRY_MIN (10 * BK_SECOND)
#define RETRY_MAX (3600 * BK_SECOND)
/* While files wait for a log, at most this many others are closed at a time. */
#define EVICTED_MAX 256
#define EVICTION_PAUSE (250 * BK_MS)

static void
on_shipper_changed(void *arg)
{
	struct file *f = arg;

	file_schedule(f, 0);
	bk_timer_set(f->set->all->changed, 0);
}

/* At the descriptor limit, close a dormant file in favour of one that is being written. */
static void
provide_descriptor(struct file *f)
{
	struct follow *reader = shipper_reader(f->shipper);
	struct content *own = follow_live_file(reader);
	struct file *other;

	if (own == NULL || own->fd != -1 || follow_is_quiet(reader))
		return;
	while ((other = TAILQ_FIRST(&f->set->dormant)) != NULL) {
		struct content *file =
		    follow_live_file(shipper_reader(other->shipper));

		file_enlist(other, NULL);
		if (file != NULL && file->fd != -1) {
			content_close(file);
			(void)content_open(own);
			return;
		}
	}
}

static void
on_refreshed(void *arg)
{
	struct file *f = arg;

	file_note_deleted(f);
	if (f->state == DORMANT)
		on_shipper_changed(f);
	else
		provide_descriptor(f);
}

static void
open_file(struct file *f)
{
	struct fileset *set = f->set;

	if (f->shipper == NULL)
		f->shipper = shipper_new(set->all,
		    set->pattern != NULL ? &set->group : NULL, f->path, f->log,
		    on_shipper_changed, f);
	if (f->only_finishes)
		shipper_only_finish(f->shipper);
	follow_observe(shipper_reader(f->shipper), on_refreshed, f);
	follow_count_lines(shipper_reader(f->shipper), &set->stored_lines);
	provide_descriptor(f);
}

/* The functions below find the first run of the pattern. */

bool
fileset_needs_first_run(struct fileset *set)
{
	struct file *f;

	fileset_add_compressed(set);
	RB_FOREACH(f, file_paths, &set->paths)
		if (!fileset_has_log(set, f->log))
			return (true);
	return (set->all->o->follow);
}

char *
fileset_log_glob(const struct fileset *set, const struct selection *s)
{
	const struct options *o = set->all->o;
	const char *variable = "";

	if (s == NULL && o->ship->match->next == NULL)
		s = o->ship->match;
	if (s != NULL && s->directory == NULL) {
		variable = s->pattern + strcspn(s->pattern, "*?[");
		while (variable > s->pattern && variable[-1] != '/')
			variable--;
	}
	return (log_name_glob(o->name_format, variable));
}

static bool
has_one_pattern(const struct fileset *set)
{
	const struct selection *s = set->all->o->ship->match;

	return (s->next == NULL && s->directory == NULL);
}

void
fileset_each_log(struct fileset *set, const char *const *names, size_t n,
    void (*each)(void *arg, const char *name), void *arg)
{
	char *glob = has_one_pattern(set) ? fileset_log_glob(set, NULL) : NULL;
	struct file *f;

	for (size_t i = 0; i < n && glob != NULL; i++)
		if (fnmatch(glob, names[i], 0) == 0)
			each(arg, names[i]);
	/* A name that was shortened may not fit. */
	RB_FOREACH(f, file_paths, &set->paths)
		if (fileset_has_log(set, f->log) &&
		    (glob == NULL || fnmatch(glob, f->log, 0) != 0))
			each(arg, f->log);
	free(glob);
}

void
fileset_note_run(struct fileset *set, int64_t time)
{
	set->has_run_before = true;
	set->group.first_run = MIN(set->group.first_run, time);
}

/* The functions below keep the list of files up to date. */

static void
on_found(void *arg, const char *path, const struct file_info *info,
    bool is_link)
{
	struct fileset *set = arg;
	struct file *f = file_find(set, path);
	bool replaced =
	    f != NULL && !file_info_is(&f->info, info->inode, info->birth);

	if (replaced && f->state < DUE && f->shipper == NULL) {
		file_remove(f);
		f = NULL;
	}
	if (f == NULL) {
		if ((f = file_add(set, path)) == NULL)
			return;
		/* Open a probable source at once, before it can be rotated. */
		if (file_find_namesake(f, file_is_any) == NULL)
			open_file(f);
		else if (set->scan > 1)
			file_schedule(f, bk_clock_now() + COPY_DELAY);
	} else if (f->state == FINISHED &&
	    (replaced || f->info.mode != info->mode ||
		f->info.uid != info->uid || f->info.gid != info->gid)) {
		file_schedule(f, 0);
	}
	if (replaced)
		file_drop_trail(f);
	file_set_info(f, info, is_link);
	if (replaced && f->state >= DUE && file_last_log(f) == NULL)
		file_leave_trail(f);
	f->last_scan = set->scan;
}

static void
on_missed(void *arg, char *path, bool was_renamed)
{
	struct fileset *set = arg;
	struct file f = {.set = set, .path = path, .base = bk_base_name(path)};
	struct file *known = file_find(set, path);

	/* A shipper that has ended for lack of a file must start again. */
	if (known != NULL && known->state == FINISHED)
		known->is_absent = true;
	/* A file that is named after another one may be a rotator's temporary copy. */
	if (known != NULL || file_find_namesake(&f, file_is_any) != NULL)
		return;
	if (!was_renamed && !fileset_was_compressed(set, path)) {
		loss_warn(
		    "%s: lines may be missing from the log: the file was deleted before "
		    "it could be opened",
		    path);
		return;
	}
	set->has_missed_compression = true;
	fileset_name_log(set, path, f.log);
	if (was_renamed && fileset_has_log(set, f.log))
		(void)file_add_absent(set, path);
}

static bool
has_vanished(const struct file *f)
{
	struct file_info info;

	/* A scan does not look for a file that matches only by its former name. */
	return (f->state < DUE && f->shipper == NULL &&
	    f->last_scan != f->set->scan &&
	    !(f->is_absent && f->state == UNDECIDED) &&
	    (!f->matches_plain || fs_stat(f->path, FS_FILE, &info) != 0));
}

/* Decide again about a file that has yielded to another path, if that is gone. */
static void
check_paths(struct file *f)
{
	if ((f->is_alias && file_find_original(f) == NULL) ||
	    file_may_retry_clash(f)) {
		f->set->nclashes -= f->is_refused;
		f->is_alias = f->is_refused = false;
		f->state = UNDECIDED;
		file_schedule(f, bk_clock_now() + COPY_DELAY);
	}
}

static void
scan(void *arg)
{
	struct fileset *set = arg;
	struct file *f, *next;

	if (set->stopping || (set->scan > 0 && !set->all->o->follow))
		return;
	set->scan++;
	if (!pattern_scan(set->pattern, on_found) && !set->all->o->follow)
		set->status = EX_NOINPUT;
	if (set->has_missed_compression)
		fileset_add_compressed(set);
	set->has_missed_compression = false;
	RB_FOREACH_SAFE(f, file_paths, &set->paths, next)
		if (has_vanished(f))
			file_remove(f);
	RB_FOREACH(f, file_paths, &set->paths)
		check_paths(f);
	if (set->all->changed != NULL)
		bk_timer_set(set->all->changed, 0);
}

/* The functions below start and finish the shippers. */

static bool
is_endless(const struct fileset *set)
{
	return (set->pattern != NULL && set->all->o->follow && !set->stopping);
}

/* Note that the source has completed its first attempt to open the log. */
static void
end_start(struct file *f)
{
	struct fileset *set = f->set;

	if (f->state == FINISHED ?
		f->status == EX_OK :
		shipper_state(f->shipper) == SHIPPER_RUNNING) {
		free(f->predecessor.log);
		f->predecessor.log = NULL;
		set->has_shipped = true;
	}
	if (f->list == &set->suspended)
		file_resume(f);
	file_end_search(f);
	set->starting -= f->starting;
	set->locating -= f->locating;
	f->starting = f->locating = false;
	file_wake_all(&f->waiters);
	if (set->locating == 0)
		file_wake_all(&set->waiters);
}

static void
finish(struct file *f, int status)
{
	f->set->shipping -= f->state == ACTIVE;
	f->state = FINISHED;
	if (f->list != &f->set->suspended)
		file_enlist(f, NULL);
	f->status = status;
	f->pause =
	    status == EX_OK ? 0 : bk_backoff(&f->pause, RETRY_MIN, RETRY_MAX);
	file_schedule(f,
	    is_endless(f->set) ? bk_clock_now() + MAX(f->pause, COPY_DELAY) :
				 BK_FOREVER);
	end_start(f);
}

static void
start(struct file *f)
{
	struct fileset *set = f->set;

	file_enlist(f, NULL);
	open_file(f);
	fileset_note_log(set, f->log);
	f->state = ACTIVE;
	f->starting = true;
	set->shipping++;
	set->starting++;
	shipper_start(f->shipper, f->status == EX_OK, &f->predecessor);
}

/* Handle the end of an active file's input. */
static void
deactivate(struct file *f)
{
	finish(f, shipper_finish(f->shipper));
	if (f->status != EX_OK || !follow_is_parked(shipper_reader(f->shipper)))
		return;
	bk_log(BK_LOG_INFO, "%s: dormant; released the log %s", f->path,
	    f->log);
	f->state = DORMANT;
	file_schedule(f, 0);
}

static void
check_dormant(struct file *f)
{
	struct follow *reader = shipper_reader(f->shipper);

	if (!follow_is_parked(reader) || follow_is_gone(reader)) {
		finish(f, EX_OK);
		return;
	}
	/* evict() also releases the logs of files that are not idle yet. */
	if (f->list == NULL && follow_is_quiet(reader))
		file_enlist(f, &f->set->dormant);
	if (follow_unpark(reader))
		bk_log(BK_LOG_INFO, "%s: active again", f->path);
	else if (!follow_is_renewal_due(reader))
		return;
	f->state = DUE;
	file_enlist(f, &f->set->due);
}

/* Release a log for each file that waits for one. The files that have been idle longest
 * come first. */
static void
evict(struct fileset *set)
{
	static const int seconds[] = {600, 60, 10, 1, 0};
	struct file *f;
	long needed = 0;

	TAILQ_FOREACH(f, &set->due, link)
		if (++needed == EVICTED_MAX)
			break;
	RB_FOREACH(f, file_paths, &set->paths)
		needed -= f->state == ACTIVE &&
		    follow_is_parked(shipper_reader(f->shipper));
	for (size_t i = 0; i < sizeof(seconds) / sizeof(*seconds); i++)
		RB_FOREACH(f, file_paths, &set->paths)
			if (needed > 0 && f->state == ACTIVE &&
			    shipper_state(f->shipper) == SHIPPER_RUNNING)
				needed -=
				    follow_park(shipper_reader(f->shipper),
					seconds[i] * BK_SECOND);
	set->next_eviction = bk_clock_now() + EVICTION_PAUSE;
}

/* Decide again about a copy whose size has changed. */
static void
check_copy(struct file *f)
{
	struct file_info info;

	if (fs_stat(f->path, FS_FILE, &info) == 0 &&
	    info.size != f->copy_size) {
		f->copy_size = 0;
		f->state = UNDECIDED;
	} else {
		file_schedule(f, bk_clock_now() + COPY_POLL);
	}
}

/* Take the next step of a file. This may free it. */
static void
step(struct file *f)
{
	file_schedule(f, BK_FOREVER);
	if (f->state == ACTIVE) {
		if (shipper_state(f->shipper) == SHIPPER_ENDED)
			deactivate(f);
		else if (shipper_state(f->shipper) >= SHIPPER_WAITING)
			end_start(f);
		return;
	}
	if (f->state == DORMANT) {
		check_dormant(f);
		return;
	}
	if (f->state == FINISHED && is_endless(f->set)) {
		shipper_free(f->shipper);
		f->shipper = NULL;
		f->state = UNDECIDED;
	}
	if (f->copy_size > 0 && is_endless(f->set))
		check_copy(f);
	if (has_vanished(f))
		file_remove(f);
	else if (f->state == UNDECIDED && !f->set->stopping)
		file_decide(f);
}

static size_t
starting_max(const struct fileset *set)
{
	const struct bk_runtime *s = set->all->s;

	return (s != NULL && s->local ? STARTING_MAX_EMBEDDED : STARTING_MAX);
}

static void
report_left_out(struct shipping *all)
{
	if (all->left_out > 0)
		bk_log(BK_LOG_WARNING,
		    "%s: leaving out %zu older file%s; the log already has entries; to store one, run 'bk-ship LOG FILE'",
		    all->o->source, all->left_out,
		    all->left_out == 1 ? "" : "s");
	all->left_out = 0;
}

/* Return whether every file that the run has ever found is refused. */
static bool
has_refused_all(const struct fileset *set)
{
	return (
	    set->nclashes > 0 && set->nclashes == set->numbers - set->ignored);
}

bool
fileset_advance(struct fileset *set)
{
	int64_t now = bk_clock_now(), due;
	struct file *f;

	if (!set->started && set->pattern != NULL)
		fileset_begin(set);
	set->started = true;
	for (;;) {
		f = RB_MIN(file_queue, &set->queue);
		due = f != NULL ? f->due : BK_FOREVER;
		if (due <= now)
			step(f);
		else if (!set->stopping && set->starting < starting_max(set) &&
		    !fileset_is_full(set) && !TAILQ_EMPTY(&set->due))
			start(TAILQ_FIRST(&set->due));
		else if (set->starting < starting_max(set) &&
		    fileset_has_positions(set) && !TAILQ_EMPTY(&set->suspended))
			file_resume(TAILQ_FIRST(&set->suspended));
		else
			break;
	}
	if (set->starting == 0 && TAILQ_EMPTY(&set->due))
		report_left_out(set->all);
	if (is_endless(set) && fileset_is_full(set) &&
	    !TAILQ_EMPTY(&set->due)) {
		if (set->next_eviction <= now)
			evict(set);
		due = MIN(due, set->next_eviction);
	}
	if (due != BK_FOREVER)
		bk_timer_set(set->all->changed, due - now);
	if (has_refused_all(set))
		return (false);
	return (is_endless(set) || set->shipping > 0 ||
	    (due != BK_FOREVER && !set->stopping));
}

bool
fileset_has_shipped(const struct fileset *set)
{
	return (set->has_shipped);
}

void
fileset_stop(struct fileset *set)
{
	set->stopping = true;
}

void
fileset_store_failed(struct fileset *set, enum bk_status status)
{
	struct file *f;

	set->stopping = true;
	set->status = bk_status_exit(status);
	RB_FOREACH(f, file_paths, &set->paths)
		if (f->state == ACTIVE)
			shipper_store_failed(f->shipper, status);
}

int
fileset_finish(struct fileset *set)
{
	const struct options *o = set->all->o;
	int status = EX_OK;
	struct file *f;

	if (set->numbers == set->ignored && !o->follow &&
	    set->status == EX_OK) {
		bk_log(BK_LOG_ERROR, "%s: no file matches this pattern%s",
		    o->source,
		    o->ship->nexcluded > 0 ?
			", except any that --exclude names" :
			"");
		return (EX_NOINPUT);
	}
	RB_FOREACH(f, file_paths, &set->paths) {
		if (f->state == ACTIVE)
			finish(f, shipper_finish(f->shipper));
		else if (f->state != FINISHED && f->state != ACCOUNTED &&
		    !o->follow)
			f->status = EX_TEMPFAIL;
		/* A failure takes precedence over a loss of lines. */
		if (status <= EXIT_FAILURE)
			status = MAX(status, f->status);
	}
	return (status > EXIT_FAILURE ? status : MAX(status, set->status));
}

struct fileset *
fileset_new(struct shipping *all)
{
	struct fileset *set = xcalloc(1, sizeof(*set));
	struct file *f;

	set->all = all;
	set->group = (struct source_group){.ops = &fileset_group_ops,
	    .arg = set,
	    .first_run = bk_wall_ms() * BK_MS};
	TAILQ_INIT(&set->due);
	TAILQ_INIT(&set->dormant);
	TAILQ_INIT(&set->suspended);
	TAILQ_INIT(&set->waiters);
	TAILQ_INIT(&set->holders);
	set->space = (struct watcher){.wake = fileset_check_space, .arg = set};
	watch_add(all->watch, &set->space);
	if (all->o->ship->match != NULL) {
		all->pattern = set->pattern =
		    pattern_new(all->watch, all->o, scan, on_missed, set);

		scan(set);
		if (set->numbers == 0 && all->o->follow && has_one_pattern(set))
			bk_log(BK_LOG_WARNING,
			    "%s: no file matches this pattern yet; "
			    "waiting for one",
			    all->o->source);
		return (set);
	} else if ((f = file_add(set, all->o->source)) != NULL) {
		f->state = DUE;
		file_enlist(f, &set->due);
		open_file(f);
		return (set);
	}
	fileset_free(set);
	return (NULL);
}

void
fileset_free(struct fileset *set)
{
	if (set == NULL)
		return;
	while (!RB_EMPTY(&set->paths))
		file_remove(RB_ROOT(&set->paths));
	watch_remove(set->all->watch, &set->space);
	fileset_forget_logs(set);
	fileset_prune(set);
	pattern_free(set->pattern);
	free(set);
}
