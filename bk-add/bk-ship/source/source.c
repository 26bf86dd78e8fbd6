/* source.c - decides when to scan for rotations, and which files stay open in between. */
#include "bk-add/bk-ship/source/source_impl.h"

#include "base/os/clock.h"

#include <stdlib.h>
#include <sys/inotify.h>
#include <sys/param.h>

/* A scan is repeated after RETRY_MIN to RETRY_MAX until it is conclusive. */
#define RETRY_MIN (25 * BK_MS)
#define RETRY_MAX BK_SECOND
/* How long a rotated file stays open after its last change, in case it is
 * deleted while an application writes to it. */
#define KEEP_OPEN (60 * BK_SECOND)
/* How long an unread file stays open while another process may be storing it. */
#define KEEP_OPEN_WAITING (3600 * BK_SECOND)

/* Return whether a directory may have changed in a way that needs a scan, without an
 * event. */
static bool
has_unreported_change(const struct source *s, const struct directory *d)
{
	bool may_miss_write = !d->notifies && s->awaits_content;
	bool must_compare = !d->notifies || s->horizon.pending;

	if (may_miss_write)
		return (true);
	if (!must_compare)
		return (false);
	return (!directory_is_current(d) || d->info.ctime > s->listed);
}

/* Return whether something has changed that generation_update() cannot see. */
static bool
needs_scan(struct source *s, bool notified)
{
	const struct generation *g = source_live_generation(s);
	struct file_info live = {0};
	bool is_undecided = !s->settled || s->is_postponed;
	bool has_unreadable_file =
	    s->blocked != BK_FOREVER || source_is_unreadable(s);
	bool has_ceded_file_changed, was_written;

	if (s->rescan || s->is_suspended)
		return (s->rescan);
	if (is_undecided || has_unreadable_file)
		return (true);
	(void)fs_stat(s->path, FS_FILE, &live);
	has_ceded_file_changed = s->leaves_path && live.mtime != s->live.mtime;
	was_written = g != NULL && live.mtime != g->p.mtime;
	if (!file_is_live(s, &live) || has_ceded_file_changed)
		return (true);
	if (was_written) {
		if (!notified)
			s->poll_until = bk_clock_now() + KEEP_OPEN;
		/* A uniform file looks the same after a truncation. */
		if (mark_is_repeated(&g->p.head, g->file, g->p.seen.end))
			return (true);
	}
	if (notified)
		return (false);
	for (size_t i = 0; i < s->watcher.ndirectories; i++)
		if (has_unreported_change(s, s->watcher.directories[i]))
			return (true);
	return (false);
}

/* Note the growth of the files. Return false if one of them needs a scan. No scan can run
 * during a comparison with the log, so nothing is updated then. */
static bool
update_all(struct source *s)
{
	bool valid = true;

	if (s->suspect != NULL)
		return (true);
	GENERATIONS_FOREACH(g, s) {
		bool is_located = g->file != NULL && !g->lost;

		if (is_located)
			valid &= generation_update(s, g);
	}
	return (valid);
}

/* Keep the rotated file of `g` open while it is unread, and close it when it is quiet. A file
 * that has a name can be opened again, so *unread counts and limits those. */
static void
manage_descriptor(struct source *s, struct generation *g, size_t *unread)
{
	int64_t idle = bk_clock_now() - g->changed;
	bool is_quiet = idle > KEEP_OPEN;
	bool may_be_read = s->positioned || idle < KEEP_OPEN_WAITING;
	bool is_needed = progress_has_unread(&g->p) && may_be_read;
	bool is_finished =
	    is_quiet || g->copied || content_is_compressed(g->file);
	bool exceeds_limit = is_needed && g->named && ++*unread > OPEN_MAX;

	if (is_needed && !exceeds_limit) {
		(void)content_open(g->file);
	} else if (g->named) {
		if (exceeds_limit || is_finished)
			content_close(g->file);
	} else if (is_quiet && generation_is_deleted(g)) {
		content_free(g->file);
		g->file = NULL;
		g->replaced = false;
		g->lost = s->rescan = true;
	}
}

static void
manage_descriptors(struct source *s)
{
	size_t unread = 0;

	GENERATIONS_FOREACH(g, s) {
		bool is_in_use = g->live || g->busy || g->lost || g->blank > 0;

		dormancy_update(s, g);
		if (g->file != NULL && !is_in_use)
			manage_descriptor(s, g, &unread);
	}
	GENERATIONS_FOREACH(g, s)
		generation_rest(g);
}

/* No scan runs during a comparison with the log, which may last for a whole outage. Keep
 * the files that come to the path meanwhile. */
static void
hold_live(struct source *s)
{
	struct file_info info = {0};
	bool is_new =
	    fs_stat(s->path, FS_FILE, &info) == 0 && !file_is_live(s, &info);
	struct content *c;
	bool can_stay_open;

	for (size_t i = 0; i < s->nheld; i++) {
		(void)content_stat(c = s->held[i]);
		is_new &= !file_info_is(&info, c->info.inode, c->info.birth);
	}
	if (!is_new)
		return;
	c = content_new(s->path, &info);
	can_stay_open = content_open(c) == 0 && !fs_is_scarce(c->fd);
	if (!can_stay_open)
		content_free(c);
	else
		source_hold(s, c);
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
		source_scan(s);
	if (!update_all(s)) {
		source_scan(s);
		if (!update_all(s))
			s->settled = false;
	}
	manage_descriptors(s);
}

