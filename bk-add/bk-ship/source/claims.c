/*
 * claims.c - keeps each file with one source when files move between shipped paths.
 *
 * If app.log and app.1.log both have logs, a rotation brings a generation of the first
 * source to the path of the second. The source whose position describes a file keeps it,
 * and the other leaves its path alone. If an unknown file was moved there, a source also
 * leaves it to the source that it is named after, if that has seen its files move to such names.
 *
 * These decisions need the positions of all sources, so a scan that may be affected waits
 * for them.
 */
#include "bk-add/bk-ship/source/source_impl.h"

#include "base/log/log.h"
#include "base/os/clock.h"

#include <assert.h>
#include <stdlib.h>

/* A copy that a rotator may still be making is left alone until it has not changed for
 * COPY_QUIET, but for at most COPY_TIMEOUT. */
#define COPY_QUIET BK_SECOND
#define COPY_TIMEOUT (60 * BK_SECOND)

/* Return whether another source may know one of the files. */
static bool
may_share_files(const struct scan *scan)
{
	const struct source *s = scan->s;
	const struct candidate *live = scan->live;
	const struct generation *g = source_live_generation(s);
	bool is_unread = g == NULL || !progress_has_stored(&g->p);

	if (live != NULL && is_unread &&
	    ((live->file->info.size > 0 &&
		 candidate_was_moved_or_compressed(live)) ||
		(!live->taken && !source_has_own_rotation(s))))
		return (true);
	CANDIDATES_FOREACH(c, scan) {
		bool has_moved_here = c->taken && c->named && !c->live;

		if (has_moved_here ?
			c->has_log || c->relation == RELATION_NONE :
			c->has_log && source_rotates_into(s, candidate_name(c)))
			return (true);
	}
	return (s->only_finishes || s->leaves_path ||
	    s->group->ops->has_original(s->group->arg, s));
}

/* The functions below settle a file that the positions of two sources describe. */

static int64_t
stored_length(const struct generation *g)
{
	return (g->p.offset + (g->p.before_delim ? g->p.delim_len : 0));
}

/* Return whether `other` has a better claim than `s` to the file of its generation `g`. */
static bool
has_better_claim(const struct source *other, const struct source *s,
    const struct generation *g)
{
	const struct generation *rival = NULL;

	for (size_t i = 0; i < other->n; i++)
		if (other->generations[i]->file != NULL &&
		    file_info_is(&other->generations[i]->file->info, g->p.inode,
			g->p.birth))
			rival = other->generations[i];
	if (rival == NULL || (rival->live && g->live))
		return (false);
	if (stored_length(rival) != stored_length(g))
		return (stored_length(rival) > stored_length(g));
	if (source_relation(other, path_name(s->path)) != RELATION_NONE)
		return (true);
	if (source_relation(s, path_name(other->path)) != RELATION_NONE)
		return (false);
	return (rival->live || (!g->live && strcmp(other->path, s->path) < 0));
}

static bool
is_outclaimed(const struct source *s, const struct generation *g)
{
	const struct source *other = NULL;

	while ((other = group_next_claimant(s, &g->file->info, other)) != NULL)
		if (has_better_claim(other, s, g))
			return (true);
	return (false);
}

/* Forget the generations that another source continues. Return whether the live one was
 * among them. */
static bool
drop_shared_generations(struct scan *scan)
{
	struct source *s = scan->s;
	bool has_dropped_live = false;

	for (size_t i = s->n; i-- > 0;) {
		struct generation *g = s->generations[i];
		struct candidate *c = scan_find(scan, g->p.inode, g->p.birth);

		if (c == NULL || g->file == NULL || !g->named || g->busy ||
		    !is_outclaimed(s, g))
			continue;
		assert(c->taken);
		has_dropped_live |= c->live;
		c->is_ceded = s->modified = true;
		if (c->file == g->file) {
			c->given = false;
			g->file = NULL;
		}
		generation_remove(s, i);
	}
	return (has_dropped_live);
}

/* The functions below decide about a new file at the path. */

/* Return whether `original` will store the live file, or has stored it long ago. */
static bool
is_left_to(const struct source *original, const struct candidate *live)
{
	return (file_is_recent(original, &live->file->info) ||
	    candidate_is_forgotten(original, live));
}

/* Return whether the live file may be a rotator's copy of a file that still exists. The
 * source of that file claims the copy only once the rotation is complete. */
static bool
may_be_unfinished_copy(const struct scan *scan, const struct source *original)
{
	struct source *s = scan->s;
	const struct candidate *c = scan->live;
	const struct file_info *info = &c->file->info;
	const struct generation *g =
	    original != NULL ? source_live_generation(original) : NULL;

	if (original == NULL && !candidate_seems_compressed(c))
		return (false);
	if (!file_info_is(info, s->newcomer.inode, s->newcomer.birth) ||
	    candidate_seems_compressed(c) ||
	    (g != NULL && g->file != NULL &&
		mark_is_prefix(c->file, info->size, g->file)))
		s->newcomer = *info;
	return (llabs(bk_wall_ms() * BK_MS - s->newcomer.ctime) < COPY_QUIET &&
	    bk_clock_now() - s->unsettled_since < COPY_TIMEOUT);
}

