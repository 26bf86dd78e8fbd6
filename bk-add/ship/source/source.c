/*
 * source.c - decides when to scan for rotations, and converts between the
 * generations of a source and its stored position.
 */
#include "bk-add/ship/source/source_impl.h"

#include "base/array.h"
#include "base/file/access_error.h"
#include "base/log/log.h"
#include "base/os/clock.h"
#include "bk-add/writer/loss/loss.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/inotify.h>
#include <sys/param.h>

/* A scan is repeated after RETRY_MIN to RETRY_MAX until it is conclusive. In a
 * directory that keeps changing, its result is accepted after SETTLE_TIMEOUT. */
#define RETRY_MIN (25 * BK_MS)
#define RETRY_MAX BK_SECOND
#define SETTLE_TIMEOUT (2 * BK_SECOND)
/* How long a rotated file stays open after its last change, in case it is
 * deleted while an application writes to it. */
#define KEEP_OPEN (60 * BK_SECOND)
/* How long an unread file stays open while another process may be storing it. */
#define KEEP_OPEN_WAITING (3600 * BK_SECOND)
/* The number of recent generations that are remembered without a file, because a
 * mirror may still deliver it. */
#define REMEMBERED 4
/* A stored time that is this far ahead shows that the clock was set back. */
#define CLOCK_SLACK (10 * BK_SECOND)

void
source_cannot_read(struct source *s, const char *path)
{
	if (errno == ESTALE || !s->positioned)
		return;
	s->incomplete = true;
	if (errno == s->warned)
		return;
	s->warned = errno;
	bk_log(BK_LOG_WARNING, "%s: cannot read: %s; trying again later", path,
	    errno == EINVAL ? "not a regular file" :
			      bk_access_error(path, errno));
}

bool
source_note_loss(struct source *s)
{
	s->reported = true;
	s->early_losses += !s->positioned;
	s->incomplete |= s->positioned;
	s->modified |= s->positioned;
	return (s->positioned);
}

static void
report_early_losses(struct source *s)
{
	for (; s->early_losses > 0; s->early_losses--) {
		s->incomplete = true;
		loss_warn("%s: lines may be missing from the log: the file was "
			  "truncated or deleted while the log was unavailable",
		    s->path);
	}
}

struct generation *
source_live_generation(const struct source *s)
{
	for (size_t i = s->n; i-- > 0;)
		if (s->generations[i]->live)
			return (s->generations[i]);
	return (NULL);
}

static int64_t
directories_changed(const struct source *s)
{
	int64_t newest = 0;

	for (size_t i = 0; i < s->watcher.ndirectories; i++) {
		const struct directory *d = s->watcher.directories[i];

		newest = MAX(newest, d->info.ctime - !d->quiet);
	}
	return (newest);
}

/* Place the horizon after all files that exist at the first start. If the live file has been
 * rotated since it was opened, its successors do not belong to those. */
static void
set_first_horizon(struct source *s, const struct scan *scan)
{
	struct horizon *h = &s->horizon;
	bool has_left = scan->live != NULL && !source_has_same_file(s);

	h->created = directories_changed(s);
	h->inode = s->live.inode;
	h->modified = scan->live != NULL ? s->live.mtime : h->created;
	if (has_left)
		h->created = s->live.birth;
	for (struct candidate *c = scan->files; c < scan->files + scan->n; c++)
		if (!c->live &&
		    (!has_left || c->file->info.birth <= s->live.birth)) {
			h->modified = MAX(h->modified, c->file->info.mtime + 1);
			h->created = MAX(h->created, c->file->info.birth);
		}
	h->modified = MIN(h->modified, (bk_wall_ms() + 1) * BK_MS);
	h->name = mark_hash(bk_text_bytes(path_name(
				s->target != NULL ? s->target : s->path)),
	    NULL);
}

/* Find the rotated files, and check that none is missing. */
static void
discover(struct scan *scan)
{
	struct source *s = scan->s;
	struct arrivals before = s->arrivals;
	bool skipped = scan_discover_rotated(scan);

	/* The scan and the events must describe the same moment. */
	watch_read_events(s->watch);
	scan->failed |= s->arrivals.written != before.written ||
	    s->arrivals.moved != before.moved ||
	    s->arrivals.seen != before.seen ||
	    (scan->may_retry && !scan_is_current(scan));
	if (scan->failed || !s->horizon.pending || scan->is_archive)
		return;
	scan_check_continuity(scan, skipped);
	/* The check proves nothing if files were deleted while it compared them. */
	scan->failed |=
	    !s->reported && scan->may_retry && !scan_is_current(scan);
}

