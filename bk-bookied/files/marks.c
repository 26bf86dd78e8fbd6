/* marks.c - reads, searches and replaces the file RECOMPRESSED. */
#include "bk-bookied/files/marks.h"

#include "base/log/log.h"
#include "base/xalloc.h"
#include "bk-bookied/io/disk.h"
#include "bk-bookied/io/filenames.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define MAGIC "BKrecmp1"
#define MAGIC_SIZE 8
#define RECORD 8 /* The number and the size of a log. */
#define READ_SIZE 4096
#define RECORDS_MAX ((size_t)16 << 20) /* In bytes. */
#define TEMPORARY FILENAME_RECOMPRESSED FILENAME_TEMPORARY

static uint64_t
record_of(uint32_t log, uint64_t bytes)
{
	return ((uint64_t)log << 32 | (uint32_t)bytes);
}

static int
by_record(const void *a, const void *b)
{
	return (memcmp(a, b, RECORD));
}

static void
sort_records(struct bk_buf *records)
{
	if (records->end > 0)
		qsort(records->data, records->end / RECORD, RECORD, by_record);
}

void
marks_init(struct marks *m, const char *dir)
{
	struct bk_buf *records = &m->records;
	char path[PATH_MAX], magic[MAGIC_SIZE];
	bool is_known;
	ssize_t n;
	int fd;

	*m = (struct marks){.dir = dir};
	if (disk_path(path, dir, FILENAME_RECOMPRESSED) == -1 ||
	    (fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC)) == -1)
		return;
	is_known = read(fd, magic, MAGIC_SIZE) == MAGIC_SIZE &&
	    memcmp(magic, MAGIC, MAGIC_SIZE) == 0;
	while (is_known && records->end < RECORDS_MAX &&
	    (n = read(fd, xbuf_reserve(records, READ_SIZE), READ_SIZE)) > 0)
		bk_buf_commit(records, (size_t)n);
	(void)close(fd);
	records->end -= records->end % RECORD;
	sort_records(records);
}

void
marks_fini(struct marks *m)
{
	bk_buf_fini(&m->records);
}

bool
marks_contain(const struct marks *m, uint32_t log, uint64_t bytes)
{
	uint8_t key[RECORD];

	bk_be64_put(key, record_of(log, bytes));
	return (m->records.end > 0 &&
	    bsearch(key, m->records.data, m->records.end / RECORD, RECORD,
		by_record) != NULL);
}

static void
forget_removed(struct bk_buf *records, struct logs *logs)
{
	size_t kept = 0;

	for (size_t at = 0; at < records->end; at += RECORD)
		if (logs_has(logs, bk_be32_get(records->data + at))) {
			memmove(records->data + kept, records->data + at,
			    RECORD);
			kept += RECORD;
		}
	records->end = kept;
}

static int
save(const struct marks *m)
{
	char path[PATH_MAX];
	bool is_written;
	int fd;

	if (disk_path(path, m->dir, TEMPORARY) == -1 ||
	    (fd = disk_open(path, O_WRONLY | O_CREAT | O_TRUNC, 0600)) == -1)
		return (-1);
	is_written = disk_write(fd, MAGIC, MAGIC_SIZE, 0) == 0 &&
	    disk_write(fd, m->records.data, m->records.end, MAGIC_SIZE) == 0 &&
	    disk_sync(fd) == 0;
	disk_close(fd);
	return (is_written ?
		disk_rename(m->dir, TEMPORARY, FILENAME_RECOMPRESSED) :
		-1);
}

void
marks_add(struct marks *m, struct logs *logs, uint32_t log, uint64_t bytes)
{
	forget_removed(&m->records, logs);
	xbuf_put_u64(&m->records, record_of(log, bytes));
	sort_records(&m->records);
	if (save(m) == 0)
		return;
	bk_log(BK_LOG_WARNING,
	    "%s: cannot record which entry logs are recompressed: %s", m->dir,
	    strerror(errno));
	/* If this fails too, the next startup removes the file. */
	(void)disk_remove(m->dir, TEMPORARY);
}
