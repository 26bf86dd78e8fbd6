/* backward.c - steps back through a log's list of ledgers, and reads each ledger's metadata. */
#include "bk-add/writer/append/backward.h"

#include "client/ledger/parked.h"

void
backward_open(struct backward *b, struct bk_runtime *s, const char *name,
    enum deleted_ledger deleted)
{
	*b = (struct backward){.s = s,
	    .deleted = deleted,
	    .at.position = UINT64_MAX};
	bk_ledger_meta_init(&b->meta);
	b->status = bk_named_log_reader_open(&s->client, name, &b->log);
}

static void
release_ledger(struct backward *b)
{
	bk_ledger_meta_fini(&b->meta);
	bk_reader_free(b->reader);
	b->reader = NULL;
}

static bool
step(struct backward *b)
{
	enum bk_status status;

	release_ledger(b);
	if (b->status != BK_OK)
		return (false);
	status = bk_named_log_reader_previous(b->log, &b->at);
	if (status != BK_ENOENTRY)
		b->status = status;
	b->is_last =
	    b->at.position + 1 == bk_named_log_reader_chain(b->log)->count;
	return (status == BK_OK);
}

/* Record the result of reading the current ledger, and return whether that succeeded. */
static bool
note_result(struct backward *b, enum bk_status status)
{
	if (status != BK_ENOLEDGER || b->deleted == DELETED_IS_ERROR)
		b->status = status;
	return (status == BK_OK);
}

bool
backward_next(struct backward *b)
{
	while (step(b))
		if (note_result(b,
			bk_ledger_read(&b->s->tree, b->at.ledger_id,
			    BK_NO_WATCH, &b->meta, NULL))) {
			b->is_parked = bk_parked_view_closed(&b->meta);
			return (true);
		}
	return (false);
}

bool
backward_next_reader(struct backward *b, const struct bk_password *password)
{
	while (step(b))
		if (note_result(b,
			bk_reader_open(&b->s->client, b->at.ledger_id, password,
			    &b->reader)))
			return (true);
	return (false);
}

enum bk_status
backward_close(struct backward *b)
{
	release_ledger(b);
	bk_named_log_reader_free(b->log);
	return (b->status);
}
