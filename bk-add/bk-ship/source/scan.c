/* scan.c - runs the steps of one scan; see recognition.h. */
#include "bk-add/bk-ship/source/source_impl.h"

#include "base/log/log.h"
#include "base/os/clock.h"

#include <inttypes.h>
#include <sys/param.h>

/* In a directory that keeps changing, the result of a scan is accepted after this time. */
#define SETTLE_TIMEOUT (2 * BK_SECOND)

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
 * rotated since it was opened, the files that came later are not among those. */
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
	CANDIDATES_FOREACH(c, scan) {
		bool came_later =
		    has_left && c->file->info.birth > s->live.birth;

		if (c->live || came_later)
			continue;
		h->modified = MAX(h->modified, c->file->info.mtime + 1);
		h->created = MAX(h->created, c->file->info.birth);
	}
	h->modified = MIN(h->modified, (bk_wall_ms() + 1) * BK_MS);
	h->name = mark_hash(bk_text_bytes(source_target_name(s)), NULL);
}

/* Find the rotated files, and check that none is missing. */
static void
discover(struct scan *scan)
{
	struct source *s = scan->s;
	struct arrivals before = s->arrivals;
	bool skipped = scan_discover_rotated(scan);
	bool has_new_arrivals, may_have_gap;

	/* The scan and the events must describe the same moment. */
	watch_read_events(s->watch);
	has_new_arrivals = s->arrivals.written != before.written ||
	    s->arrivals.moved != before.moved ||
	    s->arrivals.seen != before.seen;
	may_have_gap = s->horizon.pending && !scan->is_archive;
	scan->failed |= has_new_arrivals || scan_must_retry(scan);
	if (scan->failed || !may_have_gap)
		return;
	scan_check_continuity(scan, skipped);
	/* The check proves nothing if files were deleted while it compared them. */
	scan->failed |= !s->reported && scan_must_retry(scan);
}

/* Return whether `g`, whose file has a name, was written under a matching name of its own. */
static bool
is_in_successor(const struct source *s, const struct generation *g)
{
	return (!g->live && !file_was_moved(&g->file->info) &&
	    source_membership(s, generation_name(g)) == MEMBER_MATCH);
}

/* A logger that counts upwards writes to the newest file, which it never renames.
 * That file can gain or lose lines as a live one does, and the live one is finished. */
static void
mark_active(struct source *s)
{
	struct generation *last = NULL, *live = source_live_generation(s);

	GENERATIONS_FOREACH(g, s) {
		bool can_grow = g->live || (g->named && generation_is_plain(g));

		if (can_grow)
			last = g;
	}
	if (last == NULL || !is_in_successor(s, last))
		return;
	last->p.rotated = false;
	if (live != NULL)
		live->p.rotated |= live->p.mtime <= last->p.mtime;
}

/* Return whether the empty live file was copied and truncated since the last position. It
 * keeps its generation in such a rotation. */
static bool
was_copied_empty(const struct scan *scan)
{
	const struct source *s = scan->s;
	const struct generation *live = source_live_generation(s);
	bool may_be_truncated = live != NULL && live->was_empty &&
	    live->p.mtime > s->horizon.modified;

	if (!may_be_truncated)
		return (false);
	CANDIDATES_FOREACH(c, scan) {
		bool may_be_copy = !c->live &&
		    file_is_recent(s, &c->file->info) &&
		    candidate_has_likely_name(s, c);

		if (may_be_copy)
			return (true);
	}
	return (false);
}

/* Return whether `c` is a rotated file that no truncation of the live file has followed. */
static bool
is_newer_than_live(const struct source *s, const struct candidate *c)
{
	return (candidate_is_spare(c) && c->file->info.mtime > s->live.mtime &&
	    candidate_has_likely_name(s, c));
}

/* Return whether the unchanged live file has been copied again since the last position. A new
 * position must move the horizon past the copies. Once the live file is emptied, they would
 * otherwise look like generations with the same lines. */
static bool
was_copied_again(const struct scan *scan)
{
	const struct source *s = scan->s;
	const struct generation *live = source_live_generation(s);
	int64_t newest = 0;
	bool has_earlier_copy = false;

	if (live == NULL || !progress_has_stored(&live->p))
		return (false);
	CANDIDATES_FOREACH(c, scan)
		if (file_is_young(s, &c->file->info) &&
		    c->file->info.birth <= s->listed &&
		    is_newer_than_live(s, c))
			newest = MAX(newest, c->file->info.birth);
	CANDIDATES_FOREACH(c, scan) {
		if (has_earlier_copy || c->file->info.birth >= newest ||
		    !is_newer_than_live(s, c))
			continue;
		has_earlier_copy = generation_matches(s, &live->p, c->file);
		candidate_close(c);
	}
	return (has_earlier_copy);
}

