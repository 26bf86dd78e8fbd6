/*
 * batchread.c - handles BATCH_READ, which returns consecutive entries up to a
 * count limit and a size limit.
 *
 * The first entry is returned whatever its size. If it cannot be read, the
 * status is the one that READ would return. The batch ends without an error at
 * the first later entry that is absent, unreadable or over a limit.
 */
#include "bk-bookied/server/client.h"
#include "bk-bookied/server/request.h"

#include "base/xalloc.h"

#include <stdlib.h>

/* The response header counts as this many bytes toward the size limit of a
 * BATCH_READ response. This is the length of the longest possible header. */
#define RESPONSE_HEADER 36
#define ENTRY_HEAD 4

struct batchread {
	struct client *client;
	struct bk_request req;
	/* Journal position that must be durable before the response is sent. */
	uint64_t position;
	/* Next entry id to read; -1 selects the last stored entry. */
	int64_t next;
	int64_t left; /* How many more entries the response may include. */
	size_t size;  /* Size of the response so far. */
	size_t limit;
	struct bk_buf body;
	/* Bytes of this response that are included in server.queued_bytes. */
	size_t counted;
	/* The result of reading the first entry, which becomes the status of
	 * the response. */
	enum bk_status status;
};

static void batchread_continue(struct batchread *b);

static void
batchread_free(struct batchread *b)
{
	b->client->server->queued_bytes -= b->counted;
	b->client->assembling -= b->counted;
	bk_buf_fini(&b->body);
	free(b);
}

static void
batchread_respond(struct batchread *b)
{
	struct client *c = b->client;
	uint64_t required = response_position(c, &b->req);
	struct bk_response resp;

	if (required > b->position)
		b->position = required;
	bk_response_to(&b->req, b->status, &resp);
	if (b->status == BK_OK) {
		resp.present |= BK_RESP_BODY;
		resp.body.data = bk_buf_head(&b->body);
		resp.body.len = bk_buf_len(&b->body);
		respond_body(c, &resp, b->position, free, b->body.data);
		bk_buf_init(&b->body); /* respond_body() now owns the data. */
	} else
		respond(c, &resp, b->position);
	batchread_free(b);
}

/* Append an entry to the response, and release the entry. Return whether
 * another entry should be read. */
static bool
batchread_append(struct batchread *b, struct store_entry *entry)
{
	size_t more = ENTRY_HEAD + entry->bytes.len;
	bool is_first = bk_buf_len(&b->body) == 0;
	bool is_taken;

	overload_limit_read(b->client, entry);
	is_taken =
	    entry->status == BK_OK && (is_first || b->size + more <= b->limit);
	if (is_first)
		b->status = entry->status;
	if (is_taken) {
		xbuf_put_u32(&b->body, (uint32_t)entry->bytes.len);
		xbuf_put(&b->body, entry->bytes.data, entry->bytes.len);
	}
	if (is_taken) {
		b->counted += more;
		b->client->assembling += more;
		b->client->server->queued_bytes += more;
	}
	store_entry_release(entry);
	if (!is_taken || --b->left == 0 || b->next == INT64_MAX)
		return (false);
	b->size += more;
	b->next++;
	return (true);
}

static void
batchread_on_entry(void *arg, struct store_entry *entry)
{
	struct batchread *b = arg;
	struct client *c = b->client;

	client_read_finished(c);
	if (!client_can_respond(c)) {
		store_entry_release(entry);
		batchread_free(b);
	} else if (batchread_append(b, entry))
		batchread_continue(b);
	else
		batchread_respond(b);
	client_account(c);
	client_check_close(c);
}

static void
batchread_continue(struct batchread *b)
{
	struct client *c = b->client;
	bool urgent =
	    (b->req.flags & (BK_REQ_FENCE | BK_REQ_HIGH_PRIORITY)) != 0;
	struct store_entry entry;

	do {
		if (!store_read(c->server->store, b->req.ledger_id, b->next,
			urgent, &entry, batchread_on_entry, b)) {
			client_read_started(c);
			return;
		}
	} while (batchread_append(b, &entry));
	batchread_respond(b);
}

static size_t
size_limit(int64_t requested)
{
	if (requested < 0)
		return (0);
	return (requested < BK_FRAME_MIN ? (size_t)requested : BK_FRAME_MIN);
}

enum served
batch_read(struct client *c, const struct bk_request *req)
{
	struct batchread *b;
	uint64_t position;
	enum bk_status status;

	c->server->counts.reads++;
	if (req->entry_id < -1) {
		respond_status(c, req, BK_EBADREQ, 0);
		return (SERVED);
	}
	status = fence_if_requested(c, req, &position);
	if (status != BK_OK) {
		respond_status(c, req, status, position);
		return (SERVED);
	}
	b = xmalloc(sizeof(*b));
	*b = (struct batchread){
	    .client = c,
	    .req = *req,
	    .position = position,
	    .next = req->entry_id,
	    .left = req->max_count > 0 ? req->max_count : INT64_MAX,
	    .size = RESPONSE_HEADER,
	    .limit = size_limit(req->max_size),
	};
	bk_buf_init(&b->body);
	/* Entry id -1 selects the last entry, so only one is read. */
	if (req->entry_id == -1)
		b->left = 1;
	batchread_continue(b);
	return (SERVED);
}
