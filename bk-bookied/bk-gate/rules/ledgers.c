/*
 * ledgers.c - the rules for creating, changing and deleting the metadata of a ledger.
 *
 * The gate never stores the peer's bytes. It applies the permitted changes to the stored
 * metadata, and encodes the result.
 */
#include "bk-bookied/bk-gate/rules/rules_impl.h"

#include "base/xalloc.h"
#include "bk-bookied/bk-gate/rules/growth.h"
#include "client/core/lost.h"
#include "client/core/placement.h"
#include "client/ledger/outliers.h"
#include "client/ledger/parked.h"
#include "meta/bookie/registry.h"
#include "meta/ledger/closing_time.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

/* Servers and readers connect to whatever address an ensemble lists. A writer may copy
 * a retired bookie from the ledger `known`. */
static enum bk_status
check_ensemble(struct check *k, const struct bk_ledger_meta *m,
    const struct bk_fragment *f, const struct bk_ledger_meta *known)
{
	const struct bk_candidates *all = &k->client->candidates;
	enum bk_status status = BK_OK;

	for (int i = 0; status == BK_OK && i < m->ensemble_size; i++) {
		const char *id = f->bookies[i];
		struct bk_node cookie = {0};

		for (int j = 0; j < i; j++)
			if (strcmp(id, f->bookies[j]) == 0)
				return (rules_refuse(k, "list a bookie twice"));
		if (all->known(all->arg, id) ||
		    bk_ledger_meta_has_bookie(known, id))
			continue;
		status = bk_cookie_read(k->tree, id, &cookie);
		bk_node_fini(&cookie);
	}
	if (status == BK_ENONODE || status == BK_EINVAL)
		return (rules_refuse(k, "list a bookie outside the cluster"));
	return (status);
}

/* Store the peer's summary of times, corrected by the entries. After a failure, the
 * ledger has no summary, and readers examine its entries instead. */
static void
take_summary(struct check *k, struct ledger_write *w)
{
	struct bk_ledger_times t;

	bk_ledger_meta_remove_custom(&w->next, BK_OUTLIERS_KEY);
	if (bk_ledger_times_get(&w->asked, &t) &&
	    rules_correct_times(k, w, w->next.last_entry, &t) == BK_OK)
		(void)bk_ledger_times_set(&w->next, &t);
}

static bool
is_valid_start(const struct bk_ledger_meta *m)
{
	return (m->format == 3 && m->has_password && m->has_ctime &&
	    m->ctime_ms >= 0 && m->ctime_ms < BK_LAG_MAX &&
	    m->state != BK_LEDGER_IN_RECOVERY && m->last_entry == -1 &&
	    m->length == 0 && m->nfragments == 1 &&
	    m->fragments[0].first_entry == 0);
}

static enum bk_status
check_creation(struct check *k, struct ledger_write *w)
{
	int64_t chain_id = bk_ledger_chain_id(&w->asked);
	struct bk_ledger_meta bare = w->asked, previous;
	struct bk_chain_snapshot at;
	enum bk_status status;

	if (chain_id < 0 || !is_valid_start(&w->asked))
		return (rules_refuse(k,
		    "create a ledger other than an empty one of a named log"));
	if ((status = rules_need_chain(k, BK_MAY_ADD, chain_id)) != BK_OK ||
	    (status = rules_fetch_chain(k, chain_id, &at)) != BK_OK)
		/* To the client, BK_ENONODE would mean that a parent is missing. */
		return (status == BK_ENONODE ? BK_EFENCED : status);
	if (!bk_bytes_equal(bk_ledger_log_name(&w->asked),
		bk_text_bytes(rules_known_log(k->peer, chain_id))))
		return (
		    rules_refuse(k, "give a ledger the name of another log"));
	if (!rules_was_drawn(k->peer, w->id))
		return (BK_EEXIST);
	bare.ncustom = 0;
	xcheck(bk_ledger_meta_copy(&w->next, &bare));
	(void)bk_ledger_read(k->tree, bk_chain_last_ledger(&at), BK_NO_WATCH,
	    &previous, NULL);
	status = check_ensemble(k, &w->next, w->next.fragments, &previous);
	bk_ledger_meta_fini(&previous);
	if (status == BK_OK && (status = rules_take_properties(k, w)) == BK_OK)
		status = rules_describe_earlier(k, w, &at);
	if (status == BK_OK && w->next.state == BK_LEDGER_CLOSED)
		take_summary(k, w);
	return (status);
}

static bool
has_same_settings(const struct bk_ledger_meta *a,
    const struct bk_ledger_meta *b)
{
	return (a->format == b->format &&
	    a->ensemble_size == b->ensemble_size &&
	    a->write_quorum == b->write_quorum &&
	    a->ack_quorum == b->ack_quorum && a->digest == b->digest &&
	    a->has_ctime == b->has_ctime && a->ctime_ms == b->ctime_ms &&
	    a->has_password == b->has_password &&
	    bk_bytes_equal((struct bk_bytes){a->password, a->password_len},
		(struct bk_bytes){b->password, b->password_len}));
}

