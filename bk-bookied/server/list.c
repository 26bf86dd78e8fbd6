/*
 * list.c - handles LIST requests, which return the ids of a ledger's entries
 * that this bookie stores, or the disk space that those entries use.
 */
#include "bk-bookied/server/client.h"
#include "bk-bookied/server/request.h"

#include "base/xalloc.h"

#include <stdlib.h>

struct list {
	struct client *client;
	struct bk_request req;
};

static void
encode(struct bk_availability *a, const struct bk_run *runs, size_t n)
{
	size_t i;

	xcheck(bk_availability_init(a));
	for (i = 0; i < n; i++)
		xcheck(bk_availability_add(a, runs[i].first, runs[i].last));
}

/* The list of a ledger in limbo is sent with an error status, so that no client
 * concludes that the other entries never existed. */
static void
respond_list(struct client *c, const struct bk_request *req,
    enum bk_status status, const struct bk_run *runs, size_t n)
{
	struct bk_availability entries;
	struct bk_response resp;

	bk_response_to(req, status == BK_OK ? BK_OK : BK_EIO, &resp);
	encode(&entries, runs, n);
	resp.body = bk_availability_finish(&entries);
	xcheck(resp.body.data == NULL);
	resp.present |= BK_RESP_BODY;
	respond(c, &resp, response_position(c, req));

	bk_availability_fini(&entries);
}

static void
list_arrived(void *arg, enum bk_status status, const struct bk_run *runs,
    size_t n)
{
	struct list *l = arg;
	struct client *c = l->client;

	client_read_finished(c);
	if (!client_can_respond(c))
		;
	else if (status == BK_OK || status == BK_EUNKNOWNSTATE)
		respond_list(c, &l->req, status, runs, n);
	else if (status == BK_ENOMEM)
		respond_status(c, &l->req, BK_EIO, 0);
	else
		respond_status(c, &l->req, status,
		    response_position(c, &l->req));
	free(l);
	client_check_close(c);
}

static void
respond_usage(struct client *c, const struct bk_request *req)
{
	struct bk_response resp;

	bk_response_to(req, BK_OK, &resp);
	resp.present |= BK_RESP_TOTAL;
	resp.total_space =
	    (int64_t)store_ledger_bytes(c->server->store, req->ledger_id);
	respond(c, &resp, 0);
}

enum served
list_entries(struct client *c, const struct bk_request *req)
{
	struct list *l;

	if ((req->flags & BK_REQ_USAGE) != 0) {
		respond_usage(c, req);
		return (SERVED);
	}
	l = xmalloc(sizeof(*l));
	*l = (struct list){.client = c, .req = *req};
	c->server->counts.reads++;
	client_read_started(c);
	store_list_checked(c->server->store, req->ledger_id, list_arrived, l);
	return (SERVED);
}
