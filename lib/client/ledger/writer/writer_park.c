/*
 * writer_park.c - prepares a ledger for parking, and claims a parked one.
 *
 * Two rules keep two writers from using the same entry id:
 *
 * - A note exists only while no writer can add. It is written after the last add, and
 *   removed by compare-and-set before the next.
 * - A metadata store that was rolled back can bring an old note back, so every bookie
 *   must confirm the ledger's end before a claim.
 */
#include "client/ledger/writer/writer_park.h"

#include "client/core/credentials.h"
#include "client/core/lost.h"
#include "client/core/placement.h"
#include "client/ledger/outliers.h"
#include "client/ledger/parked.h"
#include "client/ledger/writer/writer_impl.h"
#include "crypto/encrypt.h"

#include <sodium.h>
#include <string.h>
#include <sys/param.h>

/* A token has at most 18 decimal digits. */
#define TOKEN_MASK (INT64_MAX >> 4)

/* One request that is sent to every bookie of a ledger with a single fragment. */
struct survey {
	struct bk_client *c;
	const struct bk_ledger_meta *meta;
	struct bk_request req;
	/* Judges the response of the bookie at `position`. */
	bool (*accepts)(struct survey *s, int position,
	    const struct bk_response *resp);
	struct bk_ledger_keys keys;
	int64_t last_entry, free_space;
};

struct call {
	struct survey *survey;
	int position;
	uint64_t ticket;
	bool accepted;
	struct bk_event done;
};

static void
on_response(void *arg, const struct bk_response *resp)
{
	struct call *call = arg;

	call->ticket = 0;
	call->accepted =
	    call->survey->accepts(call->survey, call->position, resp);
	bk_event_signal(&call->done);
}

static enum bk_status
call_bookie(void *arg, size_t i)
{
	struct survey *s = arg;
	struct bk_env *env = s->c->env;
	struct bk_peer *peer =
	    env->ops->peer(env, s->meta->fragments[0].bookies[i]);
	struct call call = {.survey = s, .position = (int)i};

	if (peer != NULL &&
	    (call.ticket = env->ops->send(env, peer, &s->req,
		 s->c->request_timeout, on_response, &call)) != 0)
		(void)bk_event_wait(env, &call.done, BK_FOREVER);
	bk_env_cancel(env, &call.ticket);
	return (call.accepted ? BK_OK : BK_EUNDECIDED);
}

static bool
all_accept(struct survey *s)
{
	size_t n = (size_t)s->meta->ensemble_size;

	s->req.version = (uint8_t)s->c->wire_version;
	return (bk_fiber_each(s->c->env, n, n, call_bookie, s) == BK_OK);
}

/* A bookie with a later entry shows that the note is outdated. One that lacks its last
 * entry has a new or older disk, and may have forgotten later entries too. */
static bool
ends_at_note(struct survey *s, int position, const struct bk_response *resp)
{
	int64_t last = s->last_entry;
	struct bk_entry_header header;
	struct bk_bytes payload;

	while (last >= 0 &&
	    (bk_quorum_write_set(&s->keys.quorum, last) >> position & 1) == 0)
		last--;
	if (last < 0)
		return (bk_status_is_absent(resp->status));
	return (resp->status == BK_OK &&
	    bk_entry_verify(&s->keys.digester, resp->body, s->req.ledger_id,
		last, &header, &payload) == BK_OK);
}

static bool
all_end_at(struct bk_client *c, int64_t ledger_id,
    const struct bk_ledger_meta *m, const struct bk_password *password,
    int64_t last_entry)
{
	struct survey s = {.c = c,
	    .meta = m,
	    .req = {.op = BK_OP_READ, .ledger_id = ledger_id, .entry_id = -1},
	    .accepts = ends_at_note,
	    .last_entry = last_entry};
	bool is_confirmed =
	    bk_ledger_keys_derive(m, password, &s.keys) == BK_OK &&
	    all_accept(&s);

	sodium_memzero(&s.keys, sizeof(s.keys));
	return (is_confirmed);
}

static bool
is_stored(struct survey *s, int position, const struct bk_response *resp)
{
	(void)s;
	(void)position;
	return (resp->status == BK_OK);
}

/* Store the ledger's end on the bookies, for readers that ignore the note. Then read it back,
 * because a client that may not read could neither claim nor recover the ledger. */
static bool
prepare_parking(struct bk_writer *w)
{
	uint8_t packet[BK_LAC_PACKET_MAX];
	int64_t lac = bk_writer_lac(w);
	struct survey s = {.c = w->c,
	    .meta = &w->meta,
	    .req = {.op = BK_OP_WRITE_LAC,
		.flags = BK_REQ_KEY,
		.ledger_id = w->ledger_id,
		.lac = lac,
		.master_key = {w->pipeline.key, sizeof(w->pipeline.key)},
		.body = {packet,
		    bk_lac_encode(&w->digester, w->ledger_id, lac, packet)}},
	    .accepts = is_stored};

	return (!w->lost_member && w->pipeline.down == 0 &&
	    bk_pipeline_empty(&w->pipeline) && w->meta.nfragments == 1 &&
	    w->c->wire_version != 2 && (lac < 0 || all_accept(&s)) &&
	    all_end_at(w->c, w->ledger_id, &w->meta, NULL, lac));
}

void
bk_writer_park_on_close(struct bk_writer *w)
{
	w->prepare_parking = prepare_parking;
}

/* The functions below claim a ledger. */

