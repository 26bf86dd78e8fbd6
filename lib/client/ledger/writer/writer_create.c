/*
 * writer_create.c - creates a ledger: chooses an ensemble, stores the metadata,
 * checks that the bookies have no entries under the new id, and then passes a
 * writer to the caller. If none of the bookies responds, the id may be in use,
 * so the metadata is removed and the creation starts again.
 */
#include "client/ledger/writer/writer_impl.h"

#include "base/os/clock.h"
#include "client/core/placement.h"
#include "client/ledger/writer/ensemble.h"
#include "client/ledger/writer/id_probe.h"
#include "crypto/encrypt.h"
#include "env/ahead.h"
#include "meta/store/node.h"
#include "quorum/quorum.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

/* maximum number of ledger ids to try in the search for an unused one */
#define ATTEMPTS_MAX 16
/* time that the bookies get, on the first attempt, to report whether they have
 * entries under the new ledger id */
#define PROBE_TIMEOUT (3 * BK_SECOND)
#define RETRY_DELAY (500 * BK_MS)

struct creation {
	struct bk_client *c;
	const struct bk_ledger_params *p;
	struct bk_ledger_meta meta;
	const int64_t *new_id; /* p->new_id, until it has been tried */
	int64_t id;            /* ledger id that is being tried */
	int64_t requested;     /* when bk_writer_create() was called */
	/* when the current attempt started, before it wrote any metadata */
	int64_t began;
	/* how long all attempts have waited for the store to create their nodes */
	int64_t store_wait;
	int duplicates; /* number of ids that were found to be in use */
	int64_t free_space;
	bool refused;    /* a bookie has refused a probe */
	uint64_t absent; /* positions whose bookies are not writable */
};

enum bk_status
bk_ledger_params_check(const struct bk_ledger_params *p)
{
	struct bk_quorum q = {p->ensemble_size, p->write_quorum, p->ack_quorum};

	return (bk_quorum_valid(&q) && p->ensemble_size <= BK_ENSEMBLE_MAX &&
		    p->ledger_id >= -1 && p->ncustom <= BK_CUSTOM_MAX &&
		    p->password.len <= BK_PASSWORD_MAX ?
		BK_OK :
		BK_EINVAL);
}

static enum bk_status
probe(void *arg)
{
	struct creation *cr = arg;
	/* Extend the timeout by the time that earlier attempts took, so that
	 * slow bookies can eventually respond. */
	int64_t timeout = PROBE_TIMEOUT + cr->began - cr->requested;
	int64_t left =
	    cr->c->add_timeout - (bk_now(cr->c->env) - cr->requested);

	assert(cr->id >= 0 && cr->meta.nfragments == 1);
	return (bk_id_probe(cr->c, cr->id, &cr->meta,
	    timeout < left ? timeout : left,
	    cr->p->query_space ? &cr->free_space : NULL, &cr->refused));
}

/* A bookie already has entries under the new ledger's id. If the id was
 * generated, advance the id counter for another attempt. */
static enum bk_status
skip_used_id(struct creation *cr)
{
	int64_t counter;

	if (cr->p->ledger_id != -1 || ++cr->duplicates == ATTEMPTS_MAX)
		return (BK_EEXIST);
	/* Such a key cannot move the counter, but the bookies will. */
	if (cr->c->tree->meta->append_only)
		return (bk_node_pause(cr->c->tree->meta, RETRY_DELAY));
	return (bk_id_counter_advance(cr->c->tree, cr->id, &counter));
}

/* None of the ensemble's bookies responded to the check that the new ledger id
 * is unused. Prepare another attempt, preferably with other bookies. Give up
 * after add_timeout if the bookies timed out, and otherwise after
 * replace_timeout. That shorter limit excludes the wait for the metadata store, because one
 * outage of the store could use it up before any bookie is asked. */
static enum bk_status
wait_for_bookies(struct creation *cr, enum bk_status probed)
{
	struct bk_client *c = cr->c;
	int64_t limit = probed == BK_ETIMEOUT ?
	    c->add_timeout :
	    c->replace_timeout + cr->store_wait;

	assert(probed != BK_OK && probed != BK_EEXIST);
	if (bk_now(c->env) - cr->requested >= limit) {
		c->needed = cr->meta.ensemble_size;
		c->writable = 0;
		c->unresponsive = true;
		return (BK_ENOTENOUGH);
	}
	for (int i = 0; i < cr->meta.ensemble_size; i++)
		bk_placement_mark_failed(c, cr->meta.fragments[0].bookies[i]);
	if (c->candidates.need != NULL)
		c->candidates.need(c->candidates.arg);
	return (bk_node_pause(c->tree->meta, RETRY_DELAY));
}

static enum bk_status
create_node(struct creation *cr)
{
	const struct bk_tree *tree = cr->c->tree;
	enum bk_status status = BK_EEXIST;

	if (cr->new_id != NULL)
		status = bk_ledger_create_node(tree, *cr->new_id, &cr->meta,
		    &cr->id);
	cr->new_id = NULL;
	if (status != BK_EEXIST)
		return (status);
	return (
	    bk_ledger_create_node(tree, cr->p->ledger_id, &cr->meta, &cr->id));
}

