/*
 * fileset_relatives.c - tells a source about the others whose files may move to its path.
 *
 * A source that needs their positions is suspended until each has searched its log. It does
 * not count as starting meanwhile, so that the others can start.
 */
#include "bk-add/bk-ship/files/fileset_impl.h"

#include "base/file/path.h"
#include "base/log/log.h"
#include "bk-add/bk-ship/source/names.h"

#include <assert.h>
#include <limits.h>
#include <stdio.h>
#include <sysexits.h>

static struct source *
source_of(const struct file *f)
{
	return (f != NULL && f->state >= DUE && f->shipper != NULL ?
		follow_source(shipper_reader(f->shipper)) :
		NULL);
}

static struct file *
file_of(struct fileset *set, const struct source *s)
{
	struct file *f = file_find(set, s->path);

	assert(f != NULL);
	return (f);
}

static struct source *
find(void *set, const struct source *s, const char *name)
{
	char path[PATH_MAX + NAME_MAX];
	const struct file *f;

	(void)snprintf(path, sizeof(path), "%.*s%s",
	    (int)(bk_base_name(s->path) - s->path), s->path, name);
	if ((f = file_find(set, path)) == NULL || f->state < DUE) {
		path[names_plain_length(path)] = '\0';
		f = file_find(set, path);
	}
	return (source_of(f));
}

static bool
has_original(void *set, const struct source *s)
{
	return (file_find_namesake(file_of(set, s), file_is_source) != NULL);
}

static struct source *
find_original(void *set, const struct source *s)
{
	return (source_of(file_find_namesake(file_of(set, s), file_is_source)));
}

/* The functions below find the files that have moved to another directory. */

struct move {
	struct fileset *set;
	const struct source *s;
	uint64_t inode;
	const char *prefix;
	void (*each)(void *arg, const char *path);
	void *arg;
};

static void
try_moved(const struct move *m, const char *path)
{
	if (source_relation(m->s, bk_base_name(path)) != RELATION_NONE &&
	    pattern_accepts(m->set->pattern, path))
		m->each(m->arg, path);
}

static void
try_entry(void *arg, const struct directory *d, const struct directory_entry *e)
{
	const struct move *m = arg;
	char path[PATH_MAX + NAME_MAX];

	(void)d;
	(void)snprintf(path, sizeof(path), "%s%s", m->prefix, e->name);
	if (e->info.inode == m->inode)
		try_moved(m, path);
}

static void
try_directory(void *arg, const char *prefix, struct directory *d)
{
	struct move *m = arg;

	m->prefix = prefix;
	if (directory_list(m->set->all->watch, d) == 0)
		directory_find(d, KEY_INODE, m->inode, "", 0, try_entry, m);
}

static bool
has_left_path(const struct file *f)
{
	struct file_info info;

	return (fs_stat(f->path, FS_FILE, &info) != 0 ||
	    info.inode != f->info.inode);
}

static void
each_moved(void *arg, const struct source *s, uint64_t inode, bool is_urgent,
    void (*each)(void *arg, const char *path), void *each_arg)
{
	struct move m = {arg, s, inode, NULL, each, each_arg};
	const struct file *f = fileset_find_inode(m.set, inode);

	if (is_urgent || (f != NULL && has_left_path(f)))
		pattern_each_directory(m.set->pattern, try_directory, &m);
	else if (f != NULL)
		try_moved(&m, f->path);
}

/* The functions below find the sources that have failed to read their positions. */

static bool
lacks_position(struct file *f, struct file *other)
{
	const struct source *s = source_of(other);

	(void)f;
	return (other->state >= DUE && other->had_log &&
	    (s == NULL || !s->positioned));
}

static struct file *
find_failed_sibling(struct file *f)
{
	struct file *other;

	RB_FOREACH(other, file_paths, &f->set->paths)
		if (lacks_position(f, other) && file_is_beside(f, other) &&
		    names_are_siblings(f->base, other->base))
			return (other);
	return (NULL);
}

static enum readiness
check_relatives(void *arg, const struct source *s, bool includes_siblings)
{
	struct fileset *set = arg;
	struct file *f = file_of(set, s),
		    *other = file_find_namesake(f, lacks_position);
	bool follows = set->all->o->follow;

	if (other == NULL && includes_siblings)
		other = find_failed_sibling(f);
	if (other == NULL)
		return (RELATIVES_READY);
	if (other->state == ACTIVE && !follows && !set->stopping)
		return (RELATIVES_PENDING);
	if (!s->is_postponed && !set->stopping)
		bk_log(BK_LOG_WARNING,
		    "%s: not read yet, because it may be a rotated version of %s, whose log is unavailable",
		    f->path, other->path);
	if (!follows)
		set->status = EX_TEMPFAIL;
	return (RELATIVES_FAILED);
}

/* The functions below suspend a source until the others have searched their logs. */

bool
fileset_has_positions(const struct fileset *set)
{
	/* In the last two cases, the remaining sources cannot start. */
	return (set->searching == 0 || set->stopping || fileset_is_full(set));
}

void
file_end_search(struct file *f)
{
	f->set->searching -= f->searching;
	f->searching = false;
}

static bool
may_decide(void *arg, struct source *s)
{
	struct fileset *set = arg;
	struct file *f = file_of(set, s);

	if (f->searching) {
		file_end_search(f);
		bk_timer_set(set->all->changed, 0);
	}
	if (f->starting && !fileset_has_positions(set)) {
		f->starting = false;
		set->starting--;
		s->is_suspended = true;
		file_enlist(f, &set->suspended);
		bk_timer_set(set->all->changed, 0);
	}
	return (!s->is_suspended && fileset_has_positions(set));
}

void
file_resume(struct file *f)
{
	struct source *s = source_of(f);

	assert(s != NULL && s->is_suspended && !f->starting);
	file_enlist(f, NULL);
	f->starting = true;
	f->set->starting++;
	s->is_suspended = false;
	source_request_scan(s);
}

const struct group_ops fileset_group_ops = {.classify = fileset_classify,
    .find = find,
    .each_moved = each_moved,
    .has_original = has_original,
    .find_original = find_original,
    .check_relatives = check_relatives,
    .may_decide = may_decide};
