/*
 * compact.c - merges the extents of several entry logs by ledger and first
 * entry id.
 *
 * Each log is read sequentially. An extent is live if the index lists it and
 * its ledger has not been deleted. An entry is skipped if a newer, readable
 * extent also has it. Reads prefer the output log to all existing logs, so
 * copying the old entry would hide the newer one. Small extents of a ledger are
 * combined. Finally, the current ledger states in the input logs are copied and
 * the index file is written.
 *
 * After a damaged header, the log's remaining extents are found through the index. A
 * damaged extent is left out if it is dead, has been repaired or is no longer needed.
 */
#include "bk-bookied/jobs/compact.h"

#include "base/log/log.h"
#include "base/xalloc.h"
#include "bk-bookied/files/loaded.h"
#include "bk-bookied/files/lookup.h"
#include "bk-bookied/files/walk.h"
#include "bk-bookied/io/disk.h"
#include "bk-bookied/io/disk_hint.h"
#include "bk-bookied/jobs/packer.h"

#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

/* An input log and the read position in it. */
struct source {
	struct log_handle use;
	uint32_t number;
	bool is_used; /* True if `use` holds a handle that must be released. */
	bool is_bad;
	bool at_end;
	uint32_t offset;
	/* The extent at `offset`, unless `at_end` is true. */
	struct index_entry next;
	/* After a damaged header: the log's extents according to the index, sorted by
	 * offset, and how many of them have been passed. */
	bool follows_index;
	struct index_entries listed;
	size_t npassed;
};

struct compact {
	struct compact_config config;
	struct source sources[COMPACT_LOGS];
	struct entrylog *log;
	struct packer packer;
	struct index_entries written;
	/* The newer extents whose entry ids overlap those of the extent being
	 * copied. */
	struct index_entries newer;
	struct compacted result;
	uint64_t read; /* Bytes read in the current step. */
};

/* Functions that handle damaged files. */

/* Record that an input log is not replaced, for the reason in errno. */
static void
keep_log(struct compact *c, struct source *s)
{
	if (s->is_bad)
		return;
	bk_log(c->config.is_trial ? BK_LOG_DEBUG : BK_LOG_ERROR,
	    "entry log %08" PRIx32 ": offset %" PRIu32 ": %s; the file is "
	    "kept and excluded from compaction",
	    s->number, s->offset,
	    errno == EBADMSG ? "damaged" : strerror(errno));
	s->is_bad = true;
	c->result.bad[c->result.nbad++] = s->number;
}

/* Exclude an unreadable log from the compaction and return 0. Return -1 instead
 * if errno shows a lack of memory or descriptors. */
static int
exclude_log(struct compact *c, struct source *s)
{
	if (disk_is_exhausted(errno))
		return (-1);
	keep_log(c, s);
	s->at_end = true;
	return (0);
}

/* Handle the failure to read the live extent s->next. Even if the log must be kept, its other
 * extents are read, so that all its damage can be reviewed at once. */
static int
skip_if_repaired(struct compact *c, struct source *s)
{
	const struct index_entry *r = &s->next;

	if (!lookup_is_damage(errno))
		return (exclude_log(c, s));
	if (!s->is_bad && !lookup_is_repaired(c->config.set, c->config.logs, r))
		keep_log(c, s);
	if (s->is_bad || index_entry_is_dense(r))
		return (0);
	xcheck(bk_runs_add(&c->result.unverified, r->ledger_id, r->ledger_id));
	return (0);
}

/* Log and record a damaged index page. Without that page, compaction cannot
 * tell which extents are live. */
static void
note_damage(struct compact *c, const struct index_damage *damage)
{
	bk_log(BK_LOG_ERROR,
	    "compaction: cannot read the index page for ledgers "
	    "%" PRId64 " to %" PRId64 ": %s",
	    damage->low, damage->high, strerror(errno));
	index_damage_add(&c->result.damage, &c->result.is_damaged, damage->low,
	    damage->high);
}

/* Functions that read the input logs. */