/* A logger that counts upwards writes to the newest file, which it never renames.
 * That file can gain or lose lines as a live one does, and the live one is finished. */
static void
mark_active(struct source *s)
{
	struct generation *last = NULL, *live = source_live_generation(s);

	for (size_t i = 0; i < s->n; i++) {
		struct generation *g = s->generations[i];

		if (g->live ||
		    (g->named && g->file != NULL &&
			!content_is_compressed(g->file)))
			last = g;
	}
	if (last == NULL || last->live || file_was_moved(&last->file->info) ||
	    source_membership(s, path_name(last->file->path)) != MEMBER_MATCH)
		return;
	last->p.rotated = false;
	if (live != NULL && !live->p.rotated && live->p.mtime <= last->p.mtime)
		live->p.rotated = true;
}

/* Return whether the empty live file was copied and truncated since the last position. It
 * keeps its generation in such a rotation. */
static bool
was_copied_empty(const struct scan *scan)
{
	const struct generation *live = source_live_generation(scan->s);
	int64_t recorded = scan->s->horizon.modified;

	if (live == NULL || !live->was_empty || live->p.mtime <= recorded)
		return (false);
	for (struct candidate *c = scan->files; c < scan->files + scan->n; c++)
		if (!c->live && candidate_has_likely_name(scan->s, c) &&
		    c->file->info.mtime >= recorded)
			return (true);
	return (false);
}

/* Make the result of a complete scan the basis for the next one. */
static void
conclude(struct scan *scan)
{
	struct source *s = scan->s;
	bool same_file = source_has_same_file(s);

	if (source_may_have_forgotten(s) && !s->leaves_path)
		scan_check_forgotten(scan);
	/* If the position continues without a gap, another process has stored those files. */
	if (s->positioned && s->reported)
		report_early_losses(s);
	if (s->positioned)
		s->early_losses = 0;
	if (same_file)
		s->listed = MIN(directories_changed(s), s->blocked - 1);
	/* The first scan opens the file before it can receive events. A later scan may have
	 * consumed events for files that it did not list. If this scan has read no event, the
	 * events for a new file at the path are still queued, and the file is counted when
	 * they are read. */
	s->arrivals = (struct arrivals){.incomplete = !same_file &&
		(!s->scanned || s->events != scan->events),
	    .occupant = same_file || s->events == scan->events ?
		OCCUPANT_KNOWN :
		s->arrivals.occupant};
	s->modified |= was_copied_empty(scan);
	s->after_downtime = s->reported = s->witnessed = s->retired = false;
	for (size_t i = 0; i < s->n; i++) {
		struct generation *g = s->generations[i];

		g->fresh = g->may_follow_unread = false;
		g->guessed = 0;
		g->was_empty = g->p.head.len == 0;
	}
}

/* Show the result of a scan with -vv. */
static void
log_scan(const struct scan *scan)
{
	const struct source *s = scan->s;

	for (size_t i = 0; i < s->n && bk_log_shows(BK_LOG_DEBUG); i++) {
		const struct generation *g = s->generations[i];

		bk_log(BK_LOG_DEBUG,
		    "%s: generation %" PRIx64 " is stored up to byte %" PRId64
		    ", in inode %" PRIu64 " (%s)%s",
		    s->path, g->p.id, g->p.offset, g->p.inode,
		    g->file == NULL ? "no file" :
			g->named    ? g->file->path :
				      "no name",
		    s->settled ? "" : "; the scan is incomplete");
	}
}

bool
source_awaits_log(const struct source *s)
{
	for (size_t i = 0; i < s->n && !s->settled; i++)
		if (s->generations[i]->busy && s->generations[i]->lost)
			return (true);
	return (false);
}

/* Update s->waited. Leave out the time in which this process was suspended or waited for
 * the log, because that does not show that a directory keeps changing. */
static void
count_wait(struct source *s, int64_t now)
{
	s->waited += MIN(now - s->last_scan, SETTLE_TIMEOUT / 8);
	s->last_scan = now;
	if (s->settled || s->awaits_claims || source_awaits_log(s))
		s->waited = 0;
}

