/*
 * recover_read.c - finds the end of a ledger by reading forward from the LAC
 * until an entry is absent.
 *
 * Every read carries the fence flag and the master key, so a bookie that missed
 * the fencing step is fenced before it reports an entry as missing. Reads go to
 * the bookies that the metadata listed when the state became IN_RECOVERY, never
 * to replacements that the recovery chose. One replica is tried first, and all
 * others if it fails or is slow. Entries are read ahead but evaluated in order,
 * and those after the first absent entry are ignored.
 *
 * A bookie holds such a read until it has synced the entries that this or another
 * recovery has written back. Reads therefore have a long timeout. Otherwise each
 * attempt would write the entries again and time out again.
 *
 * Reads ask for batches, because a batch carries the entries' timestamps and
 * often contains many of the following entries. Bookies that do not support
 * batches are tried later, and get one read per entry.
 *
 * An entry is absent only if so many replicas explicitly report it missing that
 * the others cannot form an ack quorum (write quorum - ack quorum + 1). The
 * other replicas then get a short grace period to return it. The entry was
 * never acknowledged, so keeping it and dropping it are both safe.
 *
 * The metadata of a restored ledger may list bookies that its writer replaced
 * after the backup. An acknowledged entry may then be on only one listed
 * bookie, so it is absent only if every replica reports it missing. If each
 * bookie stores only some of the entries, reading continues until every bookie
 * has reported an entry missing.
 */
#include "client/ledger/recovery/recover_impl.h"

#include "client/core/lost.h"
#include "client/core/slow_bookie.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define WINDOW 64
#define WINDOW_BYTES ((size_t)16 * 1024 * 1024)
/* The most bytes and entries that one bulk read asks for. */
#define BULK_BYTES ((size_t)1024 * 1024)
#define BULK_ENTRIES 16384
#define GRACE (300 * BK_MS)
/* Number of consecutive unreadable entries after which bk_recover_lossy()
 * assumes that the ledger has ended. A limit is needed because a damaged bookie
 * returns an error instead of "no such entry". */
#define DAMAGED_MAX 16384

static struct bk_recover_fetch *
slot(const struct bk_recovery *rec, int64_t entry_id)
{
	return (&rec->ring[entry_id % WINDOW]);
}

int
bk_recover_read_start(struct bk_recovery *rec)
{
	size_t e = (size_t)rec->ledger.quorum.ensemble_size;
	size_t qw = (size_t)rec->ledger.quorum.write_quorum, i;
	struct bk_env *env = rec->c->env;

	rec->ring = calloc(WINDOW, sizeof(*rec->ring));
	rec->requests = calloc(WINDOW * qw, sizeof(*rec->requests));
	rec->peers = calloc(e, sizeof(struct bk_peer *));
	rec->batches = calloc(e, sizeof(*rec->batches));
	if (rec->ring == NULL || rec->requests == NULL || rec->peers == NULL ||
	    rec->batches == NULL)
		return (-1);
	for (i = 0; i < WINDOW; i++) {
		rec->ring[i].rec = rec;
		rec->ring[i].requests = rec->requests + i * qw;
	}
	for (i = 0; i < e; i++)
		rec->peers[i] = env->ops->peer(env,
		    bk_recover_last_fragment(rec)->bookies[i]);
	rec->head = rec->next = rec->confirmed_lac + 1;
	rec->silent = rec->lacking = 0;
	rec->plain = rec->c->wire_version == 2 ? UINT64_MAX : 0;
	rec->bulk_for = -1;
	rec->estimate = WINDOW_BYTES / 8;
	rec->grace_for = -1;
	rec->in_batch = false;
	return (0);
}

static void
cancel_requests(struct bk_recover_fetch *f)
{
	struct bk_env *env = f->rec->c->env;
	int i;

	for (i = 0; i < f->tried; i++) {
		bk_env_cancel(env, &f->requests[i].ticket);
	}
}