/* Return whether another source has followed one of its files to a name that differs from
 * that of `s` only in a counter. That source then checks the series for gaps. */
static bool
has_shifted_sibling(const struct source *s)
{
	const struct directory *d = s->watcher.directories[0];

	for (size_t i = 0; i < d->n; i++) {
		const struct directory_entry *e = &d->entries[i];
		const struct source *other = NULL;

		while (
		    (other = group_next_claimant(s, &e->info, other)) != NULL)
			if (strcmp(e->name, path_name(other->path)) != 0 &&
			    names_are_siblings(e->name, path_name(s->path)) &&
			    source_relation(other, e->name) < RELATION_LIKELY)
				return (true);
	}
	return (false);
}

/* Return whether the live file has come from another source, which continues it. */
static bool
is_claimed(struct source *s, const struct file_info *live)
{
	const struct source *other = NULL;
	struct file_info own;

	while ((other = group_next_claimant(s, live, other)) != NULL) {
		/* That source's path may be a link to the same file. */
		if (fs_stat(other->path, FS_FILE, &own) == 0 &&
		    file_info_is(&own, live->inode, live->birth))
			continue;
		if (!s->leaves_path)
			bk_log(BK_LOG_INFO, "%s: read as a version of %s",
			    s->path, other->path);
		return (true);
	}
	return (false);
}

/* Return whether the file that was last at the path is gone without having been rotated. */
static bool
has_lost_live(const struct source *s)
{
	GENERATIONS_FOREACH(g, s)
		if (g->replaced || (g->lost && !g->p.rotated))
			return (true);
	return (false);
}

enum verdict {
	VERDICT_OWN, /* The path is that of an application. */
	VERDICT_ARCHIVE, /* It has rotated files, but no other source has this one. */
	VERDICT_CEDED, /* Its file belongs to another source. */
	VERDICT_POSTPONED, /* Its file may belong to a source whose log is unavailable. */
	VERDICT_WAIT, /* A later scan decides. */
};

static enum verdict
judge_path(const struct scan *scan)
{
	struct source *s = scan->s;
	const struct source_group *group = s->group;
	const struct candidate *c = scan->live;
	struct source *original = group->ops->find_original(group->arg, s);
	bool is_rotated_name = original != NULL &&
	    source_rotates_into(original, path_name(s->path));
	enum readiness relatives;

	if (c != NULL && (s->only_finishes || is_claimed(s, &c->file->info)))
		return (VERDICT_CEDED);
	if (source_has_own_rotation(s))
		return (VERDICT_OWN);
	if (c == NULL)
		return (is_rotated_name ? VERDICT_CEDED : VERDICT_OWN);
	if (original != NULL)
		source_request_scan(original);
	if (is_rotated_name &&
	    candidate_is_rotated_from(original, c, path_name(s->path))) {
		bool has_owner = is_left_to(original, c) ||
		    (candidate_seems_compressed(c) &&
			group_knows_copy(s, c->file));

		return (has_owner ? VERDICT_CEDED : VERDICT_ARCHIVE);
	}
	relatives = group->ops->check_relatives(group->arg, s,
	    candidate_was_moved_or_compressed(c));
	if (relatives == RELATIVES_FAILED)
		return (VERDICT_POSTPONED);
	if (relatives == RELATIVES_PENDING ||
	    may_be_unfinished_copy(scan, original))
		return (VERDICT_WAIT);
	if (candidate_was_moved_or_compressed(c))
		return (has_shifted_sibling(s) ? VERDICT_ARCHIVE : VERDICT_OWN);
	/* This is a rotator's copy, or the new file of a program with such a name. */
	return (is_rotated_name && !has_lost_live(s) ? VERDICT_ARCHIVE :
						       VERDICT_OWN);
}

/* No application wrote to the files of an archive's path, so a rotator may delete them once
 * they are stored. */
static void
mark_rotated(struct source *s)
{
	GENERATIONS_FOREACH(g, s) {
		s->modified |= g->lost && !g->p.rotated;
		g->p.rotated |= g->lost;
	}
}

bool
scan_settle_claims(struct scan *scan)
{
	struct source *s = scan->s;
	struct candidate *live = scan->live;
	enum verdict verdict = VERDICT_OWN;

	if (s->group != NULL && s->positioned && !s->single &&
	    s->watcher.ndirectories > 0 && may_share_files(scan)) {
		if (!s->group->ops->may_decide(s->group->arg, s))
			verdict = VERDICT_WAIT;
		else if (drop_shared_generations(scan))
			verdict = VERDICT_CEDED;
		else if (live == NULL || !live->taken)
			verdict = judge_path(scan);
	}
	s->awaits_claims = verdict == VERDICT_WAIT;
	if (s->awaits_claims)
		return (false);
	s->is_postponed = verdict == VERDICT_POSTPONED;
	s->leaves_path = verdict == VERDICT_CEDED || s->is_postponed;
	scan->is_archive =
	    verdict == VERDICT_CEDED || verdict == VERDICT_ARCHIVE;
	if (scan->is_archive)
		mark_rotated(s);
	if (s->leaves_path && live != NULL)
		live->taken = live->is_ceded = true;
	return (true);
}