/* Set s->next to the first listed extent at or after s->offset. */
static int
next_listed(struct source *s)
{
	while (s->npassed < s->listed.n &&
	    s->listed.items[s->npassed].offset < s->offset)
		s->npassed++;
	s->at_end = s->npassed == s->listed.n;
	if (!s->at_end) {
		s->next = s->listed.items[s->npassed];
		s->offset = s->next.offset;
	}
	return (0);
}

/* Handle the failure to read a header of input log `s`. */
static int
follow_index(struct compact *c, struct source *s)
{
	if (!lookup_is_damage(errno))
		return (exclude_log(c, s));
	for (size_t i = 0; i < c->config.set->n; i++) {
		const struct index *file = c->config.set->files[i];

		if (index_low(file) <= s->number &&
		    s->number <= index_high(file) &&
		    index_entries_of_log(file, s->number, &s->listed) == -1)
			return (exclude_log(c, s));
	}
	index_entries_sort_by_offset(&s->listed);
	s->follows_index = true;
	return (next_listed(s));
}

/* Set s->next to the next extent of input log `s`. Its header is verified, because it
 * determines the order of the merge and the offset of the following extent. */
static int
source_peek(struct compact *c, struct source *s)
{
	int r;

	if (s->follows_index)
		return (next_listed(s));
	r = entrylog_peek(s->use.fd, s->number, s->use.seed, s->offset,
	    &s->next);
	if (r == -1 ||
	    (r == 1 &&
		loaded_extent_check_head(c->config.logs, &s->next) == -1))
		return (follow_index(c, s));
	s->at_end = r == 0;
	return (0);
}

static int
source_open(struct compact *c, struct source *s, uint32_t number)
{
	*s = (struct source){.number = number, .offset = ENTRYLOG_HEADER};
	if (logs_acquire(c->config.logs, number, true, &s->use) == -1)
		return (follow_index(c, s));
	s->is_used = true;
	return (source_peek(c, s));
}

/* Return the input log whose next extent has the lowest ledger id and first
 * entry id, or NULL if no input log has an extent left. */
static struct source *
least_source(struct compact *c)
{
	struct source *least = NULL;
	struct source *s;

	for (size_t i = 0; i < c->config.nold; i++) {
		s = &c->sources[i];
		if (!s->at_end &&
		    (least == NULL ||
			index_entry_compare(&s->next, &least->next) < 0))
			least = s;
	}
	return (least);
}

/* Functions that find the live entries of an extent. */

static bool
is_same(const struct index_entry *a, const struct index_entry *b)
{
	return (a->log == b->log && a->offset == b->offset);
}

static bool
is_newer(const struct index_entry *a, const struct index_entry *b)
{
	return (a->log > b->log || (a->log == b->log && a->offset > b->offset));
}

/* Return 1 if extent `r` is live, or 0 if not. Fill c->newer with the newer
 * extents whose entry ids overlap those of `r`. Return -1 with errno set if the
 * index is unreadable. */
static int
find_newer(struct compact *c, const struct index_entry *r)
{
	struct index_entries *newer = &c->newer;
	struct index_damage damage;
	bool is_live = false;
	size_t kept = 0;

	newer->n = 0;
	if (tombstones_hide(c->config.tombstones, r->ledger_id, r->log))
		return (0);
	if (fileset_find(c->config.set, r->ledger_id, r->first, r->last, r->log,
		true, newer, &damage) == -1) {
		if (!disk_is_exhausted(errno))
			note_damage(c, &damage);
		return (-1);
	}
	for (size_t i = 0; i < newer->n; i++) {
		if (is_same(&newer->items[i], r))
			is_live = true;
		else if (is_newer(&newer->items[i], r))
			newer->items[kept++] = newer->items[i];
	}
	newer->n = kept;
	return (is_live);
}

/* Record in x->superseded which entries of extent `x` have a newer copy in one
 * of the extents in c->newer. Ignore a newer extent that is unreadable or
 * missing, so that the older copies are kept. */
static int
find_superseded(struct compact *c, struct loaded_extent *x)
{
	for (size_t i = 0; i < c->newer.n; i++)
		if (loaded_extent_ids(c->config.logs, &c->newer.items[i], true,
			&c->packer.zstd, &x->superseded) == -1 &&
		    disk_is_exhausted(errno))
			return (-1);
	return (0);
}