/* Return the index of the first fragment that the peer has changed or added. */
static size_t
find_changed_fragment(const struct ledger_write *w)
{
	size_t n = MIN(w->stored.nfragments, w->asked.nfragments);

	for (size_t i = 0; i < n; i++) {
		const struct bk_fragment *a = &w->stored.fragments[i];
		const struct bk_fragment *b = &w->asked.fragments[i];

		for (int j = 0; j < w->stored.ensemble_size; j++)
			if (a->first_entry != b->first_entry ||
			    strcmp(a->bookies[j], b->bookies[j]) != 0)
				return (i);
	}
	return (n);
}

/*
 * Store the new fragments, but let none begin at an entry that readers may have seen. An
 * honest writer can ask for that, because it acknowledges entries during the change. Those
 * entries have an ack quorum in the old ensemble too. Set *is_moved if a start was moved.
 */
static enum bk_status
take_fragments(struct check *k, struct ledger_write *w, size_t from,
    const struct ledger_end *end, bool *is_moved)
{
	enum bk_status status = BK_OK;

	for (size_t i = from; status == BK_OK && i < w->asked.nfragments; i++) {
		const struct bk_fragment *f = &w->asked.fragments[i];
		int64_t first = MAX(f->first_entry, end->confirmed + 1);

		*is_moved |= first != f->first_entry;
		if (first - 1 > end->possible &&
		    w->asked.state != BK_LEDGER_CLOSED)
			return (rules_refuse(k, "skip entries of a ledger"));
		if (w->asked.state == BK_LEDGER_CLOSED &&
		    first > w->asked.last_entry)
			break;
		if ((status = check_ensemble(k, &w->asked, f, &w->stored)) ==
		    BK_OK)
			status = bk_placement_set_ensemble(&w->next, first,
			    (const char *const *)f->bookies);
	}
	return (status);
}

static enum bk_status
check_end(struct check *k, int64_t last_entry, const struct ledger_end *end)
{
	if (last_entry < end->confirmed)
		return (rules_refuse(k,
		    "end a ledger before its last confirmed entry"));
	if (last_entry > end->possible)
		return (rules_refuse(k, "end a ledger after its last entry"));
	return (BK_OK);
}

static enum bk_status
take_close(struct check *k, struct ledger_write *w,
    const struct ledger_end *end)
{
	enum bk_status status = check_end(k, w->asked.last_entry, end);

	if (status != BK_OK)
		return (status);
	w->next.last_entry = w->asked.last_entry;
	w->next.length = w->asked.length;
	bk_ledger_meta_remove_custom(&w->next, BK_PARKED_KEY);
	take_summary(k, w);
	return (BK_OK);
}

/* Store a parking note. Readers treat its last entry as confirmed, and the peer can remove
 * it again, so that entry must be the bookies' LAC. A recovery keeps the note's times. */
static enum bk_status
take_note(struct check *k, struct ledger_write *w, struct bk_parked *note,
    struct ledger_end end)
{
	enum bk_status status;

	end.possible = end.confirmed;
	if ((status = check_end(k, note->last_entry, &end)) != BK_OK ||
	    (status = rules_correct_times(k, w, note->last_entry,
		 &note->times)) != BK_OK)
		return (status);
	return (bk_parked_set(&w->next, note) == 0 ? BK_OK : BK_ENOMEM);
}

/* Replace the data of `op` by w->next. */
static enum bk_status
encode_next(struct check *k, struct bk_meta_op *op,
    const struct ledger_write *w)
{
	struct bk_buf out = {0};

	if (bk_ledger_meta_encode(&w->next, &out) != 0) {
		bk_buf_fini(&out);
		return (BK_ENOMEM);
	}
	op->data = bk_buf_content(&out);
	free(k->call->backing);
	k->call->backing = out.data;
	return (BK_OK);
}

/* Store the change here, and report a conflict, so that the writer reads the result. */
static enum bk_status
store_moved(struct check *k, struct bk_meta_op *op,
    const struct ledger_write *w)
{
	enum bk_status status = encode_next(k, op, w);

	if (status == BK_OK)
		status = growth_set(k->peer->growth, k->tree, k->peer->conn, op,
		    k->why);
	return (status == BK_OK ? BK_EVERSION : status);
}