enum fate
source_fate(struct source *s, const char *path, const struct file_info *info)
{
	const struct record *r = group_own_record(s, info);

	/* Since the last scan, an empty file may have become a copy, or a copy may have
	 * gained other lines. */
	s->rescan |= r == NULL ||
	    (r->size != info->size && (r->fate == FATE_COPY || r->size == 0));
	/* The selection may have added a compressed file since then, which the scan has
	 * therefore not compared with the live one. */
	s->rescan |= r != NULL && r->fate == FATE_NONE && r->is_unselected &&
	    names_has_compression_suffix(path_name(path));
	/* An outage may be long, so leave its scans to source_schedule(). */
	if (!source_awaits_log(s))
		source_refresh(s, true);
	r = group_own_record(s, info);
	if (r != NULL && r->fate == FATE_READ && s->positioned)
		return (FATE_READ);
	if (s->positioned && s->settled)
		return (r != NULL ? r->fate : FATE_NONE);
	if (source_names_version(s, path_name(path)) ||
	    (r != NULL && r->fate != FATE_NONE))
		return (s->positioned ? FATE_UNDECIDED : FATE_POSTPONED);
	return (s->positioned ? FATE_UNDECIDED : FATE_NONE);
}

bool
source_is_ready(const struct source *s)
{
	GENERATIONS_FOREACH(g, s) {
		bool seeks_first_line = g->file != NULL && g->blank > 0;

		if (seeks_first_line)
			return (false);
	}
	return (s->settled);
}

void
source_schedule(struct source *s)
{
	int64_t now = bk_clock_now();
	/* inotify reports a write only to the directory of the name that the
	 * application has opened. */
	bool often = now < s->poll_until;
	bool seeks_first_line = s->settled && !source_is_ready(s);
	bool must_scan_again = !s->settled || s->rescan;

	GENERATIONS_FOREACH(g, s) {
		bool may_grow_unreported = g->file != NULL && !g->named &&
		    now - g->changed <= KEEP_OPEN;

		if (!may_grow_unreported)
			continue;
		/* A cleanup may delete thousands of dormant files at once. */
		often |= generation_is_linked(g) ||
		    now - g->written < SOURCE_DORMANT;
		watch_schedule(s->watch, &s->watcher,
		    g->changed + KEEP_OPEN + BK_MS);
	}
	watch_poll(s->watch, &s->watcher, often);
	if (seeks_first_line)
		watch_schedule(s->watch, &s->watcher, now);
	if (must_scan_again)
		watch_schedule(s->watch, &s->watcher,
		    now +
			MAX(RETRY_MIN,
			    MIN((now - s->unsettled_since) / 8, RETRY_MAX)));
}

/* Return whether a write to `name`, which holds no generation, needs a scan. It does if the
 * file is a duty, or may be forgotten. */
static bool
is_unexpected_write(const struct source *s, const char *name)
{
	bool may_be_forgotten = source_may_have_forgotten(s);
	bool may_matter = s->group != NULL || may_be_forgotten;
	enum membership membership;

	if (!may_matter || !source_names_version(s, name))
		return (false);
	membership = source_membership(s, name);
	return (membership == MEMBER_NOT ? may_be_forgotten :
					   membership == MEMBER_MATCH);
}

/* Return whether `name` is that of an uncompressed rotated file. */
static bool
is_plain_version(const struct source *s, const char *name)
{
	return (!names_has_compression_suffix(name) &&
	    source_names_version(s, name));
}

/* Return whether `name` is that of the source or of a generation's file. */
static bool
is_known_name(const struct source *s, const char *name)
{
	if (strcmp(name, path_name(s->path)) == 0)
		return (true);
	for (size_t i = s->n; i-- > 0;) {
		const struct generation *g = s->generations[i];

		if (generation_has_path(g) &&
		    strcmp(name, generation_name(g)) == 0)
			return (true);
	}
	return (false);
}

/* Count an event in s->arrivals. Return whether it is about a known file or a
 * directory. */
static bool
count_event(struct source *s, const char *name, uint32_t mask)
{
	struct arrivals *a = &s->arrivals;
	bool is_known, is_new_version, is_late_write;

	a->has_overflow |= (mask & IN_Q_OVERFLOW) != 0;
	if (name == NULL) {
		a->incomplete |= mask != (IN_ATTRIB | IN_ISDIR);
		return (true);
	}
	if (strcmp(name, source_target_name(s)) == 0) {
		arrivals_note(a, mask);
		return (true);
	}
	is_known = is_known_name(s, name);
	is_new_version =
	    mask == IN_CREATE && strcmp(name, path_name(s->path)) != 0;
	/* A file that left the path empty and is written late would be counted in place of
	 * one that is lost. */
	is_late_write = mask == IN_MODIFY && !is_known && a->seen;
	a->copies += is_new_version && is_plain_version(s, name);
	a->incomplete |= is_late_write && is_plain_version(s, name);
	return (is_known);
}

bool
source_concerns(struct source *s, const char *name, uint32_t mask)
{
	bool is_known = count_event(s, name, mask), requires_scan;

	if (mask == IN_MODIFY)
		requires_scan = !is_known && is_unexpected_write(s, name);
	else
		requires_scan =
		    is_known || source_relation(s, name) != RELATION_NONE;
	if (!requires_scan)
		return (is_known);
	s->events++;
	return (s->rescan = true);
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
	free(s->versions);
	free(s->target);
}
