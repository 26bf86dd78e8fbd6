/* files.c - examines the files that the debug messages of journalctl name. */
#include "bk-add/journal/files.h"

#include "base/array.h"
#include "base/clock.h"
#include "base/log.h"
#include "bk-add/fs/fs.h"
#include "bk-add/journal/boots.h"

#include <dirent.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define FAILED "Failed to open journal file "
#define OPENED "File "
#define OPENED_END " added."

struct check {
	struct journal_files *f;
	bool finds_new;
	/* If no file is known, the whole journal was copied or restored. */
	bool has_known_file;
	bool has_failure; /* True if a file could not be opened. */
	bool reports;     /* True if such a file causes a warning. */
	char **new_files;
	size_t n;
};

/* Return whether `path` belongs to the journal of the system or of a user, and this
 * process may read no file of that journal. That is normal for an ordinary user. */
static bool
is_private(const char *path)
{
	const char *name = basename(path);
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
	if (BK_ARRAY_GROW(f->reported, f->nreported) == 0)
		f->reported[f->nreported++] = info.inode;
	bk_log(BK_LOG_WARNING, "%s: journal entries may be missing: %s: %s",
	    f->log, path, why);
}

/* Handle the text "PATH: REASON". */
static void
on_failed(struct check *k, char *text)
{
	char *colon = strrchr(text, ':');
	struct file_info info;

	if (colon == NULL || colon[1] != ' ')
		return;
	*colon = '\0';
	if (fs_stat(text, FS_FILE, &info) != 0 ||
	    info.ctime < k->f->stored_until || is_private(text))
		return;
	k->has_failure = true;
	if (k->reports)
		report(k->f, text, colon + 2);
}

/* Handle the text "PATH added.". */
static void
on_opened(struct check *k, char *text)
{
	char *end = strrchr(text, ' ');
	struct file_info info;

	if (end == NULL || strcmp(end, OPENED_END) != 0)
		return;
	*end = '\0';
	if (fs_stat(text, FS_FILE, &info) != 0)
		return;
	if (info.birth <= k->f->known_until)
		k->has_known_file = true;
	else if (BK_ARRAY_GROW(k->new_files, k->n) == 0 &&
	    (k->new_files[k->n] = strdup(text)) != NULL)
		k->n++;
}

static bool
on_message(void *arg, struct bk_bytes line)
{
	struct check *k = arg;
	char text[2 * PATH_MAX];

	(void)snprintf(text, sizeof(text), "%.*s", (int)line.len,
	    (const char *)line.data);
	if (strncmp(text, FAILED, strlen(FAILED)) == 0)
		on_failed(k, text + strlen(FAILED));
	else if (k->finds_new && strncmp(text, OPENED, strlen(OPENED)) == 0)
		on_opened(k, text + strlen(OPENED));
	return (true);
}

static bool
until_entry(void *stamp, struct bk_bytes line)
{
	return (!stamp_of_entry(stamp, line));
}

/* Warn if a new file ends in a finished boot. */
static enum bk_status
check_new_file(struct journal_files *f, struct journalctl *c,
    const struct bk_journal_position *p, const char *path)
{
	char option[PATH_MAX + 8];
	struct stamp last = {0};
	enum bk_status status;

	(void)snprintf(option, sizeof(option), "--file=%s", path);
	status = journalctl_query(c, WITH_DEBUG | WITHOUT_SOURCE,
	    (const char *[]){option, "--lines=1", NULL}, until_entry, &last);
	if (*last.boot != '\0' && boots_is_finished(p, last.boot))
		report(f, path,
		    "the file has arrived after its boot was finished, and is not read");
	return (status);
}

enum bk_status
journal_files_check(struct journal_files *f, struct journalctl *c,
    const struct bk_journal_position *p)
{
	static const char *const nothing[] = {"--lines=0", NULL};
	/* journald itself never adds a file to an earlier boot. */
	struct check k = {.f = f,
	    .finds_new = c->operands->names_files && p->nboots > 0};
	int64_t now = bk_wall_ms() * BK_MS;
	enum bk_status status =
	    journalctl_query(c, WITH_DEBUG, nothing, on_message, &k);

	/* A file that journald is just creating fails only once. */
	k.finds_new = false;
	k.reports = true;
	if (status == BK_OK && k.has_failure)
		status =
		    journalctl_query(c, WITH_DEBUG, nothing, on_message, &k);
	for (size_t i = 0; i < k.n; i++) {
		if (status == BK_OK && k.has_known_file)
			status = check_new_file(f, c, p, k.new_files[i]);
		free(k.new_files[i]);
	}
	free(k.new_files);
	if (status == BK_OK)
		f->known_until = now;
	return (status);
}

void
journal_files_fini(struct journal_files *f)
{
	free(f->reported);
}