static void
scan_once(struct source *s)
{
	int64_t now = bk_clock_now();
	const struct generation *live;
	struct scan scan;
	uint64_t events;

	watch_read_events(s->watch);
	events = s->events;
	if (s->settled)
		s->unsettled_since = now;
	count_wait(s, now);
	/* The first listing must include the files that may hold a generation
	 * whose own file is gone. */
	for (size_t i = 0; i < s->n; i++) {
		struct generation *g = s->generations[i];

		if (g->file != NULL && !g->p.rotated)
			g->lost |= content_stat(g->file) == -1 ||
			    g->file->info.nlinks == 0 || !source_verify(s, g);
	}
	scan_init(&scan, s);
	scan.events = events;
	scan.may_retry = s->waited < SETTLE_TIMEOUT;
	if (!s->scanned)
		set_first_horizon(s, &scan);
	if (s->first_scan)
		scan_include_successors(&scan);
	if ((s->settled = scan_locate(&scan)))
		scan_discover_live(&scan);
	live = source_live_generation(s);
	s->horizon.pending |= s->scanned && live == NULL && !s->single;
	if (s->settled && !s->single && !s->leaves_path &&
	    (s->horizon.pending || scan_has_duties(&scan)) &&
	    (s->settled = !scan.may_retry || scan_is_current(&scan)))
		discover(&scan);
	if ((s->settled &= !scan.failed))
		conclude(&scan);
	if (s->group != NULL)
		mark_active(s);
	group_record(&scan);
	log_scan(&scan);
	s->scanned = true;
	s->first_scan = false;
	s->rescan = s->events != events;
	scan_fini(&scan);
}

/* Return whether something has changed that generation_update() cannot see. */
static bool
needs_scan(struct source *s, bool notified)
{
	const struct generation *g = source_live_generation(s);
	struct file_info live = {0};

	if (s->is_suspended)
		return (s->rescan);
	if (s->rescan || !s->settled || s->is_postponed ||
	    s->blocked != BK_FOREVER || (s->error != 0 && s->error != ENOENT))
		return (true);
	(void)fs_stat(s->path, FS_FILE, &live);
	if (!file_info_is(&live, s->live.inode, s->live.birth) ||
	    (s->leaves_path && live.mtime != s->live.mtime))
		return (true);
	if (g != NULL && live.mtime != g->p.mtime) {
		if (!notified)
			s->poll_until = bk_clock_now() + KEEP_OPEN;
		/* Such a file looks the same after a truncation. */
		if (mark_is_repeated(&g->p.head, g->file, g->p.seen.end))
			return (true);
	}
	for (size_t i = 0; i < s->watcher.ndirectories && !notified; i++) {
		const struct directory *d = s->watcher.directories[i];

		if (!d->notifies && s->awaits_content)
			return (true);
		if ((!d->notifies || s->horizon.pending) &&
		    (!directory_is_current(d) || d->info.ctime > s->listed))
			return (true);
	}
	return (false);
}

static bool
update_all(struct source *s)
{
	bool valid = true;

	for (size_t i = 0; i < s->n; i++)
		if (s->generations[i]->file != NULL && !s->generations[i]->lost)
			valid &= generation_update(s, s->generations[i]);
	return (valid);
}

/* Keep the live and the unread files open, and close the others when they are
 * quiet. A file that has a name can be opened again if descriptors are scarce. */
static void
manage_descriptors(struct source *s)
{
	size_t unread = 0;

	for (size_t i = 0; i < s->n; i++) {
		struct generation *g = s->generations[i];
		int64_t idle = bk_clock_now() - g->changed;
		bool needed = progress_left(&g->p) > 0;

		dormancy_update(s, g);
		if (g->file == NULL || g->live || g->busy || g->lost ||
		    g->blank > 0)
			continue;
		needed &= s->positioned || idle < KEEP_OPEN_WAITING;
		if (needed && (!g->named || unread++ < OPEN_MAX)) {
			(void)content_open(g->file);
		} else if (g->named) {
			if (needed || g->copied || idle > KEEP_OPEN ||
			    content_is_compressed(g->file))
				content_close(g->file);
		} else if (idle > KEEP_OPEN && g->file->info.nlinks == 0) {
			content_free(g->file);
			g->file = NULL;
			g->replaced = false;
			g->lost = s->rescan = true;
		}
	}
	for (size_t i = 0; i < s->n; i++)
		generation_rest(s->generations[i]);
}

