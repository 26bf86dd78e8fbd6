/* hub_rig.c - implements simulated hubs and their in-memory connections. */
#include "t/lib/hub_rig.h"

#include "base/log/log.h"
#include "env/fiber.h"
#include "hub-relay/delivery/deliver.h"
#include "hub-relay/persistence/ledger.h"
#include "hub-relay/persistence/log.h"
#include "hub-relay/region/repl_source.h"
#include "hub-relay/region/replication.h"
#include "hub-relay/sharing/sharing.h"
#include "meta/ledger/all_ledgers.h"
#include "t/lib/alarms.h"

#include <bsd/string.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define MINUTE (60 * BK_SECOND)
#define RIGS_MAX SIM_PROCESSES_MAX

static struct bk_runtime *dead[RIGS_MAX];
static size_t ndead;

struct bk_bytes
rig_text(const char *text)
{
	return ((struct bk_bytes){(const uint8_t *)text, strlen(text)});
}

/* The simulated hub. */

static void
tick(void *arg)
{
	struct rig *r = arg;

	bk_client_bookies_changed(&r->runtime->client);
	if (r->shard != NULL)
		shard_tick(r->shard);
	sim_event_set(r->c->sim, &r->tick, BK_SECOND, tick, r);
}

static void
on_opened(void *arg, enum bk_status status)
{
	struct rig *r = arg;

	r->told = true;
	r->status = status;
}

static void
on_lost(void *arg, enum bk_status status)
{
	struct rig *r = arg;

	r->lost = true;
	r->why = status;
}

static void
on_drained(void *arg)
{
	struct rig *r = arg;

	r->was_drained = true;
}

static void
on_released(void *arg, enum bk_status status)
{
	struct rig *r = arg;

	r->released = true;
	r->why = status;
}

static void
take_shard(void *arg)
{
	static const struct shard_events events = {on_opened, on_lost,
	    on_drained};
	struct rig *r = arg;
	const struct bk_tree *tree = &r->runtime->tree;
	int32_t version = -1;
	struct claim *claim;
	struct bk_shard at;
	enum bk_status status = bk_shard_read(tree, r->number, &at, &version);

	if (status == BK_EBADMETA)
		sim_fail(r->c, "the shard's node is damaged");
	if (status == BK_OK || status == BK_ENONODE)
		status = claim_take(tree, r->number, &at, version, r->hub.id,
		    &claim);
	bk_shard_fini(&at);
	if (bk_fiber_cancelled())
		return;
	if (status != BK_OK) {
		r->told = true;
		r->status = status;
		return;
	}
	r->shard = sim_checked(shard_open(&r->hub, claim, &events, r));
	if (r->release_at_once)
		shard_release(r->shard, on_released, r);
}

void
rig_begin(struct rig *r, struct sim_cluster *c, const char *id)
{
	/* Faults cause warnings about timeouts. */
	if (!alarms_are_collected())
		bk_log_level(BK_LOG_ERROR);
	r->c = c;
	r->process = sim_process_new(c, 3);
	r->runtime = sim_checked(calloc(1, sizeof(*r->runtime)));
	r->runtime->env = r->process->env;
	r->runtime->tree = r->process->tree;
	r->runtime->client = r->process->client;
	r->runtime->client.tree = &r->runtime->tree;
	r->hub.runtime = r->runtime;
	r->hub.loaded_bytes = r->loaded_elsewhere;
	r->hub.observer = &replication_observer;
	(void)strlcpy(r->hub.region.name,
	    r->region != NULL ? r->region : "here", sizeof(r->hub.region.name));
	(void)snprintf(r->hub.region.instance, sizeof(r->hub.region.instance),
	    "%016x%016x", r->number + 1, r->number + 1);
	r->hub.region.nshards = 1;
	(void)snprintf(r->hub.id, sizeof(r->hub.id), "%016lx",
	    strtoul(id, NULL, 16));
	r->hub.names = sim_checked(intern_new());
	r->hub.cache = sim_checked(cache_new(1 << 20));
	if (bk_fiber_start(r->runtime->env, &r->taker, take_shard, r) != BK_OK)
		abort();
	sim_event_set(c->sim, &r->tick, BK_SECOND, tick, r);
}

enum bk_status
rig_open(struct rig *r, struct sim_cluster *c, const char *id)
{
	rig_begin(r, c, id);
	return (sim_cluster_run(c, &r->told, MINUTE) ? r->status : BK_ETIMEOUT);
}

