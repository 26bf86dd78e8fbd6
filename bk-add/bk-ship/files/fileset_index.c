/*
 * fileset_index.c - finds the files of a fileset by path, name, inode and time, so
 * that no step has to look at all of them.
 */
#include "bk-add/bk-ship/files/fileset_impl.h"

#include "base/file/path.h"
#include "base/log/log.h"
#include "base/xalloc.h"
#include "bk-add/bk-ship/source/names.h"
#include "bk-add/writer/conf/log_name.h"

#include <bsd/string.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

static int
compare_paths(const struct file *a, const struct file *b)
{
	return (strcmp(a->path, b->path));
}

static int
compare_stems(const struct file *a, const struct file *b)
{
	int order = a->stem != b->stem ? ORDER(a->stem, b->stem) :
					 memcmp(a->path, b->path, a->stem);

	return (order != 0 ? order : ORDER(a->number, b->number));
}

/* A file comes before the symbolic links to it. */
static int
compare_inodes(const struct file *a, const struct file *b)
{
	if (a->info.inode != b->info.inode)
		return (ORDER(a->info.inode, b->info.inode));
	if (a->info.device != b->info.device)
		return (ORDER(a->info.device, b->info.device));
	return (a->is_link != b->is_link ? ORDER(a->is_link, b->is_link) :
					   ORDER(a->number, b->number));
}

static int
compare_logs(const struct file *a, const struct file *b)
{
	int order = strcmp(a->log, b->log);

	return (order != 0 ? order : ORDER(a->number, b->number));
}

static int
compare_due(const struct file *a, const struct file *b)
{
	return (a->due != b->due ? ORDER(a->due, b->due) :
				   ORDER(a->number, b->number));
}

RB_GENERATE(file_paths, file, by_path, compare_paths)
RB_PROTOTYPE(file_stems, file, by_stem, compare_stems)
RB_GENERATE(file_stems, file, by_stem, compare_stems)
RB_PROTOTYPE(file_inodes, file, by_inode, compare_inodes)
RB_GENERATE(file_inodes, file, by_inode, compare_inodes)
RB_PROTOTYPE(file_logs, file, by_log, compare_logs)
RB_GENERATE(file_logs, file, by_log, compare_logs)
RB_GENERATE(file_queue, file, by_due, compare_due)

/* The functions below keep the names of the logs. */

struct known_log {
	const char *name; /* It is allocated with the structure. */
	bool is_used;     /* Valid only in fileset_walk_logs(). */
	RB_ENTRY(known_log) link;
};

static int
compare_names(const struct known_log *a, const struct known_log *b)
{
	return (strcmp(a->name, b->name));
}

RB_PROTOTYPE(known_logs, known_log, link, compare_names)
RB_GENERATE(known_logs, known_log, link, compare_names)

static struct known_log *
find_log(struct fileset *set, const char *name)
{
	struct known_log key = {.name = name};

	return (RB_FIND(known_logs, &set->logs, &key));
}

bool
fileset_has_log(struct fileset *set, const char *name)
{
	return (find_log(set, name) != NULL);
}

void
fileset_note_log(struct fileset *set, const char *name)
{
	size_t size = strlen(name) + 1;
	struct known_log *log;

	if (fileset_has_log(set, name))
		return;
	log = xcalloc(1, sizeof(*log) + size);
	log->name = memcpy(log + 1, name, size);
	(void)RB_INSERT(known_logs, &set->logs, log);
}

void
fileset_forget_log(struct fileset *set, const char *name, const char *path)
{
	struct known_log *log = find_log(set, name);

	if (log != NULL && file_find(set, path) == NULL)
		free(RB_REMOVE(known_logs, &set->logs, log));
}

void
fileset_forget_logs(struct fileset *set)
{
	while (!RB_EMPTY(&set->logs))
		free(RB_REMOVE(known_logs, &set->logs, RB_ROOT(&set->logs)));
}

static void
mark_used(struct fileset *set, const char *name)
{
	struct known_log *log = name != NULL ? find_log(set, name) : NULL;

	if (log != NULL)
		log->is_used = true;
}

