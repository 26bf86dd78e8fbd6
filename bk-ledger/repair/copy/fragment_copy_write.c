/*
 * fragment_copy_write.c - collects copied entries into batches and writes the
 * batches to the target bookies.
 *
 * The batches in flight stay within the client's budget, and their number shrinks when a
 * target is overloaded.
 */
#include "bk-ledger/repair/copy/fragment_copy_impl.h"

#include "base/xalloc.h"
#include "bk-ledger/repair/copy/repair_space.h"

#include "client/core/add/batch_add.h"
#include "client/core/placement.h"

#include <stdlib.h>
#include <string.h>

#define WINDOW_START 4
#define WINDOW 64
#define WINDOW_BYTES ((size_t)8 * 1024 * 1024)
/* With a rate limit, one batch holds at most 1/RATE_DIVISOR of the bytes that
 * may be written per second. */
#define RATE_DIVISOR 10

/* A pending write of one batch, or of one entry that is too large for a batch,
 * to a target bookie. */
struct copy_write {
	LIST_ENTRY(copy_write) link;
	struct fragment_copy *copy;
	int position;
	int64_t began;
	struct bk_request req;
	struct bk_buf body;
	struct copy_count count;
	struct bk_batch_call *call;
	/* Number of retries of this write. It is reset whenever another write
	 * of the same copy succeeds. */
	int tries;
	int64_t copied;
	struct bk_timer *retry_timer;
};

static void
free_write(struct copy_write *w)
{
	struct fragment_copy *p = w->copy;

	LIST_REMOVE(w, link);
	p->nwrites--;
	p->write_bytes -= bk_buf_len(&w->body);
	bk_batch_cancel(w->call);
	bk_env_timer_free(p->env, w->retry_timer);
	bk_buf_fini(&w->body);
	free(w);
}

static bk_timer_cb send_write;

static bool
schedule_retry(struct copy_write *w, enum bk_status status)
{
	struct fragment_copy *p = w->copy;
	bool busy = status == BK_ETOOMANY;

	if (w->copied != p->result->copied)
		w->tries = 0;
	w->copied = p->result->copied;
	if (!copy_is_transient(status) || p->failure != BK_OK ||
	    ++w->tries > (busy ? BK_AIMD_RETRIES : COPY_RETRIES))
		return (false);
	if (w->retry_timer == NULL)
		w->retry_timer = p->env->ops->timer_new(p->env, send_write, w);
	if (w->retry_timer == NULL)
		return (false);
	p->env->ops->timer_set(w->retry_timer,
	    busy ? bk_aimd_backoff(w->tries) : w->tries * COPY_RETRY_DELAY);
	return (true);
}

static void
write_done(struct copy_write *w, enum bk_status status)
{
	struct fragment_copy *p = w->copy;

	if (status == BK_OK)
		bk_aimd_increase(&p->limit);
	else
		bk_aimd_decrease(&p->limit);
	if (status == BK_OK) {
		p->result->copied += w->count.entries;
		p->result->bytes += w->count.bytes;
		copy_continue(p);
	} else if (schedule_retry(w, status)) {
		return;
	} else {
		p->result->target = p->config.targets[w->position];
		copy_fail(p, status);
	}
	free_write(w);
}

static void
on_response(void *arg, const struct bk_response *resp)
{
	struct copy_write *w = arg;

	w->call = NULL;
	write_done(w, resp->status);
}

static void
send_write(void *arg)
{
	struct copy_write *w = arg;
	struct fragment_copy *p = w->copy;

	w->call = bk_batch_send(p->config.c, p->targets[w->position].peer,
	    &w->req, p->config.c->request_timeout, on_response, w);
	if (w->call == NULL)
		write_done(w, BK_EUNREACHABLE);
}

/* Start the write request that `draft` describes, and take ownership of its
 * body. `built` is 0 if the caller built the body successfully, and -1 if it
 * ran out of memory. */