void
rig_kill(struct rig *r)
{
	sim_event_stop(&r->tick);
	bk_fiber_cancel(&r->taker);
	shard_free(r->shard);
	cache_free(r->hub.cache);
	intern_free(r->hub.names);
	if (ndead == RIGS_MAX)
		abort();
	dead[ndead++] = r->runtime;
}

void
rig_finish(struct sim_cluster *c)
{
	sim_cluster_advance(c, MINUTE);
	while (ndead > 0)
		free(dead[--ndead]);
	sim_cluster_free(c);
}

enum bk_status
rig_release(struct rig *r)
{
	shard_release(r->shard, on_released, r);
	return (
	    sim_cluster_run(r->c, &r->released, MINUTE) ? r->why : BK_ETIMEOUT);
}

void
rig_advance(const struct rig *r, int64_t ns)
{
	sim_cluster_advance(r->c, ns);
}

struct orphan_search {
	const struct rig *rig;
	bool is_done;
};

static enum bk_status
delete_if_orphan(void *arg, struct bk_visit *v)
{
	const struct rig *r = ((struct orphan_search *)arg)->rig;

	if (!ledger_is_orphan(shard_claim(r->shard), v->id, &v->meta))
		return (BK_OK);
	return (bk_ledger_remove(r->runtime->client.tree, v->id));
}

static void
search_orphans(void *arg)
{
	struct orphan_search *s = arg;

	s->is_done = bk_all_ledgers_visit(s->rig->runtime->client.tree,
			 delete_if_orphan, s) == BK_OK;
}

void
rig_delete_orphans(const struct rig *r)
{
	struct orphan_search s = {.rig = r};
	struct bk_fiber *fiber = NULL;

	if (bk_fiber_start(r->runtime->client.env, &fiber, search_orphans,
		&s) != BK_OK ||
	    !sim_cluster_run(r->c, &s.is_done, MINUTE))
		abort();
}

/* The hub's side of a connection. These functions replace
 * hub-relay/conn/client.c. */

void
client_ref(struct client *c)
{
	c->refs++;
}

void
client_unref(struct client *c)
{
	struct rig_frame *f;

	if (--c->refs > 0)
		return;
	while ((f = c->first) != NULL) {
		c->first = f->next;
		free(f);
	}
	sim_event_stop(&c->end);
	bk_buf_fini(&c->out);
	free(c);
}

struct bk_buf *
client_out(struct client *c)
{
	if (c->group != NULL)
		return (&c->group->out);
	return (c->ended || c->gone ? NULL : &c->out);
}

void
client_flush(struct client *c)
{
	struct client_group *g = c->group;
	struct bk_buf *out;

	if (g == NULL)
		return;
	for (size_t i = 0; i < g->n; i++)
		if ((out = client_out(g->members[i])) != NULL &&
		    bk_buf_put(out, bk_buf_head(&g->out),
			bk_buf_len(&g->out)) == -1)
			abort();
	bk_buf_fini(&g->out);
}

bool
client_compresses(const struct client *c, size_t size)
{
	(void)size;
	return (c->compresses);
}

void
client_flush_messages(struct client *c, size_t start)
{
	(void)start;
	client_flush(c);
}

bool
client_full(const struct client *c)
{
	return (c->was_full ||
	    (c->output_limit != 0 && bk_buf_len(&c->out) > c->output_limit));
}

struct client_streams *
client_streams(struct client *c)
{
	return (&c->attached);
}

static void
hang_up(void *arg)
{
	struct client *c = arg;

	if (!c->gone) {
		deliver_client_closed(c);
		repl_source_client_closed(c);
		worker_closed(c, c->ended);
	}
	c->gone = true;
}

static void
end_connection(struct client *c)
{
	if (!c->ended && !c->gone)
		sim_event_set(c->rig->c->sim, &c->end, 0, hang_up, c);
	c->ended = true;
}

void
client_end(struct client *c, const char *why)
{
	(void)why;
	if (c->rig != NULL)
		end_connection(c);
	for (size_t i = 0; c->group != NULL && i < c->group->n; i++)
		end_connection(c->group->members[i]);
}

struct client *
client_new_group(struct client_group *g)
{
	struct client *c = rig_connect(NULL);

	c->group = g;
	return (c);
}

void
client_close_group(struct client *c)
{
	bk_buf_fini(&c->group->out);
	c->group = NULL;
	c->gone = true;
	client_unref(c);
}

struct client_group *
client_group(const struct client *c)
{
	return (c->group);
}

bool
client_is_awaited(const struct client *c)
{
	return (c->refs > 1);
}

bool
client_is_gone(struct client *c)
{
	return (client_out(c) == NULL);
}