void
fileset_walk_logs(struct fileset *set,
    void (*each)(void *arg, const char *name, bool is_used), void *arg)
{
	struct known_log *log;
	struct file *f;

	RB_FOREACH(f, file_paths, &set->paths) {
		mark_used(set, f->log);
		mark_used(set,
		    f->state == UNDECIDED ? file_last_log(f) :
					    f->predecessor.log);
	}
	RB_FOREACH(log, known_logs, &set->logs) {
		each(arg, log->name, log->is_used);
		log->is_used = false;
	}
}

void
fileset_name_log(const struct fileset *set, const char *path,
    char name[BK_NAME_MAX + 1])
{
	/* options_parse() has checked the format. */
	if (set->pattern != NULL)
		(void)log_name_expand(set->all->o->name_format,
		    pattern_variable_part(set->pattern, path), name);
	else
		(void)strlcpy(name, set->all->o->target, BK_NAME_MAX + 1);
}

/* The functions below add, find and remove files. */

struct file *
file_find(struct fileset *set, const char *path)
{
	struct file key = {.path = (char *)path};

	return (RB_FIND(file_paths, &set->paths, &key));
}

struct file *
file_add(struct fileset *set, const char *path)
{
	struct file *f = xcalloc(1, sizeof(*f));

	f->path = xstrdup(path);
	f->set = set;
	fileset_name_log(set, path, f->log);
	pattern_note_use(set->pattern, path);
	if (!file_claim_log(f)) {
		free(f->path);
		free(f);
		return (NULL);
	}
	f->base = bk_base_name(f->path);
	if (names_extension(f->base, strlen(f->base)) != 0)
		f->stem =
		    (size_t)(f->base - f->path) + names_stem_length(f->base);
	f->number = ++set->numbers;
	f->first_scan = set->scan;
	TAILQ_INIT(&f->waiters);
	(void)RB_INSERT(file_paths, &set->paths, f);
	(void)RB_INSERT(file_stems, &set->stems, f);
	(void)RB_INSERT(file_inodes, &set->inodes, f);
	(void)RB_INSERT(file_logs, &set->by_log, f);
	(void)RB_INSERT(file_queue, &set->queue, f);
	return (f);
}

void
file_remove(struct file *f)
{
	struct fileset *set = f->set;

	file_enlist(f, NULL);
	file_wake_all(&f->waiters);
	if (f->is_holder)
		TAILQ_REMOVE(&set->holders, f, holder);
	set->nclashes -= f->is_refused;
	(void)RB_REMOVE(file_logs, &set->by_log, f);
	(void)RB_REMOVE(file_paths, &set->paths, f);
	(void)RB_REMOVE(file_stems, &set->stems, f);
	(void)RB_REMOVE(file_inodes, &set->inodes, f);
	(void)RB_REMOVE(file_queue, &set->queue, f);
	shipper_free(f->shipper);
	free(f->predecessor.log);
	free(f->path);
	free(f);
}

void
file_set_info(struct file *f, const struct file_info *info, bool is_link)
{
	(void)RB_REMOVE(file_inodes, &f->set->inodes, f);
	f->info = *info;
	f->is_link = is_link;
	(void)RB_INSERT(file_inodes, &f->set->inodes, f);
}

struct file *
file_find_same(struct file *f, bool (*test)(struct file *f, struct file *other))
{
	struct file key = {.info = f->info};

	for (struct file *other = RB_NFIND(file_inodes, &f->set->inodes, &key);
	     other != NULL && other->info.inode == f->info.inode &&
	     other->info.device == f->info.device;
	     other = RB_NEXT(file_inodes, &f->set->inodes, other))
		if (other != f && test(f, other))
			return (other);
	return (NULL);
}

struct file *
fileset_find_inode(struct fileset *set, uint64_t inode)
{
	struct file key = {.info.inode = inode};
	struct file *f = RB_NFIND(file_inodes, &set->inodes, &key);

	return (f != NULL && f->info.inode == inode ? f : NULL);
}

struct file *
fileset_first_of_log(struct fileset *set, const char *log)
{
	struct file key = {.number = 0}, *f;

	(void)strlcpy(key.log, log, sizeof(key.log));
	f = RB_NFIND(file_logs, &set->by_log, &key);
	return (f != NULL && strcmp(f->log, log) == 0 ? f : NULL);
}