/* Functions that write extents to the output log. */

static int
on_written(void *arg, const struct index_entry *location)
{
	struct compact *c = arg;

	index_entries_add(&c->written, location);
	return (0);
}

/* Write the entries of `x` that have no newer copy. */
static int
copy_live_entries(struct compact *c, struct loaded_extent *x)
{
	const struct bk_batch_entry *e;

	if (find_superseded(c, x) == -1)
		return (-1);
	if (x->superseded.set.n == 0 && !x->was_v1)
		return (packer_batch(&c->packer, x->batch));
	if (packer_open(&c->packer, x->batch) == -1)
		return (-1);
	while ((e = bk_batch_next(&c->packer.reader)) != NULL)
		if (!bk_runs_contain(&x->superseded, e->header.entry_id) &&
		    packer_batch_entry(&c->packer, e) == -1)
			return (-1);
	return (0);
}

static int
copy_extent(struct compact *c, struct source *s)
{
	struct loaded_extent *x;
	int is_live = find_newer(c, &s->next), r;

	if (is_live == -1)
		return (exclude_log(c, s));
	c->read += is_live ? s->next.length : extent_head_size(&s->next);
	if (is_live &&
	    loaded_extent_read(c->config.logs, &s->next, true, &x) == -1) {
		if ((r = skip_if_repaired(c, s)) == -1 || s->at_end)
			return (r);
	} else if (is_live) {
		r = s->is_bad ? 0 : copy_live_entries(c, x);
		loaded_extent_unref(x);
		if (r == -1)
			return (errno == EBADMSG ? exclude_log(c, s) : -1);
	}
	s->offset += s->next.length;
	return (source_peek(c, s));
}

/* Return whether a damaged extent is live, still unreadable, and not repaired. */
static bool
is_still_needed(struct compact *c, const struct index_entry *damaged)
{
	struct loaded_extent *x;

	if (find_newer(c, damaged) != 1)
		return (false);
	if (loaded_extent_read(c->config.logs, damaged, true, &x) == -1)
		return (!lookup_is_repaired(c->config.set, c->config.logs,
		    damaged));
	loaded_extent_unref(x);
	return (false);
}

/* Exclude a log at once if its known damage would end the compaction, so that repeated
 * attempts copy nothing. */
static int
check_known_damage(struct compact *c, struct source *s)
{
	struct index_entries known = {0};
	int r = 0;

	damage_list(logs_damage(c->config.logs), s->number, s->number, &known);
	for (size_t i = 0; r == 0 && !s->is_bad && i < known.n; i++) {
		if (is_still_needed(c, &known.items[i])) {
			s->offset = known.items[i].offset;
			r = exclude_log(c, s);
		} else {
			r = pause_now(&c->config.pause);
		}
	}
	index_entries_fini(&known);
	return (r);
}

/* Functions that copy the ledger states to the output log. */

static bool
is_replaced(const struct compact *c, uint32_t log)
{
	for (size_t i = 0; i < c->config.nold; i++)
		if (c->sources[i].number == log)
			return (!c->sources[i].is_bad);
	return (false);
}

static int
copy_state(struct compact *c, struct index_writer *w, struct bk_bytes encoded)
{
	uint8_t copy[STATE_MAX];
	struct bk_bytes state = {copy, encoded.len};

	assert(encoded.len <= sizeof(copy));
	memcpy(copy, encoded.data, encoded.len);
	state_set_log(copy, c->config.number);
	if (entrylog_state(c->log, state) == -1)
		return (-1);
	return (index_writer_state(w, state));
}

static int
copy_states(struct compact *c, struct index_writer *w)
{
	const struct fileset *set = c->config.set;
	struct walk *walk = walk_new(set->files, set->n, INDEX_STATES);
	struct ledger_state state;
	struct bk_bytes encoded;
	int r = -1;

	while ((r = walk_state(walk, &state, &encoded)) == 1) {
		if ((is_replaced(c, state.log) &&
			copy_state(c, w, encoded) == -1) ||
		    pause_after_item(&c->config.pause) == -1) {
			r = -1;
			break;
		}
	}
	walk_free(walk);
	return (r);
}

/* Functions that finish the output files. */

