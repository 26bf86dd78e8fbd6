/* unseen.c - the set of the matching files that no scan has found yet. */
#include "bk-add/bk-ship/files/unseen.h"

#include "base/xalloc.h"

#include <stdlib.h>
#include <string.h>
#include <sys/inotify.h>

struct unseen_file {
	char *path;
	bool written;
	RB_ENTRY(unseen_file) link;
};

static int
compare_paths(const struct unseen_file *a, const struct unseen_file *b)
{
	return (strcmp(a->path, b->path));
}

RB_PROTOTYPE(unseen, unseen_file, link, compare_paths)
RB_GENERATE(unseen, unseen_file, link, compare_paths)

static struct unseen_file *
find(struct unseen *set, const char *path)
{
	struct unseen_file key = {.path = (char *)path};

	return (RB_FIND(unseen, set, &key));
}

static void
add(struct unseen *set, const char *path)
{
	struct unseen_file *f = xcalloc(1, sizeof(*f));

	f->path = xstrdup(path);
	(void)RB_INSERT(unseen, set, f);
}

static void
drop(struct unseen *set, struct unseen_file *f)
{
	(void)RB_REMOVE(unseen, set, f);
	free(f->path);
	free(f);
}

bool
unseen_note(struct unseen *set, const char *path, uint32_t mask)
{
	struct unseen_file *f = find(set, path);
	bool has_left = f != NULL && f->written &&
	    (mask == IN_DELETE || mask == IN_MOVED_FROM);

	if (f == NULL && mask == IN_CREATE)
		add(set, path);
	else if (f != NULL && mask == IN_MODIFY)
		f->written = true;
	else if (f != NULL && (mask & (IN_DELETE | IN_MOVED_FROM)) != 0)
		drop(set, f);
	return (has_left);
}

void
unseen_remove(struct unseen *set, const char *path)
{
	struct unseen_file *f = find(set, path);

	if (f != NULL)
		drop(set, f);
}

void
unseen_clear(struct unseen *set)
{
	while (!RB_EMPTY(set))
		drop(set, RB_ROOT(set));
}