struct file *
file_next_of_log(struct file *f)
{
	struct file *next = RB_NEXT(file_logs, &f->set->by_log, f);

	return (next != NULL && strcmp(next->log, f->log) == 0 ? next : NULL);
}

struct file *
file_find_rival(struct file *f,
    bool (*test)(struct file *f, struct file *other))
{
	/* One selection gives distinct names. */
	if (f->set->pattern == NULL ||
	    f->set->all->o->ship->match->next == NULL)
		return (NULL);
	for (struct file *other = fileset_first_of_log(f->set, f->log);
	     other != NULL; other = file_next_of_log(other))
		if (other != f && test(f, other))
			return (other);
	return (NULL);
}

bool
file_is_any(struct file *f, struct file *other)
{
	(void)f;
	(void)other;
	return (true);
}

bool
file_is_source(struct file *f, struct file *other)
{
	(void)f;
	return (other->state >= DUE);
}

bool
file_is_beside(const struct file *f, const struct file *other)
{
	return (f->base - f->path == other->base - other->path &&
	    memcmp(f->path, other->path, (size_t)(f->base - f->path)) == 0);
}

static bool
is_namesake(struct file *f, struct file *other,
    bool (*test)(struct file *f, struct file *other))
{
	return (other != NULL && other != f &&
	    names_relation(f->base, other->base) != RELATION_NONE &&
	    test(f, other));
}

/* The base name, or its stem, ends at one of the separators in the name of `f`. */
struct file *
file_find_namesake(struct file *f,
    bool (*test)(struct file *f, struct file *other))
{
	size_t dir = (size_t)(f->base - f->path),
	       len = names_plain_length(f->base);
	const char *dot = names_extension(f->base, len) != 0 ?
	    memrchr(f->base, '.', len) :
	    NULL;
	struct file key = {.path = f->path}, *other;
	char path[PATH_MAX + NAME_MAX];

	(void)snprintf(path, sizeof(path), "%.*scurrent", (int)dir, f->path);
	if (*f->base == '@' &&
	    is_namesake(f, other = file_find(f->set, path), test))
		return (other);
	for (size_t i = 1; i <= len; i++) {
		if (!names_is_separator(f->base[i]))
			continue;
		key.stem = dir + i;
		(void)snprintf(path, sizeof(path), "%.*s", (int)key.stem,
		    f->path);
		if (is_namesake(f, other = file_find(f->set, path), test))
			return (other);
		if (dot != NULL) {
			(void)snprintf(path, sizeof(path), "%.*s%.*s",
			    (int)key.stem, f->path, (int)(f->base + len - dot),
			    dot);
			if (is_namesake(f, other = file_find(f->set, path),
				test))
				return (other);
			continue;
		}
		for (other = RB_NFIND(file_stems, &f->set->stems, &key);
		     other != NULL && other->stem == key.stem &&
		     memcmp(other->path, f->path, key.stem) == 0;
		     other = RB_NEXT(file_stems, &f->set->stems, other))
			if (is_namesake(f, other, test))
				return (other);
	}
	return (NULL);
}

/* The functions below let files wait. */

void
file_schedule(struct file *f, int64_t due)
{
	(void)RB_REMOVE(file_queue, &f->set->queue, f);
	f->due = due;
	(void)RB_INSERT(file_queue, &f->set->queue, f);
}

void
file_enlist(struct file *f, struct file_list *list)
{
	if (f->list != NULL)
		TAILQ_REMOVE(f->list, f, link);
	if ((f->list = list) != NULL)
		TAILQ_INSERT_TAIL(list, f, link);
}

void
file_set_accounted(struct file *f)
{
	shipper_free(f->shipper);
	f->shipper = NULL;
	f->state = ACCOUNTED;
	file_wake_all(&f->waiters);
}

void
file_wake_all(struct file_list *list)
{
	struct file *f;

	while ((f = TAILQ_FIRST(list)) != NULL) {
		file_enlist(f, NULL);
		file_schedule(f, 0);
	}
}