static void
start_write(struct fragment_copy *p, struct copy_write *draft, int built)
{
	const struct bk_ledger_keys *keys = p->config.ledger;
	struct copy_write *w = built == 0 ? xmalloc(sizeof(*w)) : NULL;

	if (w == NULL) {
		bk_buf_fini(&draft->body);
		copy_fail(p, BK_ENOMEM);
		return;
	}
	*w = *draft;
	w->copy = p;
	w->began = bk_now(p->env);
	w->req.flags = BK_REQ_RECOVERY | BK_REQ_KEY;
	w->req.ledger_id = p->config.ledger_id;
	w->req.master_key = (struct bk_bytes){keys->key, sizeof(keys->key)};
	w->req.body = bk_buf_content(&w->body);
	if (p->targets[w->position].high_priority)
		w->req.flags |= BK_REQ_HIGH_PRIORITY;
	LIST_INSERT_HEAD(&p->writes, w, link);
	p->nwrites++;
	p->write_bytes += w->req.body.len;
	send_write(w);
}

/* Send the buffered entries, if any, to the target bookie for this ensemble
 * position. */
static void
flush_target(struct fragment_copy *p, int position)
{
	struct copy_target *t = &p->targets[position];
	struct copy_write w = {.position = position,
	    .req = {.op = BK_OP_ADD_BATCH, .entry_id = t->builder.header.first},
	    .count = t->count};
	bool compress;

	if (t->builder.header.count == 0)
		return;
	compress = !p->config.c->uncompressed &&
	    !bk_batch_unsupported(p->config.c, t->peer);
	t->count = (struct copy_count){0};
	t->bytes = 0;
	start_write(p, &w,
	    bk_batch_finish(&t->builder, compress ? &p->zstd : NULL, &w.body));
}

void
copy_flush(struct fragment_copy *p)
{
	for (int i = 0; i < p->quorum->ensemble_size; i++)
		flush_target(p, i);
}

static void
ignore_response(void *arg, const struct bk_response *resp)
{
	(void)arg;
	(void)resp;
}

void
copy_write_lac(struct fragment_copy *p)
{
	const struct bk_ledger_keys *keys = p->config.ledger;
	uint8_t packet[BK_LAC_PACKET_MAX];
	struct bk_request req = {
	    .op = BK_OP_WRITE_LAC,
	    .version = 3,
	    .flags = BK_REQ_KEY,
	    .ledger_id = p->config.ledger_id,
	    .lac = p->config.checked->lac,
	    .master_key = {keys->key, sizeof(keys->key)},
	    .body = {packet, 0},
	};

	if (req.lac < 0)
		return;
	req.body.len =
	    bk_lac_encode(&keys->digester, req.ledger_id, req.lac, packet);
	for (int i = 0; i < p->quorum->ensemble_size; i++)
		if (p->targets[i].peer != NULL &&
		    p->config.fragment->members[i].in_limbo)
			(void)p->env->ops->send(p->env, p->targets[i].peer,
			    &req, p->config.c->request_timeout, ignore_response,
			    NULL);
}

int64_t
copy_entry_size(const struct fragment_copy *p, const struct bk_scan_result *r)
{
	return ((int64_t)(BK_ENTRY_HEADER + p->config.ledger->digester.size +
	    r->entry->payload.len));
}

int64_t
copy_batch_limit(const struct fragment_copy *p)
{
	return (p->config.rate > 0 ? p->config.rate / RATE_DIVISOR : INT64_MAX);
}

/* Add an entry to the batch for a target bookie, or send the entry alone if it
 * is too large for a batch. Send the current batch first if it is full, or if
 * the gap between its last entry id and this one is wider than striping alone
 * can cause. */
static void
add_entry(struct fragment_copy *p, int position, const struct bk_batch_entry *e,
    int64_t size, struct copy_count count)
{
	struct copy_target *t = &p->targets[position];

	if (!bk_batch_fits(&t->builder, e) ||
	    e->header.entry_id - t->builder.header.last >
		p->quorum->ensemble_size - p->quorum->write_quorum + 1)
		flush_target(p, position);
	if (e->payload.len > BK_BATCH_PAYLOAD_MAX) {
		struct copy_write w = {.position = position,
		    .req = {.op = BK_OP_ADD,
			.entry_id = e->header.entry_id,
			.time_ms = e->time_ms},
		    .count = count};

		start_write(p, &w, bk_batch_entry_rebuild(e, &w.body));
		return;
	}
	if (bk_batch_add(&t->builder, e) != 0) {
		copy_fail(p, BK_ENOMEM);
		return;
	}
	t->count.entries += count.entries;
	t->count.bytes += count.bytes;
	if ((t->bytes += size) >= copy_batch_limit(p))
		flush_target(p, position);
}