/* No scan runs during a comparison with the log, which may last for a whole outage. Keep
 * the files that come to the path meanwhile. */
static void
hold_live(struct source *s)
{
	struct file_info info = {0};
	bool is_new = fs_stat(s->path, FS_FILE, &info) == 0 &&
	    !file_info_is(&info, s->live.inode, s->live.birth);
	struct content *c;

	for (size_t i = 0; i < s->nheld; i++) {
		(void)content_stat(c = s->held[i]);
		is_new &= !file_info_is(&info, c->info.inode, c->info.birth);
	}
	if (!is_new || (c = content_new(s->path, &info)) == NULL)
		return;
	if (content_open(c) == 0 && !fs_is_scarce(c->fd) &&
	    BK_ARRAY_GROW(s->held, s->nheld) == 0)
		s->held[s->nheld++] = c;
	else
		content_free(c);
}

void
source_refresh(struct source *s, bool notified)
{
	if (s->suspect != NULL) {
		if (s->rescan)
			hold_live(s);
		return;
	}
	if (needs_scan(s, notified))
		scan_once(s);
	if (s->suspect == NULL && !update_all(s)) {
		scan_once(s);
		if (s->suspect == NULL && !update_all(s))
			s->settled = false;
	}
	manage_descriptors(s);
}

void
source_request_scan(struct source *s)
{
	s->rescan = true;
	watch_schedule(s->watch, &s->watcher, 0);
}

bool
source_is_ready(const struct source *s)
{
	for (size_t i = 0; i < s->n; i++)
		if (s->generations[i]->file != NULL &&
		    s->generations[i]->blank > 0)
			return (false);
	return (s->settled);
}

void
source_schedule(struct source *s)
{
	int64_t now = bk_clock_now();
	/* inotify reports a write only to the directory of the name that the
	 * application has opened. */
	bool often = now < s->poll_until;

	for (size_t i = 0; i < s->n; i++) {
		const struct generation *g = s->generations[i];

		if (g->file == NULL || g->named || now - g->changed > KEEP_OPEN)
			continue;
		/* A cleanup may delete thousands of dormant files at once. */
		often |= g->file->info.nlinks > 0 ||
		    now - g->written < SOURCE_DORMANT;
		watch_schedule(s->watch, &s->watcher,
		    g->changed + KEEP_OPEN + BK_MS);
	}
	watch_poll(s->watch, &s->watcher, often);
	if (s->settled && !source_is_ready(s))
		watch_schedule(s->watch, &s->watcher, now);
	if (!s->settled || s->rescan)
		watch_schedule(s->watch, &s->watcher,
		    now +
			MAX(RETRY_MIN,
			    MIN((now - s->unsettled_since) / 8, RETRY_MAX)));
}

/* Return whether a write to `name`, which holds no generation, needs a scan. */
static bool
is_unexpected_write(const struct source *s, const char *name)
{
	enum membership membership;

	if ((s->group == NULL && !source_may_have_forgotten(s)) ||
	    !source_names_version(s, name))
		return (false);
	membership = source_membership(s, name);
	return (membership == MEMBER_MATCH ||
	    (membership == MEMBER_NOT && source_may_have_forgotten(s)));
}

/* Return whether `name` is that of an uncompressed rotated file. */
static bool
is_plain_version(const struct source *s, const char *name)
{
	return (name[names_plain_length(name)] == '\0' &&
	    source_names_version(s, name));
}

bool
source_concerns(struct source *s, const char *name, uint32_t mask)
{
	bool known = true;

	s->arrivals.has_overflow |= (mask & IN_Q_OVERFLOW) != 0;
	if (name == NULL)
		s->arrivals.incomplete |= mask != (IN_ATTRIB | IN_ISDIR);
	else if (strcmp(name,
		     path_name(s->target != NULL ? s->target : s->path)) == 0)
		arrivals_note(&s->arrivals, mask);
	else if (!(known = strcmp(name, path_name(s->path)) == 0))
		s->arrivals.copies +=
		    mask == IN_CREATE && is_plain_version(s, name);
	for (size_t i = s->n; i-- > 0 && !known;)
		known = s->generations[i]->named &&
		    s->generations[i]->file != NULL &&
		    strcmp(name, path_name(s->generations[i]->file->path)) == 0;
	/* A file that left the path empty and is written late would be counted in place of
	 * one that is lost. */
	s->arrivals.incomplete |= mask == IN_MODIFY && !known &&
	    s->arrivals.seen && is_plain_version(s, name);
	if (mask == IN_MODIFY ?
		known || !is_unexpected_write(s, name) :
		!known && source_relation(s, name) == RELATION_NONE)
		return (known);
	s->events++;
	return (s->rescan = true);
}