void
bk_recover_read_stop(struct bk_recovery *rec)
{
	int64_t e;

	for (e = rec->head; rec->ring != NULL && e < rec->next; e++) {
		cancel_requests(slot(rec, e));
		free(slot(rec, e)->copy);
	}
	for (int i = 0;
	     rec->batches != NULL && i < rec->ledger.quorum.ensemble_size; i++)
		bk_recover_batches_fini(&rec->batches[i]);
	bk_zstd_fini(&rec->zstd);
	bk_buf_fini(&rec->scratch);
	free(rec->batches);
	rec->batches = NULL;
	rec->head = rec->next = 0;
	free(rec->ring);
	free(rec->requests);
	free(rec->peers);
	rec->ring = NULL;
	rec->requests = NULL;
	rec->peers = NULL;
	rec->c->env->ops->timer_stop(rec->ticker);
	rec->c->env->ops->timer_stop(rec->grace);
	rec->ticking = false;
}

/* Keep a copy of a recovered entry until it is written back, replacing the LAC
 * in its header with the LAC that the recovery started from. A higher LAC would
 * let readers read entries that a concurrent recovery may still drop by closing
 * the ledger before them. Return false after failing the attempt. */
static bool
keep_entry(struct bk_recover_fetch *f, const struct bk_batch_entry *e)
{
	if ((f->copy = malloc(e->payload.len + 1)) == NULL) {
		bk_recover_fail(f->rec, BK_ENOMEM);
		return (false);
	}
	if (e->payload.len > 0)
		memcpy(f->copy, e->payload.data, e->payload.len);
	f->entry = *e;
	f->entry.payload.data = f->copy;
	f->entry.header.lac = f->rec->confirmed_lac;
	return (true);
}

static void start_fetch(struct bk_recovery *rec, int64_t entry_id);
static void try_all_replicas(struct bk_recover_fetch *f);

static void
update_verdict(struct bk_recover_fetch *f)
{
	struct bk_recovery *rec = f->rec;
	struct bk_quorum quorum = bk_recovery_quorum(&rec->meta);

	f->verdict =
	    bk_quorum_verdict(&quorum, f->positive, f->negative, f->responded);
	if (f->verdict == BK_VERDICT_PRESENT)
		cancel_requests(f);
	bk_recover_step(rec);
}

static bool
is_given_up(const struct bk_recovery *rec, int position)
{
	const struct bk_candidates *candidates = &rec->c->candidates;

	return (rec->lose &&
	    !candidates->known(candidates->arg,
		bk_recover_last_fragment(rec)->bookies[position]));
}

static void
record_response(struct bk_recover_fetch *f, int position, enum bk_status status)
{
	f->responded++;
	if (status == BK_OK) {
		f->positive++;
		f->rec->silent &= ~(UINT64_C(1) << position);
		f->rec->lacking &= ~(UINT64_C(1) << position);
	} else if (bk_status_is_absent(status)) {
		f->rec->lacking |= UINT64_C(1) << position;
		f->negative++;
	} else if (is_given_up(f->rec, position)) {
		f->negative++;
		f->rec->lossy = true;
	} else {
		f->damaged += bk_lost_is_damage(status);
		f->rec->silent |= UINT64_C(1) << position;
	}
	update_verdict(f);
}

/* Extract and verify the requested entry of a successful response. */
static enum bk_status
decode_entry(const struct bk_recover_request *request,
    const struct bk_response *resp, struct bk_batch_entry *e)
{
	struct bk_recovery *rec = request->fetch->rec;
	struct bk_recover_batches *b = &rec->batches[request->position];
	int64_t entry_id = request->fetch->entry_id;

	if ((resp->present & BK_RESP_BATCHES) == 0)
		return (bk_entry_verify(&rec->ledger.digester, resp->body,
		    rec->ledger_id, entry_id, &e->header, &e->payload));
	if (bk_recover_batches_set(rec, b, resp->body) != 0)
		return (BK_ENOMEM);
	return (
	    bk_recover_batches_find(rec, b, entry_id, e) ? BK_OK : BK_EDIGEST);
}

/* Return a bit mask, by ensemble position, of the bookies that should store the
 * entry and may return it in a batch. Failed and slow bookies are left out. */
static uint64_t
batch_sources(const struct bk_recovery *rec, int64_t entry_id)
{
	return (bk_quorum_write_set(&rec->ledger.quorum, entry_id) &
	    ~(rec->plain | rec->silent));
}

/* Record that a bookie returned an entry without a batch, and thus without its
 * timestamp. Return true if the entry is now being read again from another
 * replica, which may have the timestamp. That is tried only once per bookie,
 * and only if no other replica has been asked for the entry yet. */
