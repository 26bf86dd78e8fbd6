/* replica_search.c - lists the entries on every bookie, and judges the copies. */
#include "bk-ledger/repair/check/replica_search.h"

#include "base/log/log.h"
#include "base/xalloc.h"
#include "client/core/credentials.h"
#include "client/core/lost.h"
#include "client/ledger/ledger_times.h"
#include "client/ledger/reader/replica_scan.h"
#include "client/name/shipper_state.h"
#include "crypto/encrypt.h"
#include "env/fiber.h"
#include "meta/ledger/tree.h"
#include "meta/store/node.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define WINDOW 32 /* The number of bookies that are asked at a time. */

struct sample {
	int64_t length; /* The ledger's length up to and including the entry. */
	int64_t time_ms;
	size_t size;
	uint32_t checksum;
};

static int64_t
predict_nothing(void *arg, int64_t from)
{
	(void)arg;
	(void)from;
	return (-1);
}

static void
signal_event(void *event)
{
	bk_event_signal(event);
}

int64_t
replica_search_next(const struct replica_search *s,
    const struct found_copy *copy, int64_t entry)
{
	if (copy->held.is_listed)
		entry = bk_runs_next(&copy->held.ids, entry);
	return (entry <= s->checked->meta.last_entry ? entry : -1);
}

/* Return the last entry that a copy with entries may have. */
static int64_t
last_of(const struct replica_search *s, const struct found_copy *copy)
{
	const struct bk_runs *ids = &copy->held.ids;
	int64_t last = s->checked->meta.last_entry;
	size_t n = ids->set.n;

	if (!copy->held.is_listed)
		return (last);
	while (bk_runs_at(ids, n - 1).first > last)
		n--;
	return (MIN(bk_runs_at(ids, n - 1).last, last));
}

static enum bk_status
read_sample(const struct replica_search *s, struct found_copy *copy,
    int64_t entry, struct sample *out)
{
	struct bk_event ready = {0};
	const struct bk_scan_config config = {.c = s->c,
	    .ledger_id = s->ledger_id,
	    .digester = &s->digester,
	    .bookie = copy->bookie,
	    .last = entry,
	    .predict = predict_nothing,
	    .ready = signal_event,
	    .arg = &ready};
	const struct bk_scan_result *r = NULL;
	enum bk_status status;
	struct bk_scan *scan;

	if (copy->failure != BK_OK || entry < 0 ||
	    replica_search_next(s, copy, entry) != entry)
		return (BK_ENOENTRY);
	scan = xnonnull(bk_scan_new(&config));
	status = BK_OK;
	while (status == BK_OK && (r = bk_scan_get(scan, entry)) == NULL)
		status = bk_event_wait(s->c->env, &ready, BK_FOREVER);
	if (status == BK_OK && (status = r->status) == BK_OK)
		*out = (struct sample){r->entry->header.length,
		    r->entry->time_ms, r->entry->payload.len,
		    bk_crc32c(0, r->entry->payload.data,
			r->entry->payload.len)};
	else if (!bk_status_is_absent(status) && !bk_lost_is_damage(status))
		copy->failure = status;
	if (status == BK_ETIMEOUT)
		delays_note_silence(s->delays, copy->bookie);
	bk_scan_free(scan);
	return (status);
}

static bool
read_accepted(struct replica_search *s, int64_t entry, struct sample *out)
{
	for (size_t i = 0; i < s->ncopies; i++)
		if (s->copies[i].verdict == COPY_ACCEPTED &&
		    read_sample(s, &s->copies[i], entry, out) == BK_OK)
			return (true);
	return (false);
}

/* The functions below find out which entries each bookie has. */

static enum bk_status
add_registered(struct replica_search *s, const char *list)
{
	struct bk_node ids;
	enum bk_status status = bk_tree_list(s->c->tree, list, &ids);

	for (size_t i = 0; status == BK_OK && i < ids.nchildren; i++) {
		char *id;

		if (!s->c->candidates.known(s->c->candidates.arg,
			ids.children[i]))
			continue;
		XARRAY_GROW(s->copies, s->ncopies);
		id = xstrdup(ids.children[i]);
		s->copies[s->ncopies++] = (struct found_copy){.bookie = id,
		    .held = {.c = s->c,
			.ledger_id = s->ledger_id,
			.quorum = &s->checked->quorum,
			.bookie = id}};
	}
	bk_node_fini(&ids);
	return (status);
}

static enum bk_status
list_entries(void *arg, size_t i)
{
	const struct replica_search *s = arg;
	struct found_copy *copy = &s->copies[i];
	struct bk_env *env = s->c->env;
	struct sample unused;

	if (bk_ledger_meta_needs_bookie(&s->checked->meta, copy->bookie))
		copy->verdict = COPY_ACCEPTED;
	if (env->ops->peer(env, copy->bookie) == NULL ||
	    delays_silent_for(s->delays, copy->bookie) >= 0) {
		copy->failure = BK_EUNREACHABLE;
		return (BK_OK);
	}
	copy->failure = held_entries_list(&copy->held);
	/* A bookie that does not know the ledger has an empty list. */
	if (!copy->held.is_listed &&
	    read_sample(s, copy, s->entry, &unused) == BK_ENOLEDGER) {
		bk_runs_fini(&copy->held.ids);
		copy->held.is_listed = true;
	}
	return (bk_fiber_check(env));
}

/* The functions below decide whether a copy belongs to the ledger. */

static void
record_comparison(enum copy_verdict *verdict, bool matches)
{
	if (*verdict != COPY_FOREIGN)
		*verdict = matches ? COPY_ACCEPTED : COPY_FOREIGN;
}

