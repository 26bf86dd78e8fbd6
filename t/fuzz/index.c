/*
 * index.c - fuzzes the index file reader. If the input opens as an index, the
 * target iterates over all of it and looks up one ledger.
 */
#include "bk-bookied/files/index.h"
#include "bk-bookied/io/filenames.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static char dir[] = "/tmp/bk-fuzz-index.XXXXXX";
static char path[PATH_MAX];

static void
remove_dir(void)
{
	(void)unlink(path);
	(void)rmdir(dir);
}

static void
begin(void)
{
	char name[FILENAME_SIZE];

	if (path[0] != '\0')
		return;
	if (mkdtemp(dir) == NULL)
		abort();
	filename_index(name, 1, 1);
	(void)snprintf(path, sizeof(path), "%s/%s", dir, name);
	(void)atexit(remove_dir);
}

static void
walk(struct index *ix, enum index_kind kind)
{
	struct index_cursor *c = index_cursor_new(ix, kind);
	struct ledger_state state;
	struct index_entry record;
	struct bk_bytes bytes;

	if (kind == INDEX_ENTRIES)
		while (index_cursor_entry(c, &record) == 1)
			continue;
	else
		while (index_cursor_state(c, &state, &bytes) == 1)
			continue;
	index_cursor_free(c);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct index_damage damage;
	struct index_entries found = {0};
	struct index *ix;
	int fd;

	begin();
	fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
	if (fd == -1 || write(fd, data, size) != (ssize_t)size)
		abort();
	(void)close(fd);
	if ((ix = index_open(dir, 1, 1)) == NULL)
		return (0);
	walk(ix, INDEX_ENTRIES);
	walk(ix, INDEX_STATES);
	(void)index_find(ix, 1, 0, INT64_MAX, 0, true, &found, &damage);
	index_entries_fini(&found);
	index_unref(ix);
	return (0);
}
