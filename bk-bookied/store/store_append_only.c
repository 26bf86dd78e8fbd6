/*
 * store_append_only.c - keeps a peer that may only append from hiding earlier entries.
 *
 * Readers take the end of an open ledger from its last entry or its explicit LAC, and
 * search it by time on the assumption that its order holds. A new entry or LAC could
 * therefore hide entries without changing them.
 */
#include "bk-bookied/store/store_impl.h"

#include "env/log_ratelimit.h"

#include <assert.h>
#include <inttypes.h>
#include <sys/param.h>

/* Readers ignore a last entry or a LAC with a higher id, and thus the ledger's end. */
#define ENTRY_ID_LIMIT (INT64_C(1) << 62)

/* Return the time of the ledger's last entry, or BK_TIME_UNKNOWN. This may read the
 * disk. */
static int64_t
last_time(struct store *s, const struct ledger *l)
{
	int64_t time_ms = BK_TIME_UNKNOWN;
	struct bk_buf entry = {0};
	struct copy copy;

	if (l->last_entry < 0 ||
	    store_find(s, l, l->last_entry, &copy) != BK_OK)
		return (time_ms);
	(void)copy_rebuild(s, &copy, &entry, &time_ms);
	bk_buf_fini(&entry);
	copy_release(&copy);
	return (time_ms);
}

/* A check of the entries of one add. */
struct order {
	const struct append_rules *rules;
	int64_t last_entry;
	struct ledger_order seen;
	size_t batch_bytes; /* The size of all payloads of a batch. */
	int64_t lac;        /* The LAC in the new last entry, or INT64_MAX. */
};

/* A recovery takes the ledger's length from its last entry. The later entries of a run are
 * not checked, so their lengths must not be able to overflow. */
static bool
has_valid_length(const struct order *o, const struct bk_batch_entry *e)
{
	return (e->header.length >= 0 &&
	    (uint64_t)(INT64_MAX - e->header.length) >= o->batch_bytes);
}

static enum bk_status
check_order(struct order *o, const struct bk_batch_entry *e)
{
	bool is_last = e->header.entry_id > o->last_entry;
	int64_t floor_ms = is_last ? o->seen.max_ms : 0;

	if (e->header.lac >= e->header.entry_id ||
	    e->header.entry_id >= ENTRY_ID_LIMIT || e->time_ms < 0)
		return (BK_EBADREQ);
	if (!has_valid_length(o, e))
		return (BK_EBADREQ);
	if (!is_last && e->header.entry_id >= o->seen.gap)
		floor_ms = o->seen.gap_ms;
	if (floor_ms > 0 && e->time_ms < MAX(floor_ms - o->rules->lag_ms, 1))
		return (BK_EBADREQ);
	if (!is_last)
		return (BK_OK);
	/* An earlier add may have been refused. The writer then repeats both. */
	if (e->header.entry_id - 1 > o->last_entry) {
		if (o->rules->gets_every_entry)
			return (BK_ETOOMANY);
		if (o->seen.gap_ms == 0) {
			o->seen.gap = o->last_entry + 1;
			o->seen.gap_ms = o->seen.max_ms;
		}
	}
	o->last_entry = e->header.entry_id;
	o->seen.max_ms = MAX(o->seen.max_ms, e->time_ms);
	o->lac = e->header.lac;
	return (BK_OK);
}

/* Accept the rest of the run whose first new entry has passed, and return the entry after
 * it. The entries of a run have consecutive ids, and share their LAC and time. */
static const struct bk_batch_entry *
skip_run(struct order *o, struct bk_batch_reader *batch)
{
	assert(o->last_entry == batch->entry.header.entry_id);
	o->last_entry += (int64_t)batch->run_left;
	return (o->last_entry < batch->header.last ?
		bk_batch_seek(batch, o->last_entry + 1) :
		NULL);
}

