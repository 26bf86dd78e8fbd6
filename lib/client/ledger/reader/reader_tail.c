/*
 * reader_tail.c - finds the entries after the LAC that no recovery can drop.
 *
 * A recovery ends the ledger at an entry only if so many bookies of its write set lack
 * it that the others are fewer than the ack quorum. It therefore keeps consecutive entries
 * that an ack quorum stores. That holds only for copies that the writer has made, because
 * a recovery may copy an entry that a concurrent recovery has already found absent. So the
 * copies count only if the metadata still rules that out after they were read.
 */
#include "client/ledger/reader/reader_impl.h"
#include "client/ledger/reader/replica_scan.h"

#include <assert.h>

struct census {
	const struct bk_reader *reader;
	int64_t limit; /* the last entry to examine */
	struct bk_event ready;
	/* The ensemble positions whose latest result was a copy. */
	uint64_t suppliers;
	struct member {
		struct census *census;
		int position;
		struct bk_scan *scan;
	} members[BK_ENSEMBLE_MAX];
};

/* What the bookies of a write set have reported about one entry. */
struct votes {
	int present, absent, pending;
};

static int64_t
predict(void *arg, int64_t from)
{
	const struct member *m = arg;

	return (bk_quorum_first_on(&m->census->reader->quorum, m->position,
	    from, m->census->limit));
}

static void
on_ready(void *arg)
{
	const struct member *m = arg;

	bk_event_signal(&m->census->ready);
}

static enum bk_status
start_scans(struct census *c)
{
	const struct bk_reader *r = c->reader;
	const struct bk_fragment *f =
	    &r->meta.fragments[r->meta.nfragments - 1];

	assert(r->lac + 1 >= f->first_entry);
	for (int i = 0; i < r->quorum.ensemble_size; i++) {
		const struct bk_scan_config config = {.c = r->c,
		    .ledger_id = r->ledger_id,
		    .digester = &r->digester,
		    .bookie = f->bookies[i],
		    .last = c->limit,
		    .entry_size = r->entry_size,
		    .predict = predict,
		    .ready = on_ready,
		    .arg = &c->members[i]};

		c->members[i] = (struct member){c, i, bk_scan_new(&config)};
		if (c->members[i].scan == NULL)
			return (BK_ENOMEM);
	}
	return (BK_OK);
}

static bool
has_ack_quorum(const struct census *c, const struct votes *v)
{
	return (v->present >= c->reader->quorum.ack_quorum);
}

/* Query the bookies at `positions`, but no more than the ack quorum requires. An error,
 * such as that of a bookie in limbo, is neither a copy nor proof of absence. */
static void
collect_votes(struct census *c, int64_t entry, uint64_t positions,
    struct votes *v)
{
	for (; positions != 0 && !has_ack_quorum(c, v);
	     positions &= positions - 1) {
		int i = __builtin_ctzll(positions);
		const struct bk_scan_result *result =
		    bk_scan_get(c->members[i].scan, entry);

		c->suppliers &= ~(UINT64_C(1) << i);
		if (result == NULL) {
			v->pending++;
		} else if (result->status == BK_OK) {
			v->present++;
			c->suppliers |= UINT64_C(1) << i;
		} else if (bk_status_is_absent(result->status)) {
			v->absent++;
		}
	}
}

/* Return BK_OK if an ack quorum stores the entry, ENOENTRY if it cannot have been
 * acknowledged, and EUNDECIDED if neither is known. The suppliers of the previous entries
 * come first, so that a slower bookie does not get a new request for every entry. */
static enum bk_status
judge_entry(struct census *c, int64_t entry)
{
	const struct bk_quorum *q = &c->reader->quorum;
	uint64_t write_set = bk_quorum_write_set(q, entry);
	enum bk_status status;

	do {
		uint64_t preferred = write_set & c->suppliers;
		struct votes v = {0};

		collect_votes(c, entry, preferred, &v);
		collect_votes(c, entry, write_set & ~preferred, &v);
		if (has_ack_quorum(c, &v))
			return (BK_OK);
		if (bk_quorum_verdict(q, 0, v.absent, v.absent) ==
		    BK_VERDICT_ABSENT)
			return (BK_ENOENTRY);
		if (v.pending == 0)
			return (BK_EUNDECIDED);
		status =
		    bk_event_wait(c->reader->c->env, &c->ready, BK_FOREVER);
	} while (status == BK_OK);
	return (status);
}

enum bk_status
bk_reader_find_tail(const struct bk_reader *r, int64_t limit, int64_t *last)
{
	struct census c = {.reader = r, .limit = limit};
	enum bk_status status = start_scans(&c);

	*last = r->lac;
	while (status == BK_OK && *last < limit &&
	    (status = judge_entry(&c, *last + 1)) == BK_OK)
		++*last;
	for (int i = 0; i < BK_ENSEMBLE_MAX; i++)
		bk_scan_free(c.members[i].scan);
	return (status == BK_ENOENTRY ? BK_OK : status);
}

/* If each entry has a single replica, a recovery has nowhere to copy it from. */
static bool
may_have_recovered_copies(const struct bk_reader *r)
{
	return (r->meta.state != BK_LEDGER_OPEN && r->quorum.write_quorum > 1);
}

enum bk_status
bk_reader_confirm_tail(struct bk_reader *r)
{
	const struct bk_tree *tree = r->c->tree;
	int32_t version = r->version;
	int64_t last;
	enum bk_status found, status;

	if (may_have_recovered_copies(r))
		return (BK_EVERSION);
	found = bk_reader_find_tail(r, r->last_stored, &last);
	if (found != BK_OK && found != BK_EUNDECIDED)
		return (found);
	/* Our ZooKeeper server may lag, and not yet show that a recovery has begun. */
	bk_meta_sync(tree->meta, tree->root, bk_meta_ignore, NULL);
	if ((status = bk_reader_refresh(r)) != BK_OK)
		return (status);
	if (r->version != version)
		return (BK_EVERSION);
	bk_reader_raise_lac(r, last);
	return (found);
}
