/*
 * rebuild.c - recreates a missing or damaged index file. It scans an entry log
 * for extents and ledger states, sorts them and writes them to a new index
 * file.
 */
#include "bk-bookied/jobs/rebuild.h"

#include "base/log/log.h"
#include "base/xalloc.h"
#include "bk-bookied/files/entrylog.h"
#include "bk-bookied/files/index.h"
#include "bk-bookied/io/filenames.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>

/* The location of an encoded state in rebuild.states. */
struct state_ref {
	int64_t ledger_id;
	size_t at, len;
};

struct rebuild {
	struct index_entries locations;
	/* The encoded ledger states found in the entry log, concatenated. */
	struct bk_buf states;
	/* A struct state_ref for each ledger state found in the entry log. */
	struct bk_buf refs;
	uint32_t replaced[ENTRYLOG_REPLACED];
	size_t nreplaced;
};

static bool
on_extent(void *arg, const struct index_entry *location)
{
	struct rebuild *r = arg;

	index_entries_add(&r->locations, location);
	return (true);
}

static bool
on_state(void *arg, struct bk_bytes encoded)
{
	struct rebuild *r = arg;
	struct state_ref ref = {(int64_t)bk_be64_get(encoded.data),
	    bk_buf_len(&r->states), encoded.len};

	xbuf_put(&r->states, encoded.data, encoded.len);
	xbuf_put(&r->refs, &ref, sizeof(ref));
	return (true);
}

static bool
on_replaced(void *arg, uint32_t log)
{
	struct rebuild *r = arg;

	if (r->nreplaced == ENTRYLOG_REPLACED)
		return (false);
	r->replaced[r->nreplaced++] = log;
	return (true);
}

/* Put all ledgers in limbo (mark them as possibly incomplete), because the
 * unreadable part of the log may have held entries of any ledger. */
static void
add_limbo_state(struct rebuild *r, uint32_t number)
{
	struct ledger_state all = {.ledger_id = STATE_ALL,
	    .log = number,
	    .limbo = true};
	uint8_t encoded[STATE_HEADER];

	state_encode(&all, encoded);
	on_state(r, (struct bk_bytes){encoded, sizeof(encoded)});
}

/* Order ledger states by unsigned ledger id, which is the order that an index
 * file requires. */
static int
by_ledger(const void *a, const void *b)
{
	const struct state_ref *x = a, *y = b;

	if (x->ledger_id == y->ledger_id)
		return (x->at < y->at ? -1 : x->at > y->at);
	return ((uint64_t)x->ledger_id < (uint64_t)y->ledger_id ? -1 : 1);
}

static int
write_items(struct rebuild *r, struct index_writer *w)
{
	struct state_ref *refs =
	    (struct state_ref *)(void *)bk_buf_head(&r->refs);
	size_t n = bk_buf_len(&r->refs) / sizeof(*refs);
	struct bk_bytes state;

	if (index_writer_entries(w, &r->locations) == -1)
		return (-1);
	if (n > 0)
		qsort(refs, n, sizeof(*refs), by_ledger);
	for (size_t i = 0; i < n; i++) {
		state.data = bk_buf_head(&r->states) + refs[i].at;
		state.len = refs[i].len;
		if (index_writer_state(w, state) == -1)
			return (-1);
	}
	for (size_t i = 0; i < r->nreplaced; i++)
		if (index_writer_replaced(w, r->replaced[i]) == -1)
			return (-1);
	return (0);
}

static struct index *
write_index(struct rebuild *r, const char *dir, uint32_t number,
    uint64_t position)
{
	struct index_writer *w;

	w = index_writer_new(dir, number, number, 0, position, r->locations.n);
	if (w == NULL)
		return (NULL);
	if (write_items(r, w) == 0)
		return (index_writer_finish(w));
	index_writer_abort(w);
	return (NULL);
}

struct index *
rebuild_index(const char *dir, uint32_t number, int (*damaged)(void *arg),
    void *arg)
{
	struct rebuild r = {0};
	struct entrylog_scan what = {.extent = on_extent,
	    .state = on_state,
	    .replaced = on_replaced,
	    .arg = &r};
	struct index *ix = NULL;
	char name[FILENAME_SIZE];

	filename_index(name, number, number);
	if (entrylog_scan_file(dir, number, &what) == -1) {
		if (errno != EBADMSG && errno != EIO)
			goto out;
		bk_log(BK_LOG_ERROR,
		    "%s/%08" PRIx32 ".log: damaged at offset %" PRIu64 "; "
		    "the file is kept, and all ledgers are in limbo "
		    "until 'bk-ledger replicate' has repaired them",
		    dir, number, what.offset);
		if (damaged(arg) == -1)
			goto out;
		add_limbo_state(&r, number);
	}
	ix = write_index(&r, dir, number, what.position);
	if (ix != NULL)
		bk_log(BK_LOG_WARNING,
		    "%s/%s: the index was missing and has been rebuilt from "
		    "the entry log (%zu index records)",
		    dir, name, r.locations.n);
out:
	index_entries_fini(&r.locations);
	bk_buf_fini(&r.states);
	bk_buf_fini(&r.refs);
	return (ix);
}