static enum bk_status
change_unclosed(struct check *k, struct bk_meta_op *op, struct ledger_write *w)
{
	bool closes = w->asked.state == BK_LEDGER_CLOSED, is_moved = false;
	size_t changed = find_changed_fragment(w);
	struct bk_parked note;
	bool parks = bk_parked_get(&w->asked, &note);
	enum bk_status status;
	struct ledger_end end;

	if (changed + 1 < w->stored.nfragments ||
	    w->asked.nfragments < w->stored.nfragments)
		return (
		    rules_refuse(k, "change an earlier fragment of a ledger"));
	w->next.state = w->asked.state;
	if (w->asked.state == BK_LEDGER_OPEN)
		bk_ledger_meta_remove_custom(&w->next, BK_PARKED_KEY);
	if (!closes && !parks && changed == w->asked.nfragments)
		return (BK_OK);
	k->verdict->is_perishable = !closes && changed < w->asked.nfragments;
	if ((status = rules_find_end(k, w, closes, &end)) != BK_OK ||
	    (status = take_fragments(k, w, changed, &end, &is_moved)) != BK_OK)
		return (status);
	if (closes)
		return (take_close(k, w, &end));
	if (parks)
		return (take_note(k, w, &note, end));
	return (is_moved ? store_moved(k, op, w) : BK_OK);
}

/* A shipper removes repeated positions, and fills in a length that a recovery could not
 * find. Neither changes the time of the closing, from which the ledger expires. */
static enum bk_status
change_closed(struct check *k, struct ledger_write *w,
    const struct bk_node_stat *stat)
{
	if (bk_lost_length_is_unknown(&w->stored))
		w->next.length = w->asked.length;
	if (w->asked.last_entry != w->next.last_entry ||
	    w->asked.length != w->next.length ||
	    w->asked.nfragments != w->next.nfragments ||
	    find_changed_fragment(w) < w->next.nfragments)
		return (rules_refuse(k, "change a closed ledger"));
	bk_closing_time_set(&w->next, bk_closing_time(&w->stored, stat));
	return (BK_OK);
}

static enum bk_status
check_change(struct check *k, struct bk_meta_op *op, struct ledger_write *w,
    const struct bk_node_stat *stat)
{
	enum bk_status status;

	if (!has_same_settings(&w->stored, &w->asked))
		return (rules_refuse(k, "change the settings of a ledger"));
	if (w->asked.state < w->stored.state)
		return (rules_refuse(k, "reopen a ledger"));
	xcheck(bk_ledger_meta_copy(&w->next, &w->stored));
	w->next.ctoken = 0;
	if ((status = rules_take_properties(k, w)) != BK_OK)
		return (status);
	return (w->stored.state == BK_LEDGER_CLOSED ?
		change_closed(k, w, stat) :
		change_unclosed(k, op, w));
}

static enum bk_status
find_listed(void *wanted, int64_t id)
{
	return (id == *(const int64_t *)wanted ? BK_EEXIST : BK_OK);
}

static enum bk_status
check_deletion(struct check *k, struct ledger_write *w)
{
	struct bk_chain_snapshot at;
	enum bk_status status;

	/* Only a manager gets here with a ledger outside the chain, such as an index. */
	if (!bk_ledger_has_chain(&w->stored))
		return (BK_OK);
	status = rules_fetch_chain(k, bk_ledger_chain_id(&w->stored), &at);
	if (status == BK_OK)
		status = rules_each_listed(k, &at.chain, find_listed, &w->id);
	/* Another operation of a multi could list the ledger. */
	if (status == BK_EEXIST || status == BK_ENONODE || k->nops > 1)
		return (rules_refuse(k, "delete a ledger that a log lists"));
	return (status);
}

static enum bk_status
check_write(struct check *k, struct bk_meta_op *op, struct ledger_write *w)
{
	enum bk_right right =
	    op->kind == BK_OP_DELETE ? BK_MAY_MANAGE : BK_MAY_ADD;
	bool creates = op->kind == BK_OP_CREATE;
	struct bk_node_stat stat = {0};
	enum bk_status status;

	if (!creates &&
	    ((status = rules_need_ledger(k, right, w->id, &w->stored, &stat)) !=
		    BK_OK ||
		(status = rules_pin(op, stat.version)) != BK_OK))
		return (status);
	if (op->kind == BK_OP_DELETE)
		return (check_deletion(k, w));
	if (bk_ledger_meta_decode(op->data, &w->asked, NULL) != BK_OK ||
	    (creates && op->node != BK_NODE_PERSISTENT))
		return (rules_refuse(k, "store invalid metadata of a ledger"));
	status = creates ? check_creation(k, w) : check_change(k, op, w, &stat);
	return (status == BK_OK ? encode_next(k, op, w) : status);
}

enum bk_status
rules_write_ledger(struct check *k, struct bk_meta_op *op, int64_t id)
{
	struct ledger_write w = {.id = id};
	enum bk_status status;

	bk_ledger_meta_init(&w.stored);
	bk_ledger_meta_init(&w.asked);
	bk_ledger_meta_init(&w.next);
	status = check_write(k, op, &w);
	bk_ledger_meta_fini(&w.stored);
	bk_ledger_meta_fini(&w.asked);
	bk_ledger_meta_fini(&w.next);
	return (status);
}
