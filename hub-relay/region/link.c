/*
 * link.c - maintains one connection to a hub of a remote region. The link
 * regularly asks which hub owns each shard. That request also serves as a
 * heartbeat. On a slow line, its response waits behind other data, so any transfer
 * shows that the link works.
 */
#include "hub-relay/region/links_impl.h"

#include "base/xalloc.h"
#include "hub-relay/core/region_wire.h"
#include "hub-relay/region/link_reason.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#define QUERY_INTERVAL (2 * BK_SECOND)
#define SILENCE (30 * BK_SECOND)
#define DIAL_LIMIT (10 * BK_SECOND)
#define PAUSE_MIN (100 * BK_MS)
#define PAUSE_MAX (5 * BK_SECOND)

static const struct bk_conn_config config = {
    .max_frame = BK_HUB_FRAME_MAX,
    /* The output buffer needs no limit. This hub sends little more than the
     * names of the topics that it wants, so its number of topics bounds the
     * buffer. */
    .out_high = SIZE_MAX,
};

/* Close the connection and schedule a reconnect. The reason `what` is copied
 * first, because it may be freed with the connection. */
static void
lost(struct link *k, const char *what)
{
	char *why = what != NULL ? xstrdup(what) : NULL;

	bk_dialer_close(&k->dialer);
	bk_dialer_back_off(&k->dialer);
	k->is_paused = k->is_stale = false;
	links_down(k, why);
	free(why);
}

static bool
dispatch(void *arg, struct bk_bytes payload)
{
	struct link *k = arg;
	struct bk_hub_response r;

	bk_dialer_reset(&k->dialer);
	return (
	    bk_hub_response_decode(payload.data, payload.len, &r) == BK_OK &&
	    ((r.forbidden && bk_conn_end_if_outdated(k->dialer.conn)) ||
		links_receive(k, &r)));
}

static bool
on_frame(void *arg, uint8_t *payload, size_t len)
{
	struct link *k = arg;

	return (bk_hub_codec_receive(&k->rl->links->codec,
	    (struct bk_bytes){payload, len}, dispatch, k));
}

static void
on_end(void *arg, enum bk_conn_end why, const char *what)
{
	struct link *k = arg;

	if (k->is_refused)
		what = LINK_DENIED;
	else if (why == BK_CONN_CLOSED)
		what = LINK_BAD_RESPONSE;
	lost(k, what);
}

static const struct bk_conn_events events = {.frame = on_frame, .end = on_end};

static void
query_owners(struct link *k, int64_t now)
{
	const struct region_msg us = {
	    .region = bk_text_bytes(k->rl->links->hub->region.name)};
	struct bk_hub_request r = {.type = BK_HUB_REQ_OWNERS,
	    .compression = bk_hub_codec_offer(&k->rl->links->codec,
		bk_conn_fd(k->dialer.conn))};
	struct bk_buf relay = {0};

	k->queried = now;
	region_msg_put(&us, &relay);
	r.relay = bk_buf_content(&relay);
	link_send(k, &r);
	bk_buf_fini(&relay);
}

/* On a slow line, acknowledgements wait behind the data that is arriving. The kernel
 * must not take their delay for a dead peer; link_tick() decides that. */
static void
lift_kernel_timeout(const struct link *k)
{
	const unsigned none = 0;

	(void)setsockopt(bk_conn_fd(k->dialer.conn), IPPROTO_TCP,
	    TCP_USER_TIMEOUT, &none, sizeof(none));
}

static void
on_dialed(void *arg, int error)
{
	struct link *k = arg;

	if (error != 0) {
		lost(k, bk_dial_strerror(error));
		return;
	}
	lift_kernel_timeout(k);
	k->is_wrong = k->is_refused = false;
	k->progressed = bk_clock_now();
	query_owners(k, k->progressed);
}

static const struct bk_dialer_config dialer_config = {
    .conn = &config,
    .events = &events,
    .dialed = on_dialed,
    .timeout = DIAL_LIMIT,
    .pause_min = PAUSE_MIN,
    .pause_max = PAUSE_MAX,
};

/* Return true if bytes have arrived since the last call, or if a backlog of output
 * has shrunk. A single heartbeat does not count, because the kernel of a frozen hub
 * accepts it too. */
static bool
has_progressed(struct link *k)
{
	uint64_t mark = k->input_mark;
	size_t unsent = k->unsent;
	struct bk_conn_progress progress = bk_conn_progress(k->dialer.conn);

	k->input_mark = progress.received;
	k->unsent = progress.undelivered;
	return (k->input_mark != mark || (k->unsent > 0 && k->unsent < unsent));
}

void
link_tick(struct link *k, int64_t now, bool wanted)
{
	if (k->dialer.conn != NULL && has_progressed(k))
		k->progressed = now;
	if (k->dialer.conn == NULL) {
		if (wanted && k->dialer.dial == NULL && now >= k->dialer.due &&
		    bk_dialer_connect_address(&k->dialer, k->address) == -1)
			lost(k, LINK_BAD_ADDRESS);
	} else if (!wanted) {
		lost(k, NULL);
	} else if (now - k->progressed > SILENCE && !k->is_paused) {
		lost(k, LINK_SILENT);
	} else if (now - k->queried >= QUERY_INTERVAL) {
		query_owners(k, now);
	}
}

void
link_send(struct link *k, const struct bk_hub_request *r)
{
	/* If encoding fails, close the connection rather than silently lose a
	 * request. */
	if (bk_hub_request_encode(r, bk_conn_out(k->dialer.conn)) == -1)
		bk_conn_finish(k->dialer.conn);
	else
		bk_conn_flush(k->dialer.conn);
}

struct link *
link_get(struct region_links *rl, struct bk_bytes address)
{
	struct link *k;

	TAILQ_FOREACH(k, &rl->hubs, next)
		if (bk_bytes_equal(bk_text_bytes(k->address), address))
			return (k);
	k = xcalloc(1, sizeof(*k));
	k->address = xstrndup((const char *)address.data, address.len);
	if (strlen(k->address) < 6) {
		free(k->address);
		free(k);
		return (NULL);
	}
	k->rl = rl;
	k->dialer.loop = rl->links->hub->runtime->loop;
	k->dialer.config = &dialer_config;
	k->dialer.arg = k;
	k->dialer.security = (struct bk_security){
	    .trust = rl->links->hub->trust,
	    .envelope = &bk_hub_envelope,
	    .name = rl->remote->name,
	    .strict = true,
	};
	TAILQ_INSERT_TAIL(&rl->hubs, k, next);
	return (k);
}

void
link_free(struct link *k)
{
	TAILQ_REMOVE(&k->rl->hubs, k, next);
	bk_dialer_close(&k->dialer);
	free(k->address);
	free(k);
}
