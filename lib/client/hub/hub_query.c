/* hub_query.c - the blocking form of bk_hub_send_query(). */
#include "client/hub/hub_query.h"

#include "client/hub/hub_impl.h"
#include "env/fiber.h"

#include <errno.h>

struct pending {
	struct bk_hub_reply *reply;
	struct bk_event responded;
};

static void
on_response(void *arg, enum bk_status status, const struct bk_hub_response *r)
{
	struct pending *p = arg;

	if (r != NULL)
		p->reply->code = r->code;
	if (r != NULL && status == BK_OK) {
		p->reply->last = r->last;
		p->reply->finished = r->finished;
		if (r->result.len > 0 &&
		    bk_buf_put(&p->reply->result, r->result.data,
			r->result.len) == -1)
			status = BK_ENOMEM;
	}
	bk_event_complete(&p->responded, status);
}

enum bk_status
bk_hub_query_wait(struct bk_hub *h, const struct bk_hub_request *request,
    struct bk_hub_reply *reply)
{
	struct pending p = {.reply = reply};

	*reply = (struct bk_hub_reply){.code = BK_HUB_OK};
	if (bk_hub_send_query(h, NULL, request, on_response, &p) == -1)
		return (errno == EMSGSIZE ? BK_ETOOBIG : BK_ENOMEM);
	return (bk_event_wait(bk_loop_env(h->loop), &p.responded, BK_FOREVER));
}