static bool
retry_for_time(struct bk_recover_fetch *f, int position)
{
	struct bk_recovery *rec = f->rec;
	uint64_t before = rec->plain;

	rec->plain |= UINT64_C(1) << position;
	if (rec->plain == before || f->tried > 1 ||
	    batch_sources(rec, f->entry_id) == 0)
		return (false);
	start_fetch(rec, f->entry_id);
	return (true);
}

static void
on_response(void *arg, const struct bk_response *resp)
{
	struct bk_recover_request *request = arg;
	struct bk_recover_fetch *f = request->fetch;
	enum bk_status status = resp->status;
	struct bk_batch_entry e = {.time_ms = BK_TIME_UNKNOWN};

	request->ticket = 0;
	if (status == BK_OK)
		status = decode_entry(request, resp, &e);
	if (status == BK_EUA || status == BK_ENOMEM) {
		bk_recover_fail(f->rec, status);
		return;
	}
	if (status == BK_OK && (resp->present & BK_RESP_BATCHES) == 0 &&
	    retry_for_time(f, request->position))
		return;
	if (status == BK_OK && !keep_entry(f, &e))
		return;
	record_response(f, request->position, status);
	if (status != BK_OK)
		try_all_replicas(f);
}

static void
try_next_replica(struct bk_recover_fetch *f)
{
	struct bk_recovery *rec = f->rec;
	struct bk_recover_request *request = &f->requests[f->tried++];
	struct bk_peer *peer = rec->peers[request->position];
	struct bk_request req = {
	    .op = BK_OP_READ,
	    .version = (uint8_t)rec->c->wire_version,
	    .flags = BK_REQ_FENCE | BK_REQ_KEY | BK_REQ_HIGH_PRIORITY,
	    .ledger_id = rec->ledger_id,
	    .entry_id = f->entry_id,
	    .master_key = {rec->ledger.key, sizeof(rec->ledger.key)},
	    .max_count = 1,
	    .expected_size =
		bk_average_entry_size(rec->found.length, rec->found.entry_id),
	};

	if (rec->bulk_for == f->entry_id) {
		struct bk_flow flow =
		    bk_flow_of(rec->c->env, peer, BK_DOWNLOAD);
		size_t size = bk_limit_read(&flow,
		    MIN(bk_flow_of(rec->c->env, NULL, BK_DOWNLOAD).budget,
			BULK_BYTES));
		/* Most tails are short, and many recoveries may share the budget. */
		int64_t count =
		    MAX(rec->found.last_stored - f->entry_id + 1, 1);

		req.expected_size =
		    (size_t)MIN((uint64_t)MIN(count, BULK_ENTRIES) *
			    req.expected_size,
			size);
		req.max_size = (int64_t)size;
		req.max_count = BULK_ENTRIES;
	}
	if (rec->c->wire_version != 2)
		req.flags |= BK_REQ_BATCHES;
	assert(f->tried <= rec->ledger.quorum.write_quorum);
	if (peer != NULL)
		request->ticket = rec->c->env->ops->send(rec->c->env, peer,
		    &req, bk_client_sync_timeout(rec->c), on_response, request);
	if (request->ticket == 0)
		record_response(f, request->position, BK_EUNREACHABLE);
}

static void
try_all_replicas(struct bk_recover_fetch *f)
{
	while (
	    f->positive == 0 && f->tried < f->rec->ledger.quorum.write_quorum)
		try_next_replica(f);
}

static struct bk_recover_fetch *
reset_fetch(struct bk_recovery *rec, int64_t entry_id)
{
	struct bk_recover_fetch *f = slot(rec, entry_id);

	assert(entry_id - rec->head < WINDOW);
	*f = (struct bk_recover_fetch){
	    .rec = rec,
	    .entry_id = entry_id,
	    .verdict = BK_VERDICT_PENDING,
	    .requests = f->requests,
	};
	return (f);
}

/* Return the priority of a replica; lower values are tried first. It is 0 for a
 * bookie that may return batches, 1 for a bookie that does not, and 2 for a
 * bookie that has failed or been slow. */
static int
rank(const struct bk_recovery *rec, int position)
{
	if ((rec->silent >> position & 1) != 0)
		return (2);
	return ((int)(rec->plain >> position & 1));
}

