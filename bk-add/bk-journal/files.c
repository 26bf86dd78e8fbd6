/* files.c - examines the files that the debug messages of journalctl name. */
#include "bk-add/bk-journal/files.h"

#include "base/file/path.h"
#include "base/xalloc.h"
#include "bk-add/bk-journal/boots.h"
#include "bk-add/writer/fs/fs.h"
#include "bk-add/writer/loss/loss.h"

#include <dirent.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

#define FAILED "Failed to open journal file "
#define OPENED "*File * added."
/* The number of rows of a span in which to look for another boot. */
#define SAMPLES 32

/* Return whether `path` belongs to the journal of the system or of a user, and this
 * process may read no file of that journal. That does not count as a loss. */
static bool
is_private(const char *path)
{
	const char *name = bk_base_name(path);
	size_t len = strcspn(name, "@.");
	char parent[PATH_MAX];
	const struct dirent *e;
	bool readable = false;
	DIR *dir;

	if (strncmp(name, "system", 6) != 0 && strncmp(name, "user-", 5) != 0)
		return (false);
	(void)snprintf(parent, sizeof(parent), "%.*s.", (int)(name - path),
	    path);
	if ((dir = opendir(parent)) == NULL)
		return (access(path, R_OK) == -1);
	while (!readable && (e = readdir(dir)) != NULL)
		readable = strcspn(e->d_name, "@.") == len &&
		    strncmp(e->d_name, name, len) == 0 &&
		    faccessat(dirfd(dir), e->d_name, R_OK, 0) == 0;
	(void)closedir(dir);
	return (!readable);
}

static void
report(struct journal_files *f, const char *path, const char *why)
{
	struct file_info info;

	if (fs_stat(path, FS_FILE, &info) != 0)
		return;
	for (size_t i = 0; i < f->nreported; i++)
		if (f->reported[i] == info.inode)
			return;
	XARRAY_GROW(f->reported, f->nreported);
	f->reported[f->nreported++] = info.inode;
	loss_warn("%s: journal entries may be missing: %s: %s", f->log, path,
	    why);
}

/* Handle the text "PATH: REASON". */
static void
on_failed(struct journal_files *f, char *text)
{
	char *colon = strrchr(text, ':');
	struct file_info info;

	if (colon == NULL || colon[1] != ' ')
		return;
	*colon = '\0';
	if (fs_stat(text, FS_FILE, &info) != 0)
		return;
	if (is_private(text)) {
		f->has_private = true;
	} else if (info.ctime >= f->stored_until) {
		f->has_failure = true;
		if (f->reports)
			report(f, text, colon + 2);
	}
}

static bool
on_message(void *arg, struct bk_bytes line)
{
	struct journal_files *f = arg;
	char text[2 * PATH_MAX], *failed;

	(void)snprintf(text, sizeof(text), "%.*s", (int)line.len,
	    (const char *)line.data);
	if ((failed = strstr(text, FAILED)) != NULL)
		on_failed(f, failed + strlen(FAILED));
	f->has_messages = true;
	f->has_opened |= fnmatch(OPENED, text, 0) == 0;
	return (true);
}

/* Warn of each new file that ends in a finished boot. If no file is known, the whole
 * journal was copied or restored. */
static void
check_new_files(struct journal_files *f, const struct outline *o,
    const struct bk_journal_position *p)
{
	int64_t oldest = INT64_MAX, newest = 0;

	for (const struct outline_file *e = o->files; e != NULL; e = e->next) {
		oldest = MIN(oldest, e->birth);
		newest = MAX(newest, e->birth);
	}
	for (size_t i = 0; oldest <= f->known_until && i < o->nspans; i++) {
		const struct span *s = &o->spans[i];

		if (s->file->birth > f->known_until &&
		    (i + 1 == o->nspans || s[1].file != s->file) &&
		    boots_is_finished(p, s->last.boot))
			report(f, s->file->path,
			    "the file has arrived after its boot was finished, and is not read");
	}
	f->known_until = newest;
}

/* Return whether span `i` ends the current file of a writer. A user's file does not count,
 * because it stays as it is during the boots in which that user logs nothing. */
static bool
is_current(const struct outline *o, size_t i)
{
	const struct outline_file *file = o->spans[i].file;
	const char *name = bk_base_name(file->path);

	return ((i + 1 == o->nspans || o->spans[i + 1].file != file) &&
	    !file->seen.is_archived && strchr(name, '@') == NULL &&
	    strncmp(name, "user-", 5) != 0);
}

/* Return whether the boot of `a` has begun before the end of `b`. */
static bool
begins_before(const struct outline *o, const struct span *a,
    const struct span *b)
{
	for (size_t i = 0; i < o->nspans; i++)
		if (stamp_same_boot(&o->spans[i].first, &a->first) &&
		    o->spans[i].first.realtime < b->last.realtime)
			return (true);
	return (false);
}

/* Return whether boots alternate within the span, as they do if machines share a file. */
static bool
has_other_boot(const struct span *s)
{
	struct stamp entry;
	struct table t;
	bool found = false;

	if (table_open(&t, s->file->path) == 0 &&
	    strcmp(t.file_id, s->file->seen.file_id) == 0)
		for (uint64_t i = 0; i < SAMPLES && !found; i++)
			found = table_get(&t,
				    s->row + (s->end - s->row) * i / SAMPLES,
				    &entry) &&
			    !stamp_same_boot(&entry, &s->first);
	table_close(&t);
	return (found);
}

/* One machine's boots can overlap too if its clock is wrong, but it has one current
 * file. */
bool
journal_files_have_several_writers(const struct outline *o)
{
	for (size_t i = 0; i < o->nspans; i++) {
		const struct span *a = &o->spans[i];

		if (a->file->seen.is_archived)
			continue;
		if (has_other_boot(a))
			return (true);
		for (size_t k = 0; k < i; k++) {
			const struct span *b = &o->spans[k];

			if (stamp_same_boot(&a->first, &b->first) ?
				a->file == b->file :
				is_current(o, i) && is_current(o, k) &&
				    begins_before(o, a, b) &&
				    begins_before(o, b, a))
				return (true);
		}
	}
	return (false);
}

enum bk_status
journal_files_check(struct journal_files *f, struct journalctl *c,
    const struct outline *o, const struct bk_journal_position *p)
{
	static const char *const nothing[] = {"--lines=0", NULL};
	enum bk_status status;

	f->has_private = f->has_failure = f->reports = false;
	status = journalctl_query(c, WITH_DEBUG, nothing, on_message, f);
	/* journald itself never adds a file to an earlier boot. */
	if (c->operands->names_files)
		check_new_files(f, o, p);
	if (c->operands->names_files || c->operands->merges)
		f->has_several_writers |= journal_files_have_several_writers(o);
	/* A file that journald is just creating fails only once. */
	f->reports = true;
	if (status != BK_OK || !f->has_failure)
		return (status);
	return (journalctl_query(c, WITH_DEBUG, nothing, on_message, f));
}

void
journal_files_fini(struct journal_files *f)
{
	free(f->reported);
}
