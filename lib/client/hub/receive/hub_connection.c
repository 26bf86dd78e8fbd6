/*
 * hub_connection.c - the connection to one hub: connects, decodes and dispatches
 * frames, and backs off after a failure.
 */
#include "client/hub/hub_impl.h"

#include "base/log/log.h"
#include "wire/hedwig/hedwig_consumer.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#define CONNECT_TIMEOUT (3 * BK_SECOND)
#define PAUSE_MIN (10 * BK_MS)
#define PAUSE_MAX BK_SECOND
/* A connection that ends within this time counts as a failed attempt, which
 * delays the reconnect. */
#define STABLE_TIME (1 * BK_SECOND)
#define KEEPALIVE_SECONDS 5 /* idle seconds before a TCP keepalive probe */
#define NO_TLS \
	"TLS options do not apply to hubs, so use key-file and peers-file"

static const struct bk_conn_config conn_config = {
    /* Accept the same maximum frame size as Apache's clients. */
    .max_frame = 2 * 1024 * 1024,
    .out_high = BK_HUB_OUTPUT_HIGH,
    .frame_timeout = 30 * BK_SECOND,
    /* no timeout, because a busy hub may stop reading for a long time */
    .write_timeout = 0,
};

/* Free a failed or closed connection and set the earliest time to reconnect.
 * There is no delay if the connection had worked for STABLE_TIME. Otherwise the
 * delay grows with each failure. */
static void
link_down(struct bk_hub_link *link, const char *what)
{
	struct bk_hub *h = link->hub;
	int64_t now = bk_clock_now();

	if (what != NULL)
		bk_hub_set_error(h, link, what);
	bk_dialer_close(&link->dialer);
	link->state = BK_LINK_IS_DOWN;
	if (link->responded && now > link->since + STABLE_TIME) {
		bk_dialer_reset(&link->dialer);
	} else {
		free(link->alias);
		link->alias = NULL;
		bk_dialer_back_off(&link->dialer);
	}
	link->responded = false;
	/* A standby client relies on the hub to notify it when a subscription
	 * becomes free. The hub forgets the waiting client when the connection
	 * closes, so the client must subscribe again. */
	if (link->beat_at != 0)
		bk_hub_standby_retry(h);
	link->beat_at = 0;
	h->any_due = 0;
	bk_hub_owners_down(link);
}

static void
on_end(void *arg, enum bk_conn_end why, const char *what)
{
	struct bk_hub_link *link = arg;

	if (bk_hub_heartbeat_lapsed(link)) {
		bk_log(BK_LOG_WARNING,
		    "hub %s: disconnected because this process was suspended "
		    "and sent no heartbeats; reconnecting",
		    link->address);
		link_down(link, NULL);
		return;
	}
	if (why == BK_CONN_REFUSED)
		link->hub->refused = true;
	else if (link->hub->refused)
		/* A hub rejected this client earlier. Do not overwrite that
		 * error message with the less useful `what`. */
		what = NULL;
	link_down(link,
	    why == BK_CONN_CLOSED ? "sent a malformed response" : what);
}

/* The functions below decode and dispatch the frames that a hub sends. */

static bool
dispatch(void *arg, struct bk_bytes payload)
{
	struct bk_hub_link *link = arg;
	struct bk_hub_response r;

	if (bk_hub_heartbeat_lapsed(link))
		return (false);
	if (bk_hub_response_decode(payload.data, payload.len, &r) != BK_OK) {
		link->responded = false;
		return (false);
	}
	if (r.forbidden && bk_conn_end_if_outdated(link->dialer.conn))
		return (true);
	link->responded = true;
	link->priority.is_silent = false;
	if (r.standby == BK_STANDBY_RETRY)
		bk_hub_standby_retry(link->hub);
	else if (r.next_rank != 0)
		bk_hub_priority_reported(link, r.next_rank - 1);
	else if (r.has_message && r.run.data == NULL &&
	    (link->hub->consumer.role & BK_ROLE_WORKER) != 0)
		bk_hub_deliver_shared(link, &r);
	else if (r.has_message || r.deliveries.data != NULL)
		link->responded = bk_hub_deliver(link, &r, payload);
	else if (r.event != BK_HUB_NO_EVENT ||
	    (r.txn_id == 0 && r.subscriber.data != NULL))
		bk_hub_handle_event(link, &r);
	else if (r.txn_id == 0 && r.code == BK_HUB_UNEXPECTED)
		bk_hub_set_response_error(link, &r);
	else if (r.txn_id == 0 && r.code == BK_HUB_OK)
		bk_hub_report_unasked(link, &r);
	else
		bk_hub_handle_response(link, &r);
	return (link->responded);
}