/* The functions below load and save the position. */

/* Replace the times of a position that a clock from the future has written. */
static void
correct_clock(struct source *s, const struct position *p)
{
	struct horizon *h = &s->horizon;
	int64_t limit = bk_wall_ms() * BK_MS + CLOCK_SLACK;
	int64_t birth = p->generations[p->n - 1].birth;

	if (h->created > limit)
		h->created = birth <= limit ? birth : 0;
	if (h->modified <= limit)
		return;
	h->modified = h->created;
	if (h->created == 0)
		bk_log(BK_LOG_WARNING,
		    "%s: lines may be repeated in the log: the clock was set "
		    "back, so old rotated files may look new",
		    s->path);
}

static void
restart(struct source *s)
{
	struct generation *live = source_live_generation(s);

	report_early_losses(s);
	if (live != NULL) {
		live->p.offset = progress_start(&live->p);
		live->p.before_delim = false;
		live->p.last = (struct mark){0};
	}
	if (s->group == NULL)
		return;
	/* The file may have been created and rotated since an earlier run. */
	s->first_scan = true;
	if (s->horizon.modified > s->group->first_run) {
		s->horizon.modified = s->group->first_run;
		s->listed = s->horizon.created =
		    MIN(s->horizon.created, s->group->first_run);
		s->horizon.pending = s->witnessed = true;
	}
}

/* Return whether generation `i` of `p` may follow unread generations that `p` does not
 * record. */
static bool
may_follow_unread(const struct position *p, size_t i)
{
	return (p->horizon.pending && i > p->current &&
	    p->generations[i].offset <= progress_start(&p->generations[i]));
}

/* Return whether this process has watched the path, and noticed no loss, since the path
 * held the newest generation of `p` that has no unread predecessor. */
static bool
has_witnessed(const struct source *s, const struct position *p)
{
	const struct progress *last = &p->generations[p->n - 1];

	while (may_follow_unread(p, (size_t)(last - p->generations)))
		last--;
	/* The files of a logger that counts upwards do not pass through the path. */
	if (s->group != NULL && source_live_generation(s) == NULL)
		return (false);
	for (size_t i = 0; i < s->n && s->settled && s->early_losses == 0; i++)
		if (s->generations[i]->p.inode == last->inode &&
		    s->generations[i]->p.birth == last->birth &&
		    !s->generations[i]->live)
			return (true);
	return (false);
}

static void
load(struct source *s, const struct position *p)
{
	uint64_t name = s->horizon.name;
	struct generation *g;

	s->witnessed = has_witnessed(s, p);
	s->arrivals = (struct arrivals){.incomplete = true};
	while (s->n > 0) {
		g = s->generations[s->n - 1];
		/* A file may be deleted before the next scan opens it again. */
		if (g->file != NULL && (!g->named || g->file->fd != -1) &&
		    BK_ARRAY_GROW(s->held, s->nheld) == 0) {
			s->held[s->nheld++] = g->file;
			g->file = NULL;
		}
		generation_remove(s, s->n - 1);
	}
	s->horizon = p->horizon;
	s->listed = 0;
	s->reported = false;
	if (!s->single)
		s->horizon.name = name;
	correct_clock(s, p);
	for (size_t i = 0; i < p->n; i++) {
		if ((g = generation_insert(s, i)) == NULL)
			break;
		g->p = p->generations[i];
		g->started = g->lost = true;
		g->fresh = false;
		g->was_empty = g->p.head.len == 0;
		g->may_follow_unread = may_follow_unread(p, i);
		s->after_downtime = !g->p.rotated;
		/* Whatever was written to an empty file is unknown. */
		s->horizon.pending |= !g->p.rotated && g->p.head.len == 0;
	}
	dormancy_load(s, p);
}

