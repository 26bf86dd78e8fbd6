/*
 * usage.c - sums the live bytes of each log over all index files.
 *
 * A log that holds a ledger's current state is kept even without live extents.
 * If an index file is lost, master keys and fences are recovered from that log.
 */
#include "bk-bookied/jobs/usage.h"

#include "base/xalloc.h"
#include "bk-bookied/files/walk.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/param.h>

/* An extent of fewer bytes than this is called a fragment. It would compress
 * much better if it were merged with its neighbours. */
#define FRAGMENT_MAX 4096

struct counting {
	struct usage *u;
	const struct fileset *set;
	const struct tombstones *tombstones;
	/* Index into u->logs of the last result of find(), which tries that log
	 * first. */
	size_t last;
	/* `previous` is the live extent that was visited last. Two consecutive
	 * small extents of a ledger in different logs both count toward their
	 * logs' `fragments`. If `previous` is small and has not been counted
	 * yet, `uncounted` points to its log; otherwise it is NULL. */
	struct index_entry previous;
	struct log_usage *uncounted;
	/* The extent that reaches furthest in the current ledger, its log, and
	 * the last of its entry ids that has been counted as a duplicate. */
	struct index_entry furthest;
	struct log_usage *furthest_log;
	int64_t duplicated;
	struct pause pause;
};

static int
by_number(const void *a, const void *b)
{
	const struct log_usage *x = a, *y = b;

	return (x->number < y->number ? -1 : x->number > y->number);
}

static struct log_usage *
find(struct counting *c, uint32_t log)
{
	struct log_usage key = {.number = log};
	struct log_usage *at;

	if (c->u->n == 0)
		return (NULL);
	if (c->u->logs[c->last].number == log)
		return (&c->u->logs[c->last]);
	at = bsearch(&key, c->u->logs, c->u->n, sizeof(key), by_number);
	if (at != NULL)
		c->last = (size_t)(at - c->u->logs);
	return (at);
}

static void
count_fragment(struct counting *c, const struct index_entry *location,
    struct log_usage *log)
{
	const struct index_entry *previous = &c->previous;
	bool is_small = location->length < FRAGMENT_MAX;

	if (is_small && previous->length < FRAGMENT_MAX &&
	    previous->ledger_id == location->ledger_id &&
	    previous->log != location->log) {
		log->fragments += location->length;
		if (c->uncounted != NULL)
			c->uncounted->fragments += previous->length;
		c->uncounted = NULL;
	} else
		c->uncounted = is_small ? log : NULL;
	c->previous = *location;
}

/* Subtract an extent's share for the entry ids `first` to `last`. */
static void
discount(struct counting *c, const struct index_entry *x, struct log_usage *log,
    int64_t first, int64_t last)
{
	double share =
	    ((double)(last - first) + 1) / ((double)(x->last - x->first) + 1);
	uint64_t bytes = first <= last ? (uint64_t)(x->length * share) : 0;

	bytes = MIN(bytes, log->live);
	log->live -= bytes;
	c->u->live -= bytes;
}

/* A repair can write entries that the bookie already has. Estimate the size of
 * the older copies, so that compaction is started for them. Only compaction can
 * verify that the newer ones are readable, so the extents still count. */
static void
count_duplicates(struct counting *c, const struct index_entry *x,
    struct log_usage *log)
{
	const struct index_entry *f = &c->furthest;
	bool is_same_ledger =
	    c->furthest_log != NULL && f->ledger_id == x->ledger_id;
	bool is_newer = x->log > f->log;
	int64_t end = MIN(f->last, x->last), duplicated = -1;

	if (is_same_ledger && x->first <= end && x->log != f->log &&
	    index_entry_is_dense(is_newer ? x : f)) {
		if (!is_newer) {
			discount(c, x, log, x->first, end);
			duplicated = end;
		} else if (end > c->duplicated) {
			discount(c, f, c->furthest_log,
			    MAX(x->first, c->duplicated + 1), end);
			c->duplicated = end;
		}
	}
	if (!is_same_ledger || x->last > f->last ||
	    (x->last == f->last && is_newer)) {
		c->furthest = *x;
		c->furthest_log = log;
		c->duplicated = duplicated;
	}
}

static void
count_extent(struct counting *c, const struct index_entry *location)
{
	struct log_usage *log = find(c, location->log);

	if (log == NULL || log->is_replaced ||
	    tombstones_hide(c->tombstones, location->ledger_id, location->log))
		return;
	log->extents++;
	log->live += location->length;
	c->u->live += location->length;
	count_fragment(c, location, log);
	count_duplicates(c, location, log);
}

static int
count_extents(struct counting *c)
{
	struct walk *w = walk_new(c->set->files, c->set->n, INDEX_ENTRIES);
	struct index_entry location;
	int r = -1;

	while ((r = walk_entry(w, &location)) == 1) {
		count_extent(c, &location);
		if (pause_after_item(&c->pause) == -1) {
			r = -1;
			break;
		}
	}
	walk_free(w);
	return (r);
}

static int
count_states(struct counting *c)
{
	struct walk *w = walk_new(c->set->files, c->set->n, INDEX_STATES);
	struct ledger_state state;
	struct log_usage *log;
	struct bk_bytes encoded;
	int r = -1;

	while ((r = walk_state(w, &state, &encoded)) == 1) {
		log = find(c, state.log);
		if (log != NULL &&
		    !tombstones_hide(c->tombstones, state.ledger_id,
			state.log)) {
			log->is_pinned = true;
			log->live += encoded.len;
			c->u->live += encoded.len;
		}
		if (pause_after_item(&c->pause) == -1) {
			r = -1;
			break;
		}
	}
	walk_free(w);
	return (r);
}

/* Fill `u` with the entry logs whose live data will be counted. Omit the logs
 * that are newer than every index file in `set`. Also omit the damaged logs
 * that logs_preserve() protects from removal and compaction. */
static void
list_logs(struct usage *u, const struct fileset *set, struct logs *logs)
{
	uint32_t newest = set->n > 0 ? index_high(set->files[0]) : 0;
	struct log_info *list;
	size_t n;

	*u = (struct usage){0};
	logs_list(logs, &list, &n);
	u->logs = xcalloc(n + 1, sizeof(*u->logs));
	for (size_t i = 0; i < n && list[i].number <= newest; i++)
		if (!list[i].is_preserved)
			u->logs[u->n++] = (struct log_usage){
			    .number = list[i].number,
			    .bytes = list[i].bytes,
			    .is_replaced = list[i].is_replaced,
			};
	free(list);
}

int
usage_count(struct usage *u, const struct fileset *set, struct logs *logs,
    const struct tombstones *tombstones, struct pause pause)
{
	struct counting c = {.u = u,
	    .set = set,
	    .tombstones = tombstones,
	    .previous.ledger_id = -1,
	    .pause = pause};
	int r;

	list_logs(u, set, logs);
	r = count_extents(&c);
	if (r == 0)
		r = count_states(&c);
	if (r == -1)
		usage_fini(u);
	return (r);
}

void
usage_fini(struct usage *u)
{
	int saved = errno;

	free(u->logs);
	*u = (struct usage){0};
	errno = saved;
}