/* Return whether the lengths of two entries allow that they are consecutive. */
static bool
may_precede(const struct bk_ledger_meta *m, const struct sample *own,
    const struct sample *next)
{
	uint64_t gap =
	    (uint64_t)next->length - next->size - (uint64_t)own->length;

	return (gap == 0 || (bk_ledger_has_gaps(m) && gap <= INT32_MAX));
}

static void
compare_sample(struct replica_search *s, int64_t entry,
    const struct sample *own, enum copy_verdict *verdict)
{
	const struct bk_ledger_meta *m = &s->checked->meta;
	/* Within an encrypted batch, the lengths are placeholders that are too small. */
	bool is_encrypted = bk_ledger_meta_custom(m, BK_ENCRYPT_MARK) != NULL;
	bool has_length =
	    !is_encrypted || own->length / BK_ENCRYPT_OVERHEAD > entry;
	struct bk_ledger_times times;
	struct sample other;

	if (own->time_ms != BK_TIME_UNKNOWN && bk_ledger_times_get(m, &times)) {
		bool matches = own->time_ms >= times.min_ms &&
		    own->time_ms <= times.max_ms;

		/* Times from the lines' text can be the same in unrelated ledgers. */
		if (!matches || !bk_ledger_has_line_times(m))
			record_comparison(verdict, matches);
	}
	if (entry == m->last_entry && has_length &&
	    !bk_lost_length_is_unknown(m))
		record_comparison(verdict, own->length == m->length);
	if (read_accepted(s, entry, &other))
		record_comparison(verdict,
		    own->size == other.size && own->checksum == other.checksum);
	else if (!is_encrypted && read_accepted(s, entry + 1, &other))
		record_comparison(verdict, may_precede(m, own, &other));
}

/* Judge a copy that has entries, and return whether it is accepted. */
static bool
judge(struct replica_search *s, struct found_copy *copy)
{
	const int64_t entries[] = {replica_search_next(s, copy, 0), s->entry,
	    s->fragment->last, last_of(s, copy)};
	enum copy_verdict verdict = COPY_UNPROVEN;
	struct sample own;

	for (size_t i = 0; i < sizeof(entries) / sizeof(entries[0]); i++)
		if ((i == 0 || entries[i] != entries[i - 1]) &&
		    read_sample(s, copy, entries[i], &own) == BK_OK)
			compare_sample(s, entries[i], &own, &verdict);
	if (copy->failure == BK_OK)
		copy->verdict = verdict;
	return (copy->verdict == COPY_ACCEPTED);
}

/* Each accepted copy can provide the evidence for another. */
static void
judge_all(struct replica_search *s)
{
	for (bool has_accepted = true; has_accepted;) {
		has_accepted = false;
		for (size_t i = 0; i < s->ncopies; i++)
			if (s->copies[i].verdict == COPY_UNPROVEN &&
			    replica_search_next(s, &s->copies[i], 0) >= 0)
				has_accepted |= judge(s, &s->copies[i]);
	}
}

static void
warn_if_rejected(struct replica_search *s, struct found_copy *copy)
{
	struct sample unused;

	if (copy->verdict != COPY_ACCEPTED &&
	    read_sample(s, copy, replica_search_next(s, copy, s->entry),
		&unused) == BK_OK)
		bk_log(BK_LOG_WARNING,
		    "ledger %" PRId64
		    ": ignoring the entries on bookie %s: they %s "
		    "a different ledger that had the same id",
		    s->ledger_id, copy->bookie,
		    copy->verdict == COPY_FOREIGN ? "belong to" :
						    "may belong to");
}

enum bk_status
replica_search_run(struct replica_search *s)
{
	struct bk_ledger_keys keys;
	enum bk_status status;

	if ((status = bk_ledger_keys_derive(&s->checked->meta, NULL, &keys)) !=
		BK_OK ||
	    (status = add_registered(s, "/available")) != BK_OK ||
	    (status = add_registered(s, "/available/readonly")) != BK_OK)
		return (status);
	s->digester = keys.digester;
	if ((status = bk_fiber_each(s->c->env, s->ncopies, WINDOW, list_entries,
		 s)) != BK_OK)
		return (status);
	judge_all(s);
	for (size_t i = 0; i < s->ncopies; i++)
		warn_if_rejected(s, &s->copies[i]);
	return (bk_fiber_check(s->c->env));
}

void
replica_search_fini(struct replica_search *s)
{
	for (; s->ncopies > 0; s->ncopies--) {
		free(s->copies[s->ncopies - 1].bookie);
		held_entries_fini(&s->copies[s->ncopies - 1].held);
	}
	free(s->copies);
	s->copies = NULL;
}

const struct found_copy *
replica_search_first_failed(const struct replica_search *s)
{
	for (size_t i = 0; i < s->ncopies; i++)
		if (s->copies[i].failure != BK_OK)
			return (&s->copies[i]);
	return (NULL);
}

bool
replica_search_finds(struct bk_client *c, int64_t ledger_id,
    const struct check_result *checked, const struct fragment *f, int64_t entry,
    bool *skips)
{
	struct replica_search s = {.c = c,
	    .ledger_id = ledger_id,
	    .checked = checked,
	    .fragment = f,
	    .entry = entry};
	struct sample unused;
	bool is_found;

	if (*skips || checked->meta.state != BK_LEDGER_CLOSED ||
	    check_result_has_unknown(checked))
		return (false);
	is_found = replica_search_run(&s) == BK_OK &&
	    read_accepted(&s, entry, &unused);
	*skips = replica_search_first_failed(&s) != NULL;
	replica_search_fini(&s);
	return (is_found);
}