/* Among the replicas with the highest priority, put a much faster one first. */
static void
avoid_slow_replica(struct bk_recover_fetch *f)
{
	const struct bk_recovery *rec = f->rec;
	int *first = &f->requests[0].position;

	for (int i = 1; i < rec->ledger.quorum.write_quorum; i++) {
		int other = f->requests[i].position;

		if (rank(rec, other) == rank(rec, *first) &&
		    bk_is_outpaced(rec->c->env, rec->peers[*first],
			rec->peers[other])) {
			f->requests[i].position = *first;
			*first = other;
		}
	}
}

/* Start reading an entry from its replicas, in the order of priority that
 * rank() gives. Replicas of equal priority are tried in write set order. */
static void
start_fetch(struct bk_recovery *rec, int64_t entry_id)
{
	struct bk_recover_fetch *f = reset_fetch(rec, entry_id);
	const struct bk_quorum *q = &rec->ledger.quorum;
	int n = 0;

	for (int group = 0; group <= 2; group++) {
		for (int i = 0; i < q->write_quorum; i++) {
			int position = bk_quorum_position(q, entry_id, i);

			if (rank(rec, position) == group)
				f->requests[n++] =
				    (struct bk_recover_request){.fetch = f,
					.position = position};
		}
	}
	avoid_slow_replica(f);
	try_next_replica(f);
	if (f->requests[0].ticket == 0)
		try_all_replicas(f);
}

/* Look for an entry in the batches that its replicas have already returned, so
 * that it needs no request. Return whether it was found. */
static bool
fetch_from_batches(struct bk_recovery *rec, int64_t entry_id)
{
	const struct bk_quorum *q = &rec->ledger.quorum;
	struct bk_recover_fetch *f;
	struct bk_batch_entry e;

	for (int i = 0; i < q->write_quorum; i++) {
		if (!bk_recover_batches_find(rec,
			&rec->batches[bk_quorum_position(q, entry_id, i)],
			entry_id, &e))
			continue;
		f = reset_fetch(rec, entry_id);
		if (keep_entry(f, &e))
			f->verdict = BK_VERDICT_PRESENT;
		return (true);
	}
	return (false);
}

/* Return whether the recovery may start reading another entry. The entries
 * being read and those being written back must stay within their limits. */
static bool
can_read_ahead(struct bk_recovery *rec)
{
	size_t reading = (size_t)(rec->next - rec->head);

	return (rec->failure == BK_OK &&
	    (reading == 0 ||
		(reading < WINDOW && reading < WINDOW_BYTES / rec->estimate)) &&
	    rec->pipeline.bytes < WINDOW_BYTES &&
	    bk_pipeline_pending(&rec->pipeline) < rec->c->window_entries &&
	    !bk_pipeline_congested(&rec->pipeline));
}

static void
start_ticker(struct bk_recovery *rec)
{
	if (rec->ticking || rec->head == rec->next)
		return;
	rec->ticking = true;
	rec->c->env->ops->timer_set(rec->ticker, BK_RECOVER_TICK);
}

static void
read_ahead(struct bk_recovery *rec)
{
	for (; can_read_ahead(rec); rec->next++) {
		if (fetch_from_batches(rec, rec->next))
			continue;
		/* If a replica may return batches, make this a bulk read, which
		 * also asks for the following entries. Only one bulk read may
		 * be pending, so stop reading ahead until the previous one has
		 * returned its entry. Use no bulk reads just after an
		 * unreadable entry was skipped, which leaves rec->head ahead of
		 * the add pipeline. A bookie that lacks the entries cannot
		 * show whether it has batches, so it does not count. */
		if ((batch_sources(rec, rec->next) & ~rec->lacking) != 0 &&
		    rec->head == rec->pipeline.next) {
			if (rec->bulk_for >= rec->head &&
			    slot(rec, rec->bulk_for)->verdict !=
				BK_VERDICT_PRESENT)
				break;
			rec->bulk_for = rec->next;
		}
		start_fetch(rec, rec->next);
	}
	start_ticker(rec);
}