const char *
client_subscribe_grant(struct client *c, size_t index)
{
	if (index > 0)
		return (NULL);
	return (c->only_topic != NULL ? c->only_topic : "");
}

bool
client_may_subscribe(struct client *c, struct bk_bytes topic)
{
	return (c->only_topic == NULL ||
	    bk_bytes_equal(topic, bk_text_bytes(c->only_topic)));
}

void
client_probe(struct client *c)
{
	if (c->vanished && !c->ended && !c->gone && !c->end.queued)
		sim_event_set(c->rig->c->sim, &c->end, 3 * BK_SECOND, hang_up,
		    c);
}

void
client_respond(struct client *c, const struct bk_hub_response *r)
{
	struct bk_buf *out = client_out(c);

	if (out != NULL && bk_hub_response_encode(r, out) == -1)
		abort();
	client_flush(c);
}

void
client_explain_delay(struct client *c, const char *why)
{
	client_respond_code(c, 0, BK_HUB_UNEXPECTED, why);
}

void
client_respond_code(struct client *c, uint64_t txn_id, enum bk_hub_code code,
    const char *text)
{
	client_respond(c,
	    &(struct bk_hub_response){.code = code,
		.txn_id = txn_id,
		.text = rig_text(text == NULL ? "" : text)});
}

/* The client's side of a connection. */

struct client *
rig_connect(struct rig *r)
{
	struct client *c = sim_checked(calloc(1, sizeof(*c)));

	c->rig = r;
	c->refs = 1;
	c->last = &c->first;
	client_streams_init(&c->attached);
	bk_buf_init(&c->out);
	return (c);
}

void
rig_close(struct client *c)
{
	hang_up(c);
	client_unref(c);
}

uint64_t
rig_send(struct client *c, struct bk_hub_request r)
{
	struct bk_buf frame;
	struct bk_hub_request decoded;
	enum bk_status status;
	uint8_t *payload;
	size_t len;

	r.txn_id = ++c->txn_id;
	if (c->ended || c->gone)
		return (r.txn_id);
	bk_buf_init(&frame);
	if (bk_hub_request_encode(&r, &frame) == -1)
		abort();
	/*
	 * Pass the shard a copy of the payload that is freed right after the
	 * call. The sanitizers then catch a shard that keeps a pointer into it.
	 */
	len = bk_buf_len(&frame) - sizeof(uint32_t);
	payload = sim_checked(malloc(len));
	memcpy(payload, bk_buf_head(&frame) + sizeof(uint32_t), len);
	bk_buf_fini(&frame);
	status = bk_hub_request_decode(payload, len, &decoded);
	if (status != BK_OK)
		client_respond_code(c, r.txn_id, BK_HUB_MALFORMED, NULL);
	else
		shard_request(c->rig->shard, c, &decoded);
	free(payload);
	return (r.txn_id);
}

void
rig_read(struct client *c)
{
	struct rig_frame *f;
	size_t len;

	c->was_full = client_full(c);
	while (bk_buf_len(&c->out) > 0) {
		len = bk_be32_get(bk_buf_head(&c->out));
		bk_buf_consume(&c->out, sizeof(uint32_t));
		f = sim_checked(calloc(1, sizeof(*f) + len));
		memcpy(f->bytes, bk_buf_head(&c->out), len);
		bk_buf_consume(&c->out, len);
		if (bk_hub_response_decode(f->bytes, len, &f->r) != BK_OK)
			sim_fail(c->rig->c,
			    "the hub sent a frame that is not a valid "
			    "response");
		*c->last = f;
		c->last = &f->next;
	}
	if (c->was_full && !c->gone) {
		c->was_full = false;
		deliver_client_drained(c);
		worker_resume(c);
		repl_source_client_drained(c);
	}
}

static struct rig_frame *
take(struct client *c, int64_t timeout)
{
	int64_t until = sim_now(c->rig->c->sim) + timeout;
	struct rig_frame *f;

	for (rig_read(c); c->first == NULL && sim_now(c->rig->c->sim) < until;
	     rig_read(c))
		rig_advance(c->rig, BK_MS);
	if ((f = c->first) != NULL && (c->first = f->next) == NULL)
		c->last = &c->first;
	return (f);
}

struct rig_frame *
rig_next(struct client *c)
{
	return (take(c, 10 * BK_SECOND));
}

bool
rig_silent(struct client *c)
{
	struct rig_frame *f = take(c, 2 * BK_SECOND);
	bool silent = f == NULL;

	free(f);
	return (silent);
}
