/* group.c - looks up what the sources of a pattern have recorded about a file. */
#include "bk-add/bk-ship/source/group.h"

#include "bk-add/bk-ship/source/source_impl.h"

#include <stdlib.h>

#define ORDER(a, b) (((a) > (b)) - ((a) < (b)))

static int
compare_records(const struct record *a, const struct record *b)
{
	if (a->inode != b->inode)
		return (ORDER(a->inode, b->inode));
	return (a->device != b->device ?
		ORDER(a->device, b->device) :
		ORDER(a->source_number, b->source_number));
}

RB_GENERATE(records, record, link, compare_records)

/* Return the first record of the file whose source has at least this number. */
static struct record *
find_record(struct source_group *group, const struct file_info *info,
    uint64_t number)
{
	struct record key = {.device = info->device,
	    .inode = info->inode,
	    .source_number = number};
	struct record *r = RB_NFIND(records, &group->records, &key);

	for (; r != NULL && r->inode == key.inode && r->device == key.device;
	     r = RB_NEXT(records, &group->records, r))
		if (file_info_is(info, r->inode, r->birth))
			return (r);
	return (NULL);
}

struct source *
group_next_source(struct source_group *group, const struct file_info *info,
    const struct source *previous)
{
	const struct record *r = find_record(group, info,
	    previous != NULL ? previous->watcher.number + 1 : 0);

	while (r != NULL && r->fate == FATE_NONE)
		r = find_record(group, info, r->source_number + 1);
	return (r != NULL ? r->source : NULL);
}

bool
group_reads_elsewhere(const struct source *s, const struct file_info *info)
{
	const struct record *r;

	if (s->group == NULL)
		return (false);
	for (r = find_record(s->group, info, 0); r != NULL;
	     r = find_record(s->group, info, r->source_number + 1))
		if (r->source != s && r->source->positioned &&
		    r->fate == FATE_READ)
			return (true);
	return (false);
}

static bool
watches(const struct source *s, const struct directory *d)
{
	for (size_t i = 0; i < s->watcher.ndirectories; i++)
		if (s->watcher.directories[i] == d)
			return (true);
	return (false);
}

const struct source *
group_next_claimant(const struct source *s, const struct file_info *info,
    const struct source *previous)
{
	const struct record *r;

	/* Each hard link has its own log. */
	if (s->group == NULL || info->nlinks > 1)
		return (NULL);
	for (r = find_record(s->group, info,
		 previous != NULL ? previous->watcher.number + 1 : 0);
	     r != NULL; r = find_record(s->group, info, r->source_number + 1)) {
		const struct source *other = r->source;

		if (other != s && other->positioned &&
		    !other->has_handed_over &&
		    (r->fate == FATE_READ || r->fate == FATE_COPY) &&
		    (watches(other, s->watcher.directories[0]) ||
			source_relation(other, path_name(s->path)) !=
			    RELATION_NONE))
			return (other);
	}
	return (NULL);
}

/* Return whether `copy` is a compressed copy of `g`. Compare whole seconds, because some
 * compressors truncate the modification time. */
static bool
is_compressed_from(struct content *copy, const struct source *s,
    const struct generation *g)
{
	return (!progress_is_empty(&g->p) &&
	    g->p.mtime / BK_SECOND == copy->info.mtime / BK_SECOND &&
	    generation_matches_seen(s, &g->p, copy) &&
	    content_size(copy) == g->p.seen.end);
}

/* Return whether a rotator may move the files of `other` to the path of `s`. */
static bool
may_rotate_to(const struct source *other, const struct source *s)
{
	const char *name = path_name(s->path);

	return (other != s && other->positioned && !other->has_handed_over &&
	    watches(other, s->watcher.directories[0]) &&
	    (names_are_siblings(path_name(other->path), name) ||
		source_relation(other, name) != RELATION_NONE));
}

bool
group_knows_copy(const struct source *s, struct content *copy)
{
	struct record *r;

	RB_FOREACH(r, records, &s->group->records) {
		const struct source *other = r->source;

		/* Visit each source once, at its first record. */
		if (r != other->records || !may_rotate_to(other, s))
			continue;
		for (size_t i = 0; i < other->n; i++)
			if (is_compressed_from(copy, other,
				other->generations[i]))
				return (true);
	}
	return (false);
}

void
group_forget(struct source *s)
{
	while (s->nrecords > 0)
		(void)RB_REMOVE(records, &s->group->records,
		    &s->records[--s->nrecords]);
	free(s->records);
	s->records = NULL;
}

const struct record *
group_own_record(const struct source *s, const struct file_info *info)
{
	const struct record *r = find_record(s->group, info, s->watcher.number);

	return (r != NULL && r->source == s ? r : NULL);
}
