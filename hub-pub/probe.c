/*
 * probe.c - tests a topic end to end (--probe). The test creates a temporary
 * subscription, publishes a unique message and times its delivery.
 */
#include "hub-pub/message.h"
#include "hub-pub/publish.h"

#include "base/log/log.h"
#include "client/hub/hub_encrypt.h"
#include "config/opt/opt.h"
#include "connect/runtime.h"
#include "env/fiber.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>

#define TIMEOUT (10 * BK_SECOND)

struct probe {
	const struct options *o;
	struct bk_hubs *hubs;
	struct bk_bytes topic;
	struct bk_buf header;
	/* Body of the test message: "probe " and 32 random hex digits. */
	char text[48];
	/* when the test message was sent and received, in monotonic ns, or 0 */
	int64_t sent, received;
	struct bk_event ended;
};

static void
finish(struct probe *p, enum bk_status status)
{
	bk_event_complete(&p->ended, status);
}

static void
on_published(void *arg, void *tag, enum bk_status status, uint64_t id)
{
	(void)tag;
	(void)id;
	if (status != BK_OK)
		finish(arg, status);
}

static void
on_ready(void *arg, enum bk_status status,
    const struct bk_hub_response *response)
{
	struct probe *p = arg;
	struct message m = {
	    .topic = p->topic,
	    .body = bk_text_bytes(p->text),
	    .header = {p->header.data, bk_buf_len(&p->header)},
	};

	(void)response;
	p->sent = bk_clock_now();
	if (status != BK_OK)
		finish(p, status);
	else if (message_encrypt(p->o, &m) == -1 ||
	    bk_hub_publish(p->hubs->hub, m.topic, m.body, m.header, NULL) == -1)
		finish(p, BK_ENOMEM);
}

static bool
on_message(void *arg, const struct bk_hub_response *delivery)
{
	struct probe *p = arg;
	struct bk_hub_message m = delivery->message;

	if (bk_hub_decrypt(p->o->keyring, p->topic, &m) == BK_OK &&
	    bk_bytes_equal(bk_text_bytes(p->text), m.body)) {
		p->received = bk_clock_now();
		finish(p, BK_OK);
	}
	return (true);
}

static void
on_ended(void *arg, enum bk_status status)
{
	finish(arg, status);
}

static const struct bk_hub_sub_events sub_events = {
    .ready = on_ready,
    .message = on_message,
    .ended = on_ended,
};

/* The header names the temporary subscription, which alone gets the message. */
static int
build_header(struct probe *p)
{
	struct bk_buf map = {0};
	const bool ok = bk_hub_map_put(&map, bk_text_bytes("probe"),
			    bk_text_bytes(p->text)) == 0 &&
	    bk_hub_header_put(&p->header, bk_buf_content(&map)) == 0 &&
	    (p->o->keyring == NULL ||
		bk_hub_header_put_encrypted(&p->header) == 0);

	bk_buf_fini(&map);
	return (ok ? 0 : -1);
}

/* Subscribe, publish the test message and wait for it to arrive. */
static enum bk_status
run(struct probe *p)
{
	const struct bk_hub_sub_params params = {
	    .topic = p->topic,
	    .subscriber = bk_text_bytes(p->text),
	    .mode = BK_HUB_CREATE_OR_ATTACH,
	    .flags = BK_SUB_LIVE,
	};
	struct bk_hub_sub *sub =
	    bk_hub_subscribe(p->hubs->hub, &params, &sub_events, p);
	enum bk_status status;

	if (sub == NULL)
		return (BK_ENOMEM);
	status = bk_event_wait(bk_loop_env(p->hubs->loop), &p->ended, TIMEOUT);
	bk_hub_sub_free(sub);
	return (status);
}

int
probe(const struct options *o)
{
	const struct bk_hub_events events = {.published = on_published};
	struct probe p = {.o = o};
	uint8_t random[16];
	char hex[2 * sizeof(random) + 1];
	enum bk_status status;

	randombytes_buf(random, sizeof(random));
	(void)sodium_bin2hex(hex, sizeof(hex), random, sizeof(random));
	(void)snprintf(p.text, sizeof(p.text), "probe %s", hex);
	p.topic = bk_text_bytes(o->topic);
	status = bk_hubs_open(&o->hubs, &events, &p, &p.hubs);
	if (status != BK_OK)
		return (bk_status_exit(status));
	bk_hub_set_publish_flags(p.hubs->hub, BK_PUB_PROBE);
	if (build_header(&p) == -1)
		status = BK_ENOMEM;
	else
		status = run(&p);
	if (status != BK_OK)
		bk_log(BK_LOG_ERROR, "%s: %s", o->topic,
		    bk_hubs_status_text(p.hubs, status));
	bk_hubs_close(p.hubs);
	bk_buf_fini(&p.header);
	if (status != BK_OK)
		return (1);
	printf("%.3f\n", (double)(p.received - p.sent) / (double)BK_MS);
	return (bk_close_stdout());
}