/* Create the ledger's node, and set *probed to the result of probing its id. If the id is
 * known, both share a round trip. That probe counts only if it is recent, and was not
 * refused: a bookie that limits the client to certain logs needs the node first. */
static enum bk_status
create_and_probe(struct creation *cr, enum bk_status *probed)
{
	struct bk_client *c = cr->c;
	struct bk_ahead_job job;
	struct bk_ahead queue;
	enum bk_status status;
	int64_t early_id = -1;
	bool is_probed;

	bk_ahead_init(&queue, c->env, 1, probe);
	if (cr->new_id != NULL && !c->has_identity && !c->embedded) {
		cr->id = early_id = *cr->new_id;
		bk_ahead_start(&queue, &job, cr);
	}
	status = create_node(cr);
	cr->store_wait += bk_now(c->env) - cr->began;
	is_probed = status == BK_OK && cr->id == early_id &&
	    bk_ahead_is_recent(c->env, cr->began);
	if (is_probed)
		*probed = bk_ahead_take(&queue);
	(void)bk_ahead_drop(&queue);
	if (status == BK_OK && (!is_probed || cr->refused))
		*probed = probe(cr);
	return (status);
}

/* Store the metadata under an id that the bookies do not know yet. */
static enum bk_status
create_ledger(struct creation *cr)
{
	const struct bk_tree *tree = cr->c->tree;
	enum bk_status status, probed = BK_ECANCELED;

	do {
		cr->began = bk_now(cr->c->env);
		if ((status = bk_ensemble_for_ledger(cr->c, cr->p, &cr->meta,
			 &cr->absent)) != BK_OK ||
		    (status = create_and_probe(cr, &probed)) != BK_OK)
			return (status);
		if (probed == BK_OK || probed == BK_ECANCELED)
			return (probed);
		if ((status = bk_ledger_remove(tree, cr->id)) != BK_OK)
			return (status);
		status = probed == BK_EEXIST ? skip_used_id(cr) :
					       wait_for_bookies(cr, probed);
	} while (status == BK_OK);
	return (status);
}

static int
init_metadata(struct bk_ledger_meta *m, const struct bk_ledger_params *p)
{
	size_t i;

	bk_ledger_meta_init(m);
	m->ensemble_size = p->ensemble_size;
	m->write_quorum = p->write_quorum;
	m->ack_quorum = p->ack_quorum;
	m->digest = p->digest;
	m->has_ctime = true;
	m->ctime_ms = p->ctime_ms != 0 ? p->ctime_ms : bk_wall_ms();
	if (bk_ledger_meta_set_password(m, p->password.data, p->password.len) !=
	    0)
		return (-1);
	for (i = 0; i < p->ncustom; i++)
		if (bk_ledger_meta_set_custom(m, p->custom[i].key,
			p->custom[i].value, p->custom[i].len) != 0)
			return (-1);
	if (p->keyring == NULL)
		return (0);
	return (bk_ledger_meta_set_custom(m, BK_ENCRYPT_MARK,
	    BK_ENCRYPT_MARK_VALUE, strlen(BK_ENCRYPT_MARK_VALUE)));
}

enum bk_status
bk_writer_create(struct bk_client *c, const struct bk_ledger_params *p,
    const struct bk_writer_events *events, void *arg, struct bk_writer **w)
{
	struct creation cr = {.c = c,
	    .p = p,
	    .new_id = p->new_id,
	    .requested = bk_now(c->env),
	    .free_space = INT64_MAX};
	enum bk_status status = bk_ledger_params_check(p);

	*w = NULL;
	if (status == BK_OK && p->ledger_id != -1)
		status = bk_restore_check(c->tree);
	if (status != BK_OK)
		return (status);
	bk_client_defaults(c);
	status =
	    init_metadata(&cr.meta, p) == 0 ? create_ledger(&cr) : BK_ENOMEM;
	if (status == BK_OK) {
		struct bk_password password = {cr.meta.password,
		    cr.meta.password_len};

		*w = bk_writer_adopt(c, cr.id, &cr.meta, 0, &password, events,
		    arg);
	}
	bk_ledger_meta_fini(&cr.meta);
	if (*w == NULL)
		return (status == BK_OK ? BK_ENOMEM : status);
	bk_writer_encrypt(*w, p->keyring);
	/* bk_id_probe() connected to the bookies after the ledger was created,
	 * and another client may have fenced the ledger in between. Make the
	 * writer confirm in the metadata that the ledger is still open before
	 * it counts responses on those connections; see writer_verify.c. */
	(*w)->pipeline.verified_at = cr.began;
	(*w)->free_space = cr.free_space;
	bk_writer_start_without(*w, cr.absent);
	return (BK_OK);
}