static bool
note_space(struct survey *s, int position, const struct bk_response *resp)
{
	(void)position;
	if (resp->status == BK_OK && (resp->present & BK_RESP_FREE) != 0)
		s->free_space = MIN(s->free_space, resp->free_space);
	return (true);
}

static bool
matches(const struct bk_ledger_meta *m, const struct bk_ledger_params *p)
{
	return (m->ensemble_size == p->ensemble_size &&
	    m->write_quorum == p->write_quorum &&
	    m->ack_quorum == p->ack_quorum && m->digest == p->digest &&
	    (m->password_len == 0) == (p->password.len == 0) &&
	    (bk_ledger_meta_custom(m, BK_ENCRYPT_MARK) != NULL) ==
		(p->keyring != NULL));
}

static bool
is_intact(struct bk_client *c, const struct bk_ledger_meta *m)
{
	if (m->nfragments != 1 ||
	    bk_ledger_meta_custom(m, BK_CLOSE_KEY) != NULL ||
	    bk_ledger_meta_custom(m, BK_LOST_KEY) != NULL)
		return (false);
	for (int i = 0; i < m->ensemble_size; i++)
		if (!bk_placement_is_writable(c, m->fragments[0].bookies[i]))
			return (false);
	return (true);
}

bool
bk_claim_check(struct bk_client *c, const struct bk_ledger_params *p,
    struct bk_claim *claim)
{
	const struct bk_ledger_meta *m = &claim->meta;
	struct survey s = {.c = c,
	    .meta = m,
	    .req = {.op = BK_OP_BOOKIE_INFO, .requested_info = BK_INFO_FREE},
	    .accepts = note_space,
	    .free_space = INT64_MAX};
	struct bk_parked note;

	bk_client_defaults(c);
	if (!bk_parked_get(m, &note) || c->wire_version == 2 ||
	    !matches(m, p) || !is_intact(c, m) ||
	    !all_end_at(c, claim->ledger_id, m, &p->password, note.last_entry))
		return (false);
	(void)all_accept(&s);
	claim->free_space = s.free_space;
	return (true);
}

struct taking {
	const struct bk_claim *claim;
	const struct bk_ledger_params *params;
	int32_t checked_version;
	int64_t token;
};

static enum bk_update
replace_note(void *arg, struct bk_ledger_meta *m, enum bk_status *status)
{
	const struct taking *t = arg;
	const struct bk_custom *custom = t->params->custom;
	int error;

	*status = BK_EVERSION;
	/* The token identifies an update whose response was lost. */
	if (t->claim->version != t->checked_version)
		return (t->claim->version - 1 == t->checked_version &&
			    bk_ledger_meta_number(m, BK_CLAIM_KEY) == t->token ?
			BK_UPDATE_DONE :
			BK_UPDATE_STOP);
	bk_ledger_meta_remove_custom(m, BK_PARKED_KEY);
	error = bk_ledger_meta_set_number(m, BK_CLAIM_KEY, t->token);
	for (size_t i = 0; i < t->params->ncustom; i++)
		error |= bk_ledger_meta_set_custom(m, custom[i].key,
		    custom[i].value, custom[i].len);
	return (error == 0 ? BK_UPDATE_WRITE : BK_UPDATE_STOP);
}

/* Give a new writer the state in which the previous one wrote the note. */
static void
continue_after(struct bk_writer *w, const struct bk_parked *note)
{
	struct bk_pipeline *p = &w->pipeline;

	p->head = p->next = note->last_entry + 1;
	w->reported = w->shared = w->lac_sent = note->last_entry;
	w->length = p->acked_payload = note->length -
	    (p->keyring != NULL ? p->head * BK_ENCRYPT_OVERHEAD : 0);
	p->time_decreased = note->times.ascending == 0;
	p->lag_ms = note->times.lag_ms;
	w->previous.ascending = MAX(note->times.ascending - 1, 0);
	w->previous.max_ms = note->times.min_ms;
	if (note->last_entry >= 0) {
		p->min_ms = note->times.min_ms;
		p->time_ms = p->max_ms = note->times.max_ms;
	}
	if (!bk_outliers_get(&w->meta, p->next, &p->outliers)) {
		/* Only the note of a lagged ledger records the lag. */
		bool is_lag_unknown = p->time_decreased && p->lag_ms == 0;

		p->outliers = (struct bk_outliers){.main_ms = p->min_ms,
		    .lag_ms = is_lag_unknown ? BK_LAG_MAX : p->lag_ms};
	}
}

struct bk_writer *
bk_claim_take(struct bk_client *c, const struct bk_ledger_params *p,
    struct bk_claim *claim, const struct bk_writer_events *events, void *arg)
{
	struct taking t = {claim, p, claim->version, 0};
	int64_t began = bk_now(c->env);
	struct bk_parked note;
	struct bk_writer *w;

	c->env->ops->random(c->env, &t.token, sizeof(t.token));
	t.token &= TOKEN_MASK;
	if (!bk_parked_get(&claim->meta, &note) ||
	    bk_ledger_update(c->tree, claim->ledger_id, replace_note, &t,
		&claim->meta, &claim->version) != BK_OK ||
	    (w = bk_writer_adopt(c, claim->ledger_id, &claim->meta,
		 claim->version, &p->password, events, arg)) == NULL)
		return (NULL);
	bk_writer_encrypt(w, p->keyring);
	continue_after(w, &note);
	/* The update confirms only earlier connections; see writer_verify.c. */
	w->pipeline.verified_at = began;
	w->free_space = claim->free_space;
	return (w);
}