static void
note_encrypted_batch(struct bk_recovery *rec, const struct bk_batch_entry *e)
{
	struct bk_encrypted_span span;

	rec->in_batch = bk_encrypted_span_get(e->payload, &span) &&
	    span.first <= e->header.entry_id && span.last <= BK_ENTRY_ID_MAX &&
	    span.last - span.first < BK_BATCH_COUNT_MAX;
	if (rec->in_batch)
		memcpy(rec->reference, e->payload.data, sizeof(rec->reference));
	rec->time_ms = e->time_ms;
}

/* If the entries end inside an encrypted batch, write its remaining references,
 * because only the last one has the ledger's length. They differ from the
 * writer's at most in the LAC, which bookies accept. Keeping entries that were
 * not acknowledged is always allowed. */
static void
complete_encrypted_batch(struct bk_recovery *rec)
{
	struct bk_bytes reference = {rec->reference, sizeof(rec->reference)};
	struct bk_encrypted_span span;

	if (!rec->in_batch ||
	    bk_ledger_meta_custom(&rec->meta, BK_ENCRYPT_MARK) == NULL ||
	    !bk_encrypted_span_get(reference, &span))
		return;
	while (rec->failure == BK_OK && rec->pipeline.next <= span.last) {
		struct bk_batch_entry e = {
		    .header = {.ledger_id = rec->ledger_id,
			.entry_id = rec->pipeline.next,
			.lac = rec->confirmed_lac,
			.length =
			    bk_encrypted_length(&span, rec->pipeline.next)},
		    .payload = reference,
		    .time_ms = rec->time_ms,
		};

		rec->length = e.header.length;
		if (bk_pipeline_add(&rec->pipeline, &e) != 0)
			bk_recover_fail(rec, BK_ENOMEM);
	}
}

/* Start writing the next recovered entry back to its bookies. */
static void
write_back_head(struct bk_recovery *rec, struct bk_recover_fetch *f)
{
	size_t fading = rec->estimate - rec->estimate / 16;
	size_t size = BK_ENTRY_HEADER + f->entry.payload.len;
	int result;

	assert(f->entry_id == rec->head && f->copy != NULL);
	if (rec->pipeline.next != rec->head) {
		if (!rec->lose) {
			bk_recover_fail(rec, BK_EUNDECIDED);
			return;
		}
		rec->lossy = true;
		/*
		 * Unreadable entries were skipped, but the add pipeline needs
		 * consecutive ids. Restart it at the current entry. This
		 * cancels the pending writes of earlier entries. Those entries
		 * are copied later, by the replica repair that follows a lossy
		 * recovery.
		 */
		bk_recover_add_stop(rec);
		if (bk_recover_add_start(rec, rec->head) != 0) {
			bk_recover_fail(rec, BK_ENOMEM);
			return;
		}
	}
	rec->estimate = size > fading ? size : fading;
	rec->length = f->entry.header.length;
	note_encrypted_batch(rec, &f->entry);
	/* If no replica returns batches, they would probably refuse one, and its
	 * entries would cross the link twice. */
	if (f->entry.time_ms == BK_TIME_UNKNOWN &&
	    batch_sources(rec, f->entry_id) == 0)
		result = bk_pipeline_add_alone(&rec->pipeline, &f->entry);
	else
		result = bk_pipeline_add(&rec->pipeline, &f->entry);
	if (result != 0) {
		bk_recover_fail(rec, BK_ENOMEM);
		return;
	}
	free(f->copy);
	f->copy = NULL;
	rec->head++;
}

/* Return whether to stop waiting for an entry that enough replicas have
 * reported missing. The remaining replicas get a short grace period to return
 * the entry. The first call for an entry starts that period. */
static bool
is_absence_final(struct bk_recovery *rec, const struct bk_recover_fetch *f)
{
	if (f->responded >= rec->ledger.quorum.write_quorum)
		return (true);
	if (rec->grace_for != f->entry_id) {
		rec->grace_for = f->entry_id;
		rec->grace_over = false;
		rec->c->env->ops->timer_set(rec->grace, GRACE);
	}
	return (rec->grace_over);
}

void
bk_recover_grace_over(void *arg)
{
	struct bk_recovery *rec = arg;

	rec->grace_over = true;
	bk_recover_step(rec);
}

static void
end_reading(struct bk_recovery *rec)
{
	complete_encrypted_batch(rec);
	bk_recover_read_stop(rec);
	bk_recover_step(rec);
}

