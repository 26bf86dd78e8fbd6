/* fate.c - decides the fate of each file that a scan has examined; see group.h. */
#include "bk-add/bk-ship/source/source_impl.h"

#include "base/xalloc.h"

/* Return whether `c` cannot be decoded, but has the time of a finished generation. */
static bool
has_time_of_finished(const struct source *s, const struct candidate *c)
{
	for (size_t i = 0;
	     i < s->n && c->file->encoding == ENCODING_UNSUPPORTED; i++)
		if (s->generations[i]->p.mtime == c->file->info.mtime)
			return (true);
	return (false);
}

/* Return whether the matching file `c` is a later copy of the start of the live file,
 * whatever its name says. A header alone proves nothing. The first run gives a log to each
 * such file that it finds at its start, so a later run need not compare the times. */
static bool
is_later_copy(const struct source *s, const struct candidate *c)
{
	const struct generation *g = source_live_generation(s);
	int64_t size;

	if (g == NULL || g->file == NULL || progress_is_empty(&g->p) ||
	    c->membership != MEMBER_MATCH || c->file->info.size == 0 ||
	    (!s->resumed && c->file->info.mtime <= s->group->first_run) ||
	    !mark_is_prefix(g->file, g->p.head.end, c->file))
		return (false);
	size = content_size(c->file);
	return (mark_is_prefix(c->file, size, g->file) &&
	    (!mark_is_repeated(&g->p.head, c->file, size) ||
		mark_starts_series(&g->p.head, g->file)));
}

/* A file that was renamed since then may have had any name. */
static bool
was_there_at_first_run(const struct source *s, const struct file_info *info)
{
	return (!file_is_recent(s, info) && info->ctime <= s->group->first_run);
}

static enum fate
fate_of(const struct source *s, const struct candidate *c)
{
	const struct file_info *info = &c->file->info;
	bool is_compressed_form =
	    names_is_compressed(candidate_name(c), path_name(s->path));

	if (c->is_ceded)
		return (FATE_NONE);
	if (c->fate != FATE_NONE)
		return (c->fate);
	if (c->taken || has_time_of_finished(s, c))
		return (FATE_COPY);
	if (!c->named || c->membership == MEMBER_SOURCE || s->leaves_path)
		return (FATE_NONE);
	/* A compressor may just have created the file. */
	if (info->size == 0 && is_compressed_form)
		return (FATE_EMPTY);
	/* The first run has imported such a file, unless it is a copy. */
	if (is_compressed_form && was_there_at_first_run(s, info))
		return (FATE_OLD);
	if (!source_names_version(s, candidate_name(c)))
		return ((c->relation != RELATION_NONE || is_compressed_form) &&
			    is_later_copy(s, c) ?
			FATE_COPY :
			FATE_NONE);
	if (info->size == 0)
		return (FATE_EMPTY);
	if (info->mtime == s->skipped)
		return (FATE_WARNED);
	if (file_is_recent(s, info))
		return (FATE_NONE);
	return (info->mtime <= s->group->first_run ? FATE_OLD : FATE_EARLIER);
}

void
group_record(struct scan *scan)
{
	struct source *s = scan->s;

	if (s->group == NULL)
		return;
	group_forget(s);
	s->awaits_content = s->has_plain_version = false;
	s->records = xcalloc(scan->n + 1, sizeof(*s->records));
	CANDIDATES_FOREACH(c, scan) {
		struct record *r = &s->records[s->nrecords];

		*r = (struct record){.device = c->file->info.device,
		    .inode = c->file->info.inode,
		    .source_number = s->watcher.number,
		    .birth = c->file->info.birth,
		    .size = c->file->info.size,
		    .source = s,
		    .is_unselected = c->membership == MEMBER_NOT,
		    .fate = fate_of(s, c)};
		if (!c->live)
			candidate_close(c);
		s->nrecords +=
		    RB_INSERT(records, &s->group->records, r) == NULL;
		s->awaits_content |= r->fate == FATE_EMPTY;
		s->has_plain_version |= r->fate != FATE_NONE && !c->live &&
		    (c->has_log ||
			(c->membership == MEMBER_MATCH &&
			    !candidate_seems_compressed(c)));
	}
}
