/* upload.c - stores the batches of a file on an ensemble. */
#include "bk-ledger/backup/upload.h"

#include "base/xalloc.h"
#include "client/core/add/batch_add.h"
#include "client/core/aimd.h"
#include "client/core/credentials.h"
#include "env/ahead.h"

#include <stdlib.h>

/* The limits on the requests of one ledger that are in flight. */
#define WINDOW 96
#define WINDOW_BYTES ((size_t)3 * 1024 * 1024)

struct upload {
	struct bk_client *c;
	struct batch_input *in;
	char *const *bookies;
	struct bk_ledger_keys keys;
	struct bk_ahead adds;
	size_t bytes; /* The size of the requests in `adds`. */
	struct bk_batch_builder builder;
	uint64_t *progress;
	const char *failed_bookie;
};

/* One request to one bookie. */
struct upload_add {
	struct bk_ahead_job job;
	struct bk_client *c;
	const char *bookie;
	struct bk_peer *peer;
	struct bk_request request;
	struct bk_buf body;
	struct bk_batch_call *call;
	struct bk_event responded;
};

static void
add_free(struct upload_add *a)
{
	bk_batch_cancel(a->call);
	bk_buf_fini(&a->body);
	free(a);
}

static void
on_response(void *arg, const struct bk_response *response)
{
	struct upload_add *a = arg;

	a->call = NULL;
	bk_event_complete(&a->responded, response->status);
}

static enum bk_status
send_add(void *item)
{
	struct upload_add *a = item;
	enum bk_status status;
	int tries = 0;

	do {
		a->call = bk_batch_send(a->c, a->peer, &a->request,
		    bk_client_sync_timeout(a->c), on_response, a);
		/* The connection's queue is full, so treat the bookie as overloaded. */
		status = BK_ETOOMANY;
		if (a->call != NULL)
			status =
			    bk_event_wait(a->c->env, &a->responded, BK_FOREVER);
	} while (status == BK_ETOOMANY && ++tries <= BK_AIMD_RETRIES &&
	    (status = bk_sleep(a->c->env, bk_aimd_backoff(tries))) == BK_OK);
	return (status);
}

static enum bk_status
await_oldest(struct upload *u)
{
	struct upload_add *a = bk_ahead_first(&u->adds);
	enum bk_status status = bk_ahead_take(&u->adds);

	if (status != BK_OK && status != BK_ECANCELED)
		u->failed_bookie = a->bookie;
	u->bytes -= bk_buf_len(&a->body);
	add_free(a);
	return (status);
}

/* Put the entries of the current batch that belong at this position of the ensemble into the
 * request, which may stay empty. Return 0 or -1. */
static int
fill_request(struct upload *u, int position, struct upload_add *a)
{
	const struct bk_quorum *q = &u->keys.quorum;
	struct batch_input *in = u->in;
	const struct bk_batch_entry *e;

	a->request.op = BK_OP_ADD_BATCH;
	a->request.entry_id =
	    bk_quorum_first_on(q, position, in->header.first, in->header.last);
	if (a->request.entry_id == -1)
		return (0);
	if (q->ensemble_size == q->write_quorum && in->header.count > 1) {
		xbuf_put(&a->body, in->batch.data, in->batch.len);
		return (0);
	}
	if (!batch_input_decode(in))
		return (-1);
	while ((e = bk_batch_next(&in->entries)) != NULL) {
		/* As a batch, the largest entry would exceed the size limit of a request. */
		if (e->payload.len > BK_BATCH_DECODED_MAX) {
			a->request.op = BK_OP_ADD;
			a->request.time_ms = e->time_ms;
			xcheck(bk_batch_entry_rebuild(e, &a->body));
			return (0);
		}
		if ((bk_quorum_write_set(q, e->header.entry_id) >> position &
			1) != 0 &&
		    bk_batch_add(&u->builder, e) != 0)
			return (-1);
	}
	xcheck(bk_batch_finish(&u->builder, &in->zstd, &a->body));
	return (0);
}

static enum bk_status
send_to(struct upload *u, int position)
{
	struct bk_peer *peer =
	    u->c->env->ops->peer(u->c->env, u->bookies[position]);
	enum bk_status status = peer != NULL ? BK_OK : BK_ENOMEM;
	struct upload_add *a;

	while (status == BK_OK && u->adds.count > 0 &&
	    (u->adds.count >= WINDOW || u->bytes >= WINDOW_BYTES ||
		!bk_may_upload(u->c, peer)))
		status = await_oldest(u);
	if (status != BK_OK)
		return (status);
	a = xmalloc(sizeof(*a));
	*a = (struct upload_add){.c = u->c,
	    .bookie = u->bookies[position],
	    .peer = peer,
	    .request = {.flags = BK_REQ_RECOVERY | BK_REQ_KEY,
		.ledger_id = u->in->header.ledger_id,
		.master_key = {u->keys.key, sizeof(u->keys.key)}}};
	if (fill_request(u, position, a) != 0)
		status = BK_ENOMEM;
	if (status != BK_OK || bk_buf_len(&a->body) == 0) {
		add_free(a);
		return (status);
	}
	a->request.body = bk_buf_content(&a->body);
	u->bytes += bk_buf_len(&a->body);
	bk_ahead_start(&u->adds, &a->job, a);
	return (BK_OK);
}

static enum bk_status
send_batch(void *arg)
{
	struct upload *u = arg;
	enum bk_status status = BK_OK;

	for (int i = 0; status == BK_OK && i < u->keys.quorum.ensemble_size;
	     i++)
		status = send_to(u, i);
	*u->progress += u->in->batch.len;
	return (status);
}

enum bk_status
upload_ledger(struct bk_client *c, struct batch_input *in, int64_t id,
    const struct bk_ledger_meta *m, uint64_t *progress,
    const char **failed_bookie)
{
	struct upload u = {.c = c,
	    .in = in,
	    .bookies = m->fragments[0].bookies};
	enum bk_status status = bk_ledger_keys_derive(m, NULL, &u.keys);
	struct upload_add *a;

	u.progress = progress;
	bk_ahead_init(&u.adds, c->env, WINDOW, send_add);
	if (status == BK_OK)
		status = ledger_file_visit(in, id, m, send_batch, &u);
	while (status == BK_OK && u.adds.count > 0)
		status = await_oldest(&u);
	while ((a = bk_ahead_drop(&u.adds)) != NULL)
		add_free(a);
	bk_batch_builder_fini(&u.builder);
	*failed_bookie = u.failed_bookie;
	return (status);
}