void
copy_write_entry(struct fragment_copy *p, uint64_t positions,
    const struct bk_scan_result *r)
{
	int64_t size = copy_entry_size(p, r);
	struct copy_count count = {1, size};

	for (; positions != 0; positions &= positions - 1) {
		add_entry(p, __builtin_ctzll(positions), r->stored, size,
		    count);
		count = (struct copy_count){0};
	}
}

void
copy_write_batch(struct fragment_copy *p, uint64_t positions,
    const struct bk_scan_result *r, int64_t bytes)
{
	struct copy_count count = {r->batch->count, bytes};

	for (; positions != 0; positions &= positions - 1) {
		struct copy_write w = {.position = __builtin_ctzll(positions),
		    .req = {.op = BK_OP_ADD_BATCH, .entry_id = r->batch->first},
		    .count = count};

		flush_target(p, w.position);
		start_write(p, &w,
		    bk_buf_put(&w.body, r->batch_data, r->batch->size));
		count = (struct copy_count){0};
	}
}

bool
copy_may_write(const struct fragment_copy *p)
{
	for (uint64_t m = p->target_mask; p->nwrites > 0 && m != 0;
	     m &= m - 1) {
		const struct copy_target *t = &p->targets[__builtin_ctzll(m)];

		/* The budget is checked only at the start of a batch. */
		if (t->builder.header.count <= 1 &&
		    !bk_may_upload(p->config.c, t->peer))
			return (false);
	}
	return (p->nwrites < p->limit.now && p->write_bytes < WINDOW_BYTES);
}

int64_t
copy_oldest_write(const struct fragment_copy *p, int position)
{
	int64_t oldest = bk_now(p->env);
	const struct copy_write *w;

	LIST_FOREACH(w, &p->writes, link)
		if (w->position == position && w->began < oldest)
			oldest = w->began;
	return (oldest);
}

void
copy_drop_target(struct fragment_copy *p, int position)
{
	struct copy_write *w, *next;

	LIST_FOREACH_SAFE(w, &p->writes, link, next)
		if (w->position == position)
			free_write(w);
	bk_batch_builder_fini(&p->targets[position].builder);
	p->targets[position] = (struct copy_target){0};
	p->target_mask &= ~(UINT64_C(1) << position);
	p->replaces = false;
	for (int i = 0; i < p->quorum->ensemble_size; i++)
		p->replaces |= p->targets[i].replacement;
}

/* A read-only bookie gets its own entries back only through high-priority adds.
 * Those are exempt from the bookie's limit on repairs, and could use up the space
 * that recoveries need, so the bookie must have ample space. */
static bool
needs_priority(const struct fragment_copy *p, int position)
{
	const struct fragment_copy_config *c = &p->config;
	const char *id = c->targets[position];

	return (!p->targets[position].replacement && !c->background &&
	    !bk_placement_is_writable(c->c, id) &&
	    repair_space_query(c->c, id).spare > repair_space_needed(c->c,
						     c->ledger_id, c->checked,
						     c->fragment));
}

int
copy_targets_init(struct fragment_copy *p)
{
	const struct bk_fragment *f =
	    &p->config.checked->meta
		 .fragments[p->config.fragment->fragment_index];

	p->limit = (struct bk_aimd){WINDOW_START, WINDOW};
	for (int i = 0; i < p->quorum->ensemble_size; i++) {
		const char *id = p->config.targets[i];

		if (id == NULL)
			continue;
		p->targets[i].peer = p->env->ops->peer(p->env, id);
		if (p->targets[i].peer == NULL)
			return (-1);
		p->targets[i].replacement = strcmp(id, f->bookies[i]) != 0;
		p->targets[i].high_priority = needs_priority(p, i);
		p->replaces |= p->targets[i].replacement;
		p->target_mask |= UINT64_C(1) << i;
	}
	return (0);
}

void
copy_targets_fini(struct fragment_copy *p)
{
	struct copy_write *w, *next;

	LIST_FOREACH_SAFE(w, &p->writes, link, next)
		free_write(w);
	for (int i = 0; i < p->quorum->ensemble_size; i++)
		bk_batch_builder_fini(&p->targets[i].builder);
	bk_zstd_fini(&p->zstd);
}