static bool
unbundle(void *arg, struct bk_bytes payload)
{
	return (bk_hub_bundle_each(payload, dispatch, arg));
}

static bool
on_frame(void *arg, uint8_t *payload, size_t len)
{
	struct bk_hub_link *link = arg;

	return (bk_hub_codec_receive(&link->hub->codec,
	    (struct bk_bytes){payload, len}, unbundle, link));
}

static void
on_batch_end(void *arg)
{
	struct bk_hub_link *link = arg;

	bk_hub_consumer_update(link->hub);
	bk_hub_publish_notify_capacity(link->hub);
}

static void
on_drained(void *arg)
{
	struct bk_hub_link *link = arg;
	struct bk_hub_route *r, *next;

	if (link->hub->growth.max_bytes == 0)
		return;
	for (r = LIST_FIRST(&link->routes); r != NULL; r = next) {
		next = LIST_NEXT(r, of_link);
		bk_hub_route_send(r);
	}
}

static const struct bk_conn_events conn_events = {
    .frame = on_frame,
    .batch_end = on_batch_end,
    .drained = on_drained,
    .end = on_end,
};

/* The functions below connect to a hub. */

/* Enable TCP keepalive. An idle subscriber sends nothing, so it would otherwise
 * never notice that the hub's machine has died. */
static void
keep_alive(int fd)
{
	int on = 1;
	int idle = KEEPALIVE_SECONDS;

	/* Errors are harmless: a Unix domain socket needs no keepalive. */
	(void)setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof(on));
	(void)setsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &idle, sizeof(idle));
	(void)setsockopt(fd, IPPROTO_TCP, TCP_KEEPINTVL, &idle, sizeof(idle));
}

static bool
is_plaintext(const struct bk_hub_link *link)
{
	const struct bk_security *how = &link->dialer.security;

	return (bk_addr_unix_path(link->address) == NULL &&
	    (bk_trust_file(how->trust) == NULL ||
		bk_trust_transport(how->trust, how->name) ==
		    BK_TRANSPORT_PLAIN));
}

/* Return false if the client's TLS options forbid this connection. */
static bool
check_plaintext(struct bk_hub_link *link)
{
	static atomic_flag has_warned = ATOMIC_FLAG_INIT;

	if (link->hub->plaintext == BK_HUB_PLAINTEXT_ALLOW ||
	    !is_plaintext(link))
		return (true);
	if (link->hub->plaintext == BK_HUB_PLAINTEXT_REFUSE)
		return (false);
	if (!atomic_flag_test_and_set(&has_warned))
		bk_log(BK_LOG_WARNING,
		    "hub %s: the connection is not encrypted; " NO_TLS,
		    link->address);
	return (true);
}

static void
on_dialed(void *arg, int error)
{
	struct bk_hub_link *link = arg;

	if (error != 0) {
		link_down(link, bk_dial_strerror(error));
		return;
	}
	if (!check_plaintext(link)) {
		link->hub->refused = true;
		link_down(link, "refusing to connect unencrypted; " NO_TLS);
		return;
	}
	keep_alive(bk_conn_fd(link->dialer.conn));
	link->state = BK_LINK_IS_UP;
	link->since = bk_clock_now();
	bk_hub_owners_up(link);
}

static const struct bk_dialer_config dialer_config = {
    .conn = &conn_config,
    .events = &conn_events,
    .dialed = on_dialed,
    .timeout = CONNECT_TIMEOUT,
    .pause_min = PAUSE_MIN,
    .pause_max = PAUSE_MAX,
};

static void
dial(struct bk_hub_link *link)
{
	link->dialer.config = &dialer_config;
	if (bk_dialer_connect_address(&link->dialer, link->address) == 0) {
		link->state = BK_LINK_IS_DIALING;
		link->connect_pending = false;
		return;
	}
	bk_hub_set_error(link->hub, link, strerror(errno));
	bk_dialer_back_off(&link->dialer);
	bk_hub_wake(link->hub, link->dialer.due);
}

void
bk_hub_link_due(struct bk_hub_link *link, int64_t now)
{
	if (link->state != BK_LINK_IS_DOWN || !link->connect_pending)
		return;
	if (link->dialer.due <= now)
		dial(link);
	else
		bk_hub_wake(link->hub, link->dialer.due);
}
