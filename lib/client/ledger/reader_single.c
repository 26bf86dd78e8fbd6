/* reader_single.c - reads one entry from one bookie, to check that replica. */
#include "client/ledger/reader_impl.h"

#include <stdlib.h>

struct bk_single_read {
	LIST_ENTRY(bk_single_read) link;
	struct bk_reader *reader;
	struct bk_replica *replica;
	int64_t entry_id;
	uint64_t ticket;
	int tries;
	struct bk_timer *begin;
	bk_single_read_cb *cb;
	void *arg;
};

static void
free_read(struct bk_single_read *single)
{
	struct bk_env *env = single->reader->c->env;

	bk_env_cancel(env, &single->ticket);
	bk_env_timer_free(env, single->begin);
	LIST_REMOVE(single, link);
	free(single);
}

void
bk_single_reads_free(struct bk_reader *r)
{
	struct bk_single_read *single;

	while ((single = LIST_FIRST(&r->single_reads)) != NULL)
		free_read(single);
}

static void
finish(struct bk_single_read *single, enum bk_status status,
    struct bk_read_entry *entry)
{
	bk_single_read_cb *cb = single->cb;
	void *arg = single->arg;

	entry->bookie = single->replica->id;
	single->ticket = 0;
	free_read(single);
	cb(arg, status, entry);
}

static void
on_response(void *arg, const struct bk_response *resp)
{
	struct bk_single_read *single = arg;
	struct bk_reader *r = single->reader;
	struct bk_read_entry entry = {.entry_id = single->entry_id};
	enum bk_status status = resp->status;

	single->ticket = 0;
	if (status == BK_ETOOMANY && ++single->tries <= BK_AIMD_RETRIES) {
		r->c->env->ops->timer_set(single->begin,
		    bk_aimd_backoff(single->tries));
		return;
	}
	if (status == BK_OK)
		status = bk_entry_verify(&r->digester, resp->body, r->ledger_id,
		    single->entry_id, &entry.header, &entry.payload);
	finish(single, status, &entry);
}

/* Send the read. This is a timer callback, so that an immediate failure is not
 * reported from inside bk_reader_read_from(). */
static void
send_read(void *arg)
{
	struct bk_single_read *single = arg;
	struct bk_reader *r = single->reader;
	struct bk_read_entry entry = {.entry_id = single->entry_id};
	struct bk_request req = {
	    .op = BK_OP_READ,
	    .version = (uint8_t)r->c->wire_version,
	    .ledger_id = r->ledger_id,
	    .entry_id = single->entry_id,
	};

	if (single->replica->peer != NULL)
		single->ticket =
		    r->c->env->ops->send(r->c->env, single->replica->peer, &req,
			r->c->request_timeout, on_response, single);
	if (single->ticket == 0)
		finish(single, BK_EUNREACHABLE, &entry);
}

void
bk_reader_read_from(struct bk_reader *r, const char *bookie, int64_t entry_id,
    bk_single_read_cb *cb, void *arg)
{
	struct bk_read_entry none = {.entry_id = entry_id, .bookie = bookie};
	struct bk_single_read *single;

	if ((single = calloc(1, sizeof(*single))) == NULL) {
		cb(arg, BK_ENOMEM, &none);
		return;
	}
	single->reader = r;
	single->entry_id = entry_id;
	single->cb = cb;
	single->arg = arg;
	LIST_INSERT_HEAD(&r->single_reads, single, link);
	if ((single->replica = bk_reader_replica(r, bookie)) == NULL ||
	    (single->begin = r->c->env->ops->timer_new(r->c->env, send_read,
		 single)) == NULL) {
		free_read(single);
		cb(arg, BK_ENOMEM, &none);
		return;
	}
	r->c->env->ops->timer_set(single->begin, 0);
}