static enum bk_status
check_entries(struct store *s, const struct store_add *add, struct order *o)
{
	const struct bk_digester *digester = &o->rules->digester;
	struct bk_batch_entry e = {.time_ms = add->time_ms};
	struct bk_batch_reader batch = s->added;
	const struct bk_batch_entry *next;
	enum bk_status status;

	if (!add->is_batch) {
		if (bk_entry_verify(digester, add->entry,
			(int64_t)bk_be64_get(add->entry.data), -1, &e.header,
			&e.payload) != BK_OK)
			return (BK_EBADREQ);
		return (check_order(o, &e));
	}
	if (batch.header.last >= ENTRY_ID_LIMIT)
		return (BK_EBADREQ);
	o->batch_bytes = batch.all_payloads.len;
	for (next = bk_batch_next(&batch); next != NULL;) {
		bool is_new = next->header.entry_id > o->last_entry;

		/* Copying every entry would slow down bulk writing. */
		if (next->digest != (int)digester->type) {
			e = *next;
			if (bk_batch_entry_verify(digester, &e,
				&s->added_entry) != BK_OK)
				return (BK_EBADREQ);
			next = &e;
		}
		if ((status = check_order(o, next)) != BK_OK)
			return (status);
		next = is_new && next != &e ? skip_run(o, &batch) :
					      bk_batch_next(&batch);
	}
	return (BK_OK);
}

static enum bk_status
report(enum bk_status status, int64_t ledger_id, const char *what)
{
	static struct bk_log_ratelimit ratelimit;

	if (status == BK_EBADREQ)
		bk_log_ratelimited(&ratelimit, bk_clock_now(), BK_LOG_WARNING,
		    "ledger %" PRId64
		    ": refused an invalid %s from a peer that "
		    "may only append",
		    ledger_id, what);
	return (status);
}

static size_t
encode_lac(struct store *s, const struct append_rules *rules,
    const struct ledger *l, uint8_t packet[BK_LAC_PACKET_MAX])
{
	return (bk_lac_encode(&rules->digester, l->id,
	    ledgers_lac(s->ledgers, l), packet));
}

/* An honest entry can carry an older LAC too, so store the newer one beside it. */
static enum bk_status
preserve_lac(struct store *s, const struct store_add *add,
    const struct ledger *l, const struct ledger_extra *extra, int64_t new_lac)
{
	int64_t lac = ledgers_lac(s->ledgers, l);
	uint8_t packet[BK_LAC_PACKET_MAX];
	struct bk_bytes bytes = {packet, 0};
	uint64_t position;

	if (new_lac >= lac ||
	    (extra->packet_len > 0 &&
		(int64_t)bk_be64_get(extra->packet + 8) >= lac))
		return (BK_OK);
	bytes.len = encode_lac(s, add->rules, l, packet);
	if (store_write_lac(s, add->master_key, bytes, &position) == BK_OK)
		return (BK_OK);
	return (store_note_lac(s, add->master_key, bytes));
}

enum bk_status
store_add_in_order(struct store *s, const struct store_add *add,
    struct ledger *l, store_add_fn *write)
{
	struct ledger_extra *extra = ledgers_extra_create(s->ledgers, l);
	struct append_rules rules = *add->rules;
	struct order o = {&rules, l->last_entry, {0}, 0, INT64_MAX};
	enum bk_status status;

	rules.gets_every_entry &= !store_in_limbo(s, l->id, l);
	o.seen = extra->order;
	if (o.seen.max_ms == 0)
		o.seen.max_ms = last_time(s, l);
	if ((status = report(check_entries(s, add, &o), l->id, "entry")) ==
		BK_OK &&
	    (status = preserve_lac(s, add, l, extra, o.lac)) == BK_OK &&
	    (status = write(s, add, l)) == BK_OK) {
		extra = ledgers_extra_create(s->ledgers, l);
		extra->order = o.seen;
	}
	return (status);
}

enum bk_status
store_correct_lac(struct store *s, const struct append_rules *rules,
    int64_t ledger_id, struct bk_bytes *packet,
    uint8_t corrected[BK_LAC_PACKET_MAX])
{
	const struct ledger *l = ledgers_find(s->ledgers, ledger_id);
	int64_t lac;

	if (bk_lac_verify(&rules->digester, *packet, ledger_id, &lac) !=
		BK_OK ||
	    lac >= ENTRY_ID_LIMIT)
		return (report(BK_EBADREQ, ledger_id, "digest or LAC"));
	if (rules->gets_every_entry && !store_in_limbo(s, ledger_id, l) &&
	    lac > (l != NULL ? l->last_entry : -1))
		return (report(BK_EBADREQ, ledger_id, "LAC"));
	if (l != NULL && lac < ledgers_lac(s->ledgers, l))
		*packet = (struct bk_bytes){corrected,
		    encode_lac(s, rules, l, corrected)};
	return (BK_OK);
}
