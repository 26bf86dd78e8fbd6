/* hub_inspect.c - examines a topic through subscriptions that store nothing. */
#include "connect/hub_inspect.h"

#include "env/fiber.h"

#include <sodium.h>
#include <sys/param.h>

#define LENGTH_PREFIX 4

/* One call, which has either a position or a scan. */
struct inspection {
	struct bk_hubs_position *position;
	struct bk_hubs_scan *scan;
	struct bk_hub_sub *sub;
	struct bk_event ended;
};

/* End the call. The inspection may no longer exist afterwards. */
static void
finish(void *arg, enum bk_status status)
{
	struct inspection *i = arg;

	bk_hub_sub_free(i->sub);
	i->sub = NULL;
	bk_event_complete(&i->ended, status);
}

/* Record that the scan has passed `id`. Return true if it goes on. */
static bool
advance(struct inspection *i, uint64_t id)
{
	i->scan->after = MAX(i->scan->after, id);
	if (i->scan->after < i->scan->last)
		return (true);
	finish(i, BK_OK);
	return (false);
}

static enum bk_status
copy_response(const struct bk_hub_response *r, struct bk_hubs_position *p)
{
	if (bk_hub_response_encode(r, &p->frame) == -1)
		return (BK_ENOMEM);
	return (bk_hub_response_decode(bk_buf_head(&p->frame) + LENGTH_PREFIX,
	    bk_buf_len(&p->frame) - LENGTH_PREFIX, &p->at));
}

static void
on_ready(void *arg, enum bk_status status, const struct bk_hub_response *r)
{
	struct inspection *i = arg;

	if (status != BK_OK)
		finish(i, status);
	else if (i->scan == NULL)
		finish(i, copy_response(r, i->position));
	else
		(void)advance(i, r->consumed);
}

static bool
on_message(void *arg, const struct bk_hub_response *delivery)
{
	const struct bk_hub_message *m = &delivery->message;
	struct inspection *i = arg;

	if (m->id > i->scan->last || i->scan->visit(i->scan->arg, m))
		return (advance(i, m->id));
	finish(i, BK_OK);
	return (false);
}

static void
on_skipped(void *arg, uint64_t received, uint64_t last)
{
	(void)received;
	(void)advance(arg, last);
}

/* Subscribe and wait for the end. Without a subscriber, use a temporary one. */
static enum bk_status
inspect(struct bk_hubs *h, struct bk_hub_sub_params p, struct inspection *i,
    int64_t timeout)
{
	static const struct bk_hub_sub_events events = {.ready = on_ready,
	    .message = on_message,
	    .skipped = on_skipped,
	    .ended = finish};
	uint8_t random[16];
	char name[2 * sizeof(random) + 1];
	enum bk_status status;

	if (p.subscriber.len == 0) {
		randombytes_buf(random, sizeof(random));
		(void)sodium_bin2hex(name, sizeof(name), random,
		    sizeof(random));
		p.subscriber = bk_text_bytes(name);
		p.mode = BK_HUB_CREATE_OR_ATTACH;
		p.flags |= BK_SUB_LIVE | BK_SUB_EXISTING;
	}
	if ((i->sub = bk_hub_subscribe(h->hub, &p, &events, i)) == NULL)
		return (BK_ENOMEM);
	status = bk_event_wait(bk_loop_env(h->loop), &i->ended, timeout);
	bk_hub_sub_free(i->sub);
	return (status);
}

enum bk_status
bk_hubs_subscription(struct bk_hubs *h, struct bk_bytes topic,
    struct bk_bytes subscriber, struct bk_hubs_position *p)
{
	const struct bk_hub_sub_params params = {.topic = topic,
	    .subscriber = subscriber,
	    .mode = BK_HUB_ATTACH,
	    .flags = BK_SUB_QUIET};
	struct inspection i = {.position = p};

	*p = (struct bk_hubs_position){0};
	return (inspect(h, params, &i, BK_FOREVER));
}

enum bk_status
bk_hubs_locate(struct bk_hubs *h, struct bk_bytes topic, enum bk_hub_seek seek,
    uint64_t seek_to, struct bk_hubs_position *p)
{
	const struct bk_hub_sub_params params = {.topic = topic,
	    .seek = seek,
	    .seek_to = seek_to,
	    .flags = BK_SUB_QUIET};
	struct inspection i = {.position = p};

	*p = (struct bk_hubs_position){0};
	return (inspect(h, params, &i, BK_FOREVER));
}

enum bk_status
bk_hubs_scan(struct bk_hubs *h, struct bk_hubs_scan *scan)
{
	const struct bk_hub_sub_params params = {.topic = scan->topic,
	    .seek = BK_SEEK_ID,
	    .seek_to = scan->after + 1};
	struct inspection i = {.scan = scan};
	int64_t left = scan->deadline - bk_clock_now();

	if (scan->after >= scan->last)
		return (BK_OK);
	return (left > 0 ? inspect(h, params, &i, left) : BK_ETIMEOUT);
}