static int
write_index_entries(struct compact *c, struct index_writer *w)
{
	int r = index_writer_entries(w, &c->written);

	for (size_t i = 0; r == 0 && i < c->result.nreplaced; i++)
		r = index_writer_replaced(w, c->result.replaced[i]);
	return (r);
}

/* Finish the new entry log and then its index file, so that the index never
 * refers to a log that is not durable. */
static int
finish_files(struct compact *c, struct index_writer *w)
{
	struct entrylog_trailer end = {.replaced = c->result.replaced,
	    .nreplaced = c->result.nreplaced};
	int r;

	r = entrylog_finish(c->log, &end, &c->result.log_bytes);
	c->log = NULL;
	if (r == -1) {
		index_writer_abort(w);
		return (-1);
	}
	c->result.index = index_writer_finish(w);
	if (c->result.index != NULL)
		return (0);
	if (disk_is_full(errno))
		entrylog_drop(c->config.dir, c->config.number);
	return (-1);
}

static int
finish(struct compact *c)
{
	const struct compact_config *config = &c->config;
	struct index_writer *w;

	for (size_t i = 0; i < config->nold; i++)
		if (!c->sources[i].is_bad)
			c->result.replaced[c->result.nreplaced++] =
			    config->old[i];
	if (c->result.nreplaced == 0)
		return (0);
	if (packer_finish(&c->packer) == -1)
		return (-1);
	w = index_writer_new(config->dir, config->number, config->number, 0, 0,
	    c->written.n);
	if (w == NULL)
		return (-1);
	if (copy_states(c, w) == 0 && write_index_entries(c, w) == 0)
		return (finish_files(c, w));
	index_writer_abort(w);
	return (-1);
}

/* Functions that create, run and free a compaction. */

struct compact *
compact_new(const struct compact_config *config)
{
	struct compact *c = xcalloc(1, sizeof(*c));

	assert(config->nold <= COMPACT_LOGS);
	c->config = *config;
	c->log = entrylog_new(config->dir, config->number);
	c->packer = (struct packer){.log = c->log,
	    .compresses = config->compresses,
	    .recompresses = config->recompresses,
	    .written = on_written,
	    .arg = c};
	for (size_t i = 0; c->log != NULL && i < config->nold; i++)
		if (source_open(c, &c->sources[i], config->old[i]) == -1 ||
		    check_known_damage(c, &c->sources[i]) == -1) {
			compact_free(c);
			return (NULL);
		}
	if (c->log == NULL) {
		free(c);
		return (NULL);
	}
	return (c);
}

int
compact_step(struct compact *c, uint64_t *bytes)
{
	uint64_t before = entrylog_bytes(c->log);
	uint64_t limit = *bytes;
	struct source *s;

	c->read = 0;
	*bytes = 0;
	while ((s = least_source(c)) != NULL && *bytes < limit) {
		if (copy_extent(c, s) == -1 ||
		    pause_now(&c->config.pause) == -1)
			return (-1);
		*bytes = c->read + entrylog_bytes(c->log) - before;
	}
	/* The copied data is not read again. In the page cache it would displace
	 * useful data, and make the removal of its log slower. */
	for (size_t i = 0; i < c->config.nold; i++)
		if (c->sources[i].is_used)
			disk_uncache(c->sources[i].use.fd,
			    c->sources[i].offset);
	if (s != NULL)
		return (1);
	return (finish(c));
}

void
compact_take(struct compact *c, struct compacted *result)
{
	*result = c->result;
	result->encoded = c->packer.encoded;
	c->result.index = NULL;
}

void
compact_free(struct compact *c)
{
	int saved = errno;

	if (c == NULL)
		return;
	for (size_t i = 0; i < c->config.nold; i++) {
		if (c->sources[i].is_used)
			logs_release(c->config.logs, &c->sources[i].use);
		index_entries_fini(&c->sources[i].listed);
	}
	bk_runs_fini(&c->result.unverified);
	entrylog_abort(c->log);
	index_unref(c->result.index);
	packer_fini(&c->packer);
	index_entries_fini(&c->written);
	index_entries_fini(&c->newer);
	free(c);
	errno = saved;
}