void
source_seek(struct source *s, const struct position *p, bool single)
{
	content_free(s->suspect);
	s->suspect = NULL;
	s->single = single;
	s->resumed = p != NULL;
	s->positioned = s->rescan = true;
	if (p != NULL)
		load(s, p);
	else
		restart(s);
	for (size_t i = 0; i < s->n; i++)
		s->generations[i]->scanned = 0;
	s->unsettled_since = bk_clock_now();
	s->waited = 0;
	source_refresh(s, true);
}

/* Move the horizon up to the oldest generation that is not recorded. */
static void
advance_horizon(struct source *s)
{
	struct horizon *h = &s->horizon;
	int64_t modified = s->skipped + 1, created = s->listed;
	int64_t limit = MIN(s->blocked, (bk_wall_ms() + 1) * BK_MS);
	bool pending = s->blocked != BK_FOREVER;

	for (size_t i = 0; i < s->n; i++) {
		const struct generation *g = s->generations[i];

		if (g->live)
			modified = MAX(modified, g->p.mtime);
		else if (g->p.mtime <= limit && !g->replaced && g->started &&
		    i + POSITION_GENERATIONS / 2 < s->n)
			modified = MAX(modified, g->p.mtime + 1);
		/* A mirror may still deliver the files that followed one which
		 * it has replaced. */
		if (!g->started || g->replaced) {
			pending = true;
			limit = MIN(limit, g->p.mtime);
			created = MIN(created, g->p.birth - 1);
		}
	}
	h->modified = MAX(h->modified, MIN(modified, limit));
	h->created = MAX(h->created, MIN(created, s->blocked - 1));
	h->pending = pending;
	for (size_t i = s->n; i-- > 0;) {
		const struct generation *g = s->generations[i];

		if (g->live || (!g->started && g->p.birth <= h->created))
			h->inode = g->p.inode;
	}
}

/* Forget the finished generations that no position needs. */
static void
prune(struct source *s, const struct generation *current)
{
	const struct generation *pinned = source_pinned_generation(s);
	size_t started = 0;

	for (size_t i = s->n; i-- > 0;) {
		const struct generation *g = s->generations[i];

		if (g != current && g != pinned && g->started && !g->live &&
		    progress_left(&g->p) <= 0 &&
		    g->p.mtime < s->horizon.modified &&
		    started >= (g->file != NULL ? POSITION_GENERATIONS - 1 :
						  REMEMBERED))
			generation_remove(s, i);
		else
			started += g->started;
	}
}

void
source_position(struct source *s, struct generation *current,
    struct position *p)
{
	const struct generation *pinned = source_pinned_generation(s);
	size_t excess = 0;

	for (size_t i = 0; i < s->n; i++) {
		struct generation *g = s->generations[i];

		g->started |= g == current || g->p.head.len == 0;
	}
	if (s->settled && !s->single) {
		if (!s->leaves_path)
			advance_horizon(s);
		prune(s, current);
	}
	for (size_t i = 0; i < s->n; i++)
		excess += s->generations[i]->started;
	excess -= MIN(excess, POSITION_GENERATIONS);
	*p = (struct position){.horizon = s->horizon};
	dormancy_save(s, p);
	for (size_t i = 0; i < s->n; i++) {
		const struct generation *g = s->generations[i];

		if (g == current)
			p->current = p->n;
		if (g->started && g != current && g != pinned && !g->live &&
		    excess > 0)
			excess--;
		else if (g->started)
			p->generations[p->n++] = g->p;
	}
	if (p->n == 0)
		p->generations[p->n++] = (struct progress){.rotated = true,
		    .delim_len = (int64_t)s->framing->delim_len,
		    .key_id = -1};
	s->modified = false;
}

void
source_init(struct source *s)
{
	watch_add(s->watch, &s->watcher);
	s->settled = s->rescan = true;
	source_refresh(s, true);
}

void
source_fini(struct source *s)
{
	struct watcher *w = &s->watcher;

	watch_remove(s->watch, w);
	group_forget(s);
	while (w->ndirectories > 0)
		directory_release(s->watch, w->directories[--w->ndirectories]);
	while (s->n > 0)
		generation_remove(s, s->n - 1);
	while (s->nheld > 0)
		content_free(s->held[--s->nheld]);
	content_free(s->suspect);
	free(w->directories);
	free(s->generations);
	free(s->held);
	free(s->target);
}
