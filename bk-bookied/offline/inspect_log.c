/*
 * inspect_log.c - prints the contents of an entry log or an index file. These
 * are extents (runs of one ledger's entries) and ledger state records, which
 * say for example whether a ledger is fenced.
 */
#include "bk-bookied/offline/inspect.h"

#include "base/file/dir.h"
#include "base/log/log.h"
#include "bk-bookied/files/entrylog.h"
#include "bk-bookied/files/index.h"
#include "bk-bookied/io/disk.h"
#include "bk-bookied/io/filenames.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sysexits.h>

static void
put_extent(struct row *row, const struct index_entry *r)
{
	row_begin(row, "extent");
	row_int(row, "ledger", r->ledger_id);
	row_int(row, "first", r->first);
	row_int(row, "last", r->last);
	row_int(row, "count", r->count);
	row_int(row, "log", r->log);
	row_int(row, "offset", r->offset);
	row_int(row, "bytes", r->length);
	row_int(row, "lac", r->lac);
	row_end(row);
}

static void
put_state(struct row *row, const struct ledger_state *s)
{
	row_begin(row, "state");
	row_int(row, "ledger", s->ledger_id);
	row_int(row, "log", s->log);
	row_int(row, "floor", s->min_log);
	row_flag(row, "key", s->has_key);
	row_flag(row, "fenced", s->fenced);
	row_flag(row, "doubt", s->limbo);
	row_flag(row, "removed", s->deleted);
	row_flag(row, "lac", s->packet.len > 0);
	row_end(row);
}

static void
put_number(struct row *row, const char *kind, const char *name, int64_t n)
{
	row_begin(row, kind);
	row_int(row, name, n);
	row_end(row);
}

/* Functions that search the index files for the extents of one entry log, so
 * that --live prints only the indexed extents. */

static void
log_read_error(const char *dir, const char *name)
{
	bk_log(BK_LOG_ERROR, "%s/%s: %s", dir, name,
	    errno == EBADMSG ? "damaged" : strerror(errno));
}

static int
read_live_file(struct index_entries *live, const char *dir, const char *name,
    uint32_t number)
{
	uint32_t low, high;
	struct index *ix;
	int r;

	if (!filename_is_index(name, &low, &high) || number < low ||
	    number > high)
		return (0);
	ix = index_open(dir, low, high);
	r = ix == NULL ? -1 : index_entries_of_log(ix, number, live);
	if (r == -1)
		log_read_error(dir, name);
	index_unref(ix);
	return (r);
}

static int
read_live_dir(struct index_entries *live, const char *dir, uint32_t number)
{
	DIR *d = opendir(dir);
	const char *name;
	int r = -1;

	while (d != NULL && (r = bk_dir_next(d, &name)) == 1)
		if (read_live_file(live, dir, name, number) == -1)
			break;
	if (r == -1)
		log_read_error(dir, "");
	if (d != NULL)
		(void)closedir(d);
	return (r == 0 ? 0 : -1);
}

static int
read_live(struct index_entries *live, const struct paths *p, uint32_t number)
{
	for (size_t i = 0; i < p->ndata; i++)
		if (read_live_dir(live, p->data_current[i], number) == -1)
			return (-1);
	index_entries_sort_by_offset(live);
	return (0);
}

/* Functions that scan and print an entry log. */

struct scanning {
	const struct inspect *inspect;
	/* The extents to print, or NULL to print all of them. */
	const struct index_entries *live;
};

static bool
on_extent(void *arg, const struct index_entry *location)
{
	struct scanning *s = arg;

	if (s->live == NULL ||
	    index_entries_have_offset(s->live, location->offset))
		put_extent(s->inspect->row, location);
	return (true);
}

static bool
on_state(void *arg, struct bk_bytes encoded)
{
	struct scanning *s = arg;
	struct ledger_state state;
	struct bk_cursor c;

	bk_cursor_init(&c, encoded.data, encoded.len);
	if (s->live == NULL && state_decode(&c, &state))
		put_state(s->inspect->row, &state);
	return (true);
}

static bool
on_replaced(void *arg, uint32_t log)
{
	struct scanning *s = arg;

	if (s->live == NULL)
		put_number(s->inspect->row, "replaces", "log", log);
	return (true);
}

static int
scan(struct scanning *s, const char *dir, uint32_t number)
{
	struct entrylog_scan what = {.extent = on_extent,
	    .state = on_state,
	    .replaced = on_replaced,
	    .arg = s};
	char path[PATH_MAX], name[FILENAME_SIZE];
	int fd = -1, status = EX_OK;

	filename_log(name, number);
	if (disk_path(path, dir, name) == -1 ||
	    (fd = disk_open(path, O_RDONLY, 0)) == -1) {
		bk_log(BK_LOG_ERROR, "%s/%s: %s", dir, name, strerror(errno));
		return (EX_NOINPUT);
	}
	if (entrylog_scan(fd, number, &what) == -1) {
		bk_log(BK_LOG_ERROR, "%s: offset %" PRIu64 ": %s", path,
		    what.offset,
		    errno == EBADMSG ?
			"the entry log is damaged at this offset; the rest "
			"of the file is not shown" :
			strerror(errno));
		status = errno == EBADMSG ? 1 : EX_IOERR;
	} else if (s->live == NULL)
		put_number(s->inspect->row, "journal", "position",
		    (int64_t)what.position);
	disk_close(fd);
	return (status);
}

int
inspect_log(const struct inspect *i, const char *dir, uint32_t number)
{
	struct index_entries live = {0};
	struct scanning s = {.inspect = i};
	int status = EX_IOERR;

	if (!i->live)
		return (scan(&s, dir, number));
	s.live = &live;
	if (read_live(&live, i->paths, number) == 0)
		status = scan(&s, dir, number);
	index_entries_fini(&live);
	return (status);
}

/* Functions that print an index file. */

static int
put_extents(const struct inspect *i, const struct index *ix)
{
	struct index_cursor *c = index_cursor_new(ix, INDEX_ENTRIES);
	struct index_entry location;
	int r = -1;

	while ((r = index_cursor_entry(c, &location)) == 1)
		put_extent(i->row, &location);
	index_cursor_free(c);
	return (r);
}

static int
put_states(const struct inspect *i, const struct index *ix)
{
	struct index_cursor *c = index_cursor_new(ix, INDEX_STATES);
	struct ledger_state state;
	struct bk_bytes encoded;
	int r = -1;

	while ((r = index_cursor_state(c, &state, &encoded)) == 1)
		put_state(i->row, &state);
	index_cursor_free(c);
	return (r);
}

int
inspect_index(const struct inspect *i, const char *dir, uint32_t low,
    uint32_t high)
{
	struct index *ix = index_open(dir, low, high);
	char name[FILENAME_SIZE];
	const uint32_t *replaced;
	size_t n;
	int status;

	filename_index(name, low, high);
	if (ix != NULL && put_extents(i, ix) == 0 && put_states(i, ix) == 0) {
		replaced = index_replaced(ix, &n);
		for (size_t k = 0; k < n; k++)
			put_number(i->row, "replaces", "log", replaced[k]);
		put_number(i->row, "tier", "merges", index_tier(ix));
		put_number(i->row, "journal", "position",
		    (int64_t)index_position(ix));
		status = EX_OK;
	} else {
		bk_log(BK_LOG_ERROR, "%s/%s: %s", dir, name,
		    errno == EBADMSG ? "damaged" : strerror(errno));
		status = errno == EBADMSG ? 1 :
		    errno == ENOENT       ? EX_NOINPUT :
					    EX_IOERR;
	}
	index_unref(ix);
	return (status);
}
