/* hub_restored.c - tests which requests the hub client repeats after a restore. */
#include "client/hub/hub_consumer.h"
#include "client/hub/hub_impl.h"
#include "t/lib/fixtures/fakehub_client.h"

static unsigned sent_type, received;
static bool responds, is_done;
static enum bk_status result;

static bool
serve_query(struct fake_conn *g, const struct bk_hub_request *q)
{
	if (q->type != sent_type)
		return (q->type != BK_HUB_REQ_OWNERS &&
		    q->type != BK_HUB_REQ_SUBSCRIBE);
	received++;
	if (responds)
		respond_code(g, q, BK_HUB_OK, NULL);
	return (true);
}

static void
on_done(void *arg, enum bk_status status, const struct bk_hub_response *r)
{
	(void)arg;
	(void)r;
	result = status;
	is_done = true;
}

static bool
has_arrived(const void *arg)
{
	(void)arg;
	return (received > 0);
}

static bool
is_set(const void *flag)
{
	return (*(const bool *)flag);
}

/* Send a request that gets no response. The hub then restarts with this restore id. */
static void
interrupt(struct bk_hub_request q, uint64_t restore_id)
{
	q.topic = text("t");
	q.subscriber = text("s");
	sent_type = q.type;
	received = 0;
	responds = is_done = false;
	region_restore_id = 1;
	begin(false, &(struct bk_hub_config){0});
	if (bk_hub_request_topic(hub, &q, on_done, NULL) == NULL ||
	    !until(has_arrived, NULL))
		errx(1, "the request has not arrived");
	region_restore_id = restore_id;
	responds = true;
	for (int i = 0; i < HUBS; i++)
		drop_conns(&hubs[i]);
	if (!until(is_set, &is_done))
		errx(1, "the request has not ended");
	end();
}

static void
is_failed(struct bk_hub_request q, const char *what)
{
	interrupt(q, 2);
	ok(result == BK_ERESTORED && received == 1, "%s is not repeated", what);
}

static void
is_repeated(struct bk_hub_request q, uint64_t restore_id, const char *what)
{
	interrupt(q, restore_id);
	ok(result == BK_OK && received == 2, "%s is repeated", what);
}

static void
test_collected_outcomes(void)
{
	static const struct bk_hub_sub_events events = {.ready = on_done};
	struct bk_hub_sub *s;

	tap_case("a restore discards the outcomes that have not been sent yet");
	is_done = false;
	region_restore_id = 1;
	begin(false, &(struct bk_hub_config){0});
	s = bk_hub_subscribe(hub,
	    &(struct bk_hub_sub_params){.topic = text("t"),
		.subscriber = text("s"),
		.mode = BK_HUB_CREATE_OR_ATTACH},
	    &events, NULL);
	if (s == NULL || !until(is_set, &is_done))
		errx(1, "cannot subscribe");
	s->keeps_jobs = true;
	(void)bk_hub_report(s,
	    &(struct bk_hub_outcome){.id = 1, .kind = BK_OUTCOME_DONE});
	ok(bk_buf_len(&hub->consumer.outcomes) > 0, "the outcome is collected");
	s->route->link->restore_id = 2;
	bk_hub_restore_apply(s->route->link, false);
	is_int(bk_buf_len(&hub->consumer.outcomes), 0, "no outcome remains");
	bk_hub_sub_free(s);
	end();
}

int
main(void)
{
	const struct bk_hub_request close = {.type = BK_HUB_REQ_CLOSE,
	    .sub_flags = BK_SUB_EXTENDED};
	struct bk_hub_request acknowledging = close, reporting = close;

	intercept = serve_query;
	acknowledging.consumed = 7;
	reporting.outcomes = text("outcomes");

	tap_case("a request that names messages fails after a restore");
	is_failed(acknowledging, "an acknowledgement");
	is_failed(reporting, "an outcome");
	is_failed((struct bk_hub_request){.type = BK_HUB_REQ_STEER}, "STEER");
	is_failed((struct bk_hub_request){.type = BK_HUB_REQ_REQUEUE},
	    "REQUEUE");
	is_failed((struct bk_hub_request){.type = BK_HUB_REQ_CANCEL}, "CANCEL");

	tap_case("other requests survive a restore, and all survive a restart");
	is_repeated(close, 2, "a plain CLOSE");
	is_repeated(acknowledging, 1, "an acknowledgement");
	test_collected_outcomes();
	return (tap_done());
}