/* Count the events anew. `same_file` is true if the path still leads to the listed file. */
static void
reset_arrivals(const struct scan *scan, bool same_file)
{
	struct source *s = scan->s;
	/* If the scan has read no event, those for a new file at the path are still queued,
	 * and the file is counted when they are read. */
	bool has_consumed_arrival = !same_file && s->events != scan->events;
	/* The first scan opens the file before it can receive events. */
	bool has_missed_arrival = !same_file && !s->scanned;

	s->arrivals = (struct arrivals){.incomplete = has_consumed_arrival ||
		has_missed_arrival,
	    .occupant =
		has_consumed_arrival ? s->arrivals.occupant : OCCUPANT_KNOWN};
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
		source_report_early_losses(s);
	if (s->positioned)
		s->early_losses = 0;
	if (same_file)
		s->listed = MIN(directories_changed(s), s->blocked - 1);
	reset_arrivals(scan, same_file);
	s->modified |= was_copied_empty(scan) || was_copied_again(scan);
	s->after_downtime = s->reported = s->witnessed = s->retired = false;
	GENERATIONS_FOREACH(g, s) {
		g->fresh = g->may_follow_unread = false;
		g->guessed = 0;
		g->was_empty = progress_is_empty(&g->p);
	}
}

/* Show the result of a scan with -vv. */
static void
log_scan(const struct scan *scan)
{
	const struct source *s = scan->s;

	if (!bk_log_shows(BK_LOG_DEBUG))
		return;
	GENERATIONS_FOREACH(g, s)
		bk_log(BK_LOG_DEBUG,
		    "%s: generation %" PRIx64 " is stored up to byte %" PRId64
		    ", in inode %" PRIu64 " (%s)%s",
		    s->path, g->p.id, g->p.offset, g->p.inode,
		    g->file == NULL ? "no file" :
			g->named    ? g->file->path :
				      "no name",
		    s->settled ? "" : "; the scan is incomplete");
}

/* Update s->waited. Leave out the time in which this process was suspended or waited for
 * the log, because that does not show that a directory keeps changing. */
static void
count_wait(struct source *s, int64_t now)
{
	bool waits_for_rotator =
	    !s->settled && !s->awaits_claims && !source_awaits_log(s);

	s->waited += MIN(now - s->last_scan, SETTLE_TIMEOUT / 8);
	s->last_scan = now;
	if (!waits_for_rotator)
		s->waited = 0;
}

/* Mark the unrotated generations whose files are gone or have other content. The first
 * listing must include the files that may hold those. */
static void
mark_lost(struct source *s)
{
	GENERATIONS_FOREACH(g, s) {
		bool is_gone;

		if (g->file == NULL || g->p.rotated)
			continue;
		is_gone =
		    content_stat(g->file) == -1 || generation_is_deleted(g);
		g->lost |= is_gone || !source_verify(s, g);
	}
}

/* Find the known generations and the new ones. Return whether the list is complete. */
static bool
find_generations(struct scan *scan)
{
	struct source *s = scan->s;
	bool has_left_path, may_discover, must_discover;

	if ((s->settled = scan_locate(scan)))
		scan_discover_live(scan);
	has_left_path =
	    s->scanned && !s->single && source_live_generation(s) == NULL;
	may_discover = s->settled && !s->single && !s->leaves_path;
	s->horizon.pending |= has_left_path;
	must_discover =
	    may_discover && (s->horizon.pending || scan_has_duties(scan));
	if (must_discover) {
		s->settled = !scan_must_retry(scan);
		if (s->settled)
			discover(scan);
	}
	return (s->settled && !scan->failed);
}

void
source_scan(struct source *s)
{
	int64_t now = bk_clock_now();
	struct scan scan;
	uint64_t events;

	watch_read_events(s->watch);
	events = s->events;
	if (s->settled)
		s->unsettled_since = now;
	count_wait(s, now);
	mark_lost(s);
	scan_init(&scan, s);
	scan.events = events;
	scan.may_retry = s->waited < SETTLE_TIMEOUT;
	if (!s->scanned)
		set_first_horizon(s, &scan);
	if (s->first_scan)
		scan_include_successors(&scan);
	s->settled = find_generations(&scan);
	if (s->settled)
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