/* Handle an entry whose existence is unknown: no replica returned it, but too
 * few reported it missing. If the recovery accepts data loss and every replica
 * is damaged or missing, skip the entry. Otherwise fail the recovery attempt.
 * Return true if reading continues. */
static bool
skip_damaged(struct bk_recovery *rec, const struct bk_recover_fetch *f)
{
	if (!rec->lose ||
	    f->damaged + f->negative < rec->ledger.quorum.write_quorum) {
		bk_recover_fail(rec, BK_EUNDECIDED);
		return (false);
	}
	rec->lossy = true;
	rec->estimate -= rec->estimate / 16;
	if (++rec->head - rec->pipeline.next < DAMAGED_MAX)
		return (true);
	end_reading(rec);
	return (false);
}

/*
 * Return whether to keep reading after a missing entry. A ledger restored from
 * a backup may list bookies that its writer later replaced. One entry can then
 * seem missing although later entries exist on the other bookies. Reading
 * therefore continues until every listed bookie has reported some entry
 * missing.
 */
static bool
may_be_hole(const struct bk_recovery *rec)
{
	const struct bk_quorum *q = &rec->ledger.quorum;

	return (bk_is_restored_open(&rec->meta) &&
	    rec->head - rec->pipeline.next <
		q->ensemble_size - q->write_quorum);
}

void
bk_recover_read_step(struct bk_recovery *rec)
{
	while (rec->failure == BK_OK) {
		struct bk_recover_fetch *f = slot(rec, rec->head);

		/* The metadata cannot describe a ledger with further entries. */
		if (rec->head > BK_ENTRY_ID_MAX) {
			end_reading(rec);
			return;
		}
		if (rec->head == rec->next)
			read_ahead(rec);
		if (rec->head == rec->next || rec->failure != BK_OK)
			return;
		switch (f->verdict) {
		case BK_VERDICT_PRESENT:
			write_back_head(rec, f);
			continue;
		case BK_VERDICT_ABSENT:
			if (!is_absence_final(rec, f))
				return;
			if (may_be_hole(rec)) {
				rec->head++;
				continue;
			}
			end_reading(rec);
			return;
		case BK_VERDICT_UNDECIDED:
			if (!skip_damaged(rec, f))
				return;
			continue;
		case BK_VERDICT_PENDING:
			break;
		}
		break;
	}
	if (rec->failure == BK_OK)
		read_ahead(rec);
}

static struct bk_pending_read
read_of(const struct bk_recover_fetch *f, int i)
{
	return ((struct bk_pending_read){f->rec->peers[f->requests[i].position],
	    f->requests[i].ticket});
}

/* Ask the other replicas if the pending ones are slow, or stop asking the last one if it is
 * no faster. That replica counts as untried again, so it is asked if the others fail. */
static void
speculate(struct bk_recover_fetch *f)
{
	struct bk_recovery *rec = f->rec;
	struct bk_env *env = rec->c->env;
	struct bk_pending_read last = read_of(f, f->tried - 1);
	int first = 0;

	while (first < f->tried - 1 && f->requests[first].ticket == 0)
		first++;
	if (first < f->tried - 1 && last.ticket != 0 &&
	    bk_speculation_is_futile(env, read_of(f, first), last.peer)) {
		bk_env_cancel(env, &f->requests[--f->tried].ticket);
	} else if (f->tried < rec->ledger.quorum.write_quorum &&
	    bk_should_speculate(env, read_of(f, first),
		read_of(f, f->tried).peer,
		MIN(rec->c->request_timeout / 2, BK_SPECULATE_AFTER))) {
		rec->silent |= UINT64_C(1) << f->requests[first].position;
		if (env->ops->stalled(env, last.ticket) >= BK_SAMPLE_TIME)
			try_all_replicas(f);
		else if (first == f->tried - 1)
			try_next_replica(f);
	}
}

void
bk_recover_on_tick(void *arg)
{
	struct bk_recovery *rec = arg;

	rec->ticking = false;
	for (int64_t e = rec->head; e < rec->next; e++)
		if (slot(rec, e)->verdict == BK_VERDICT_PENDING)
			speculate(slot(rec, e));
	start_ticker(rec);
}
