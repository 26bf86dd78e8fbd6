/*
 * client.c - dispatches a connection's frames, applies backpressure and closes
 * it.
 *
 * Closing takes three steps. client_end() stops reading requests. Once no
 * response waits for a sync or a disk read, the queued output and a FIN are
 * sent. The client then moves to the closed list. It is freed at the end of the
 * loop iteration, because callers up the stack may still refer to it.
 */
#include "bk-bookied/server/client.h"
#include "bk-bookied/server/request.h"

#include <stdlib.h>

/* The limit on disk reads in progress per connection. */
#define READING_MAX 32

void
client_account(struct client *c)
{
	size_t owed = 0;

	if (c->guest.conn != NULL)
		owed =
		    bk_conn_queued(c->guest.conn) + bk_buf_len(&c->held.bytes);
	c->server->owed += owed - c->counted;
	c->counted = owed;
	bk_guest_pause(&c->guest, PAUSED_OUTPUT, owed > CLIENT_OWED_MAX);
}

void
client_bound(const struct client *c, struct store_entry *entry)
{
	if (entry->status != BK_OK || !server_owes_much(c->server))
		return;
	store_entry_release(entry);
	*entry = (struct store_entry){.status = BK_ETOOMANY};
}

void
client_fetching(struct client *c)
{
	c->reading++;
	if (c->reading >= READING_MAX)
		bk_guest_pause(&c->guest, PAUSED_READS, true);
}

void
client_fetched(struct client *c)
{
	c->reading--;
	if (c->reading < READING_MAX)
		bk_guest_pause(&c->guest, PAUSED_READS, false);
}

enum bk_status
client_may_by_name(struct client *c, enum bk_right right, int64_t ledger_id)
{
	struct bk_bytes name;
	enum bk_status status;

	if (!bk_guest_may_by_name(&c->guest, right))
		return (BK_EUA);
	status = ledger_name(c->server->names, ledger_id, &name);
	if (status == BK_OK && !bk_guest_may(&c->guest, right, name))
		return (BK_EUA);
	return (status);
}

static void
drop_put_back(struct client *c)
{
	if (c->waits == NULL)
		return;
	TAILQ_REMOVE(c->waits, c, waiting);
	c->waits = NULL;
	bk_buf_fini(&c->put_back);
}

static void
drop_held(struct client *c)
{
	if (!c->is_holding)
		return;
	TAILQ_REMOVE(&c->server->holding, c, holding);
	c->is_holding = false;
	held_fini(&c->held);
	held_init(&c->held);
}

/* Drop the client's long polls, deferred request and pending responses. */
static void
drop_all(struct client *c)
{
	longpolls_drop(c);
	drop_put_back(c);
	drop_held(c);
}

static void
finish(struct client *c)
{
	if (c->is_finishing || c->guest.conn == NULL)
		return;
	c->is_finishing = true;
	bk_conn_finish(c->guest.conn);
}

void
client_settle(struct client *c)
{
	if (c->reading > 0 || c->is_holding)
		return;
	if (c->guest.conn == NULL)
		server_bury(c);
	else if ((c->guest.paused & PAUSED_END) != 0)
		finish(c);
}

void
client_end(struct client *c, const char *why)
{
	if (c->guest.conn == NULL || (c->guest.paused & PAUSED_END) != 0)
		return;
	if (why != NULL)
		bk_guest_blame(&c->guest, why);
	bk_guest_pause(&c->guest, PAUSED_END, true);
	longpolls_drop(c);
	drop_put_back(c);
	client_settle(c);
}

void
client_break(struct client *c, const char *why)
{
	if (!client_hears(c))
		return;
	bk_log(BK_LOG_ERROR, "closing the connection from %s: %s",
	    c->guest.name, why);
	c->is_broken = true;
	bk_guest_pause(&c->guest, PAUSED_END, true);
	drop_all(c);
	finish(c);
}

static void
wait_among(struct client *c, struct client_list *list)
{
	c->waits = list;
	TAILQ_INSERT_TAIL(list, c, waiting);
}

/*
 * Copy a request for a later retry, and stop reading the connection until then.
 */
static void
put_back(struct client *c, const uint8_t *payload, size_t len,
    struct client_list *list)
{
	bk_buf_init(&c->put_back);
	if (bk_buf_put(&c->put_back, payload, len) == -1) {
		client_break(c, "out of memory");
		return;
	}
	c->since = c->server->times.came;
	wait_among(c, list);
	bk_guest_pause(&c->guest, PAUSED_ROOM, true);
}

bool
client_try_again(struct client *c)
{
	struct client_list *list = NULL;
	enum served served = request_serve(c, bk_buf_head(&c->put_back),
	    bk_buf_len(&c->put_back));

	if (served == SERVED_PUT_BACK)
		list = &c->server->waiting;
	else if (served == SERVED_ASKING)
		list = &c->server->asking;
	if (list != NULL && list == c->waits)
		return (false);
	if (list != NULL) {
		TAILQ_REMOVE(c->waits, c, waiting);
		wait_among(c, list);
		return (true);
	}
	drop_put_back(c);
	client_account(c);
	bk_guest_pause(&c->guest, PAUSED_ROOM, false);
	return (true);
}

static bool
on_frame(void *arg, uint8_t *payload, size_t len)
{
	struct client *c = arg;

	times_request(&c->server->times);
	switch (request_serve(c, payload, len)) {
	case SERVED:
		break;
	case SERVED_PUT_BACK:
		put_back(c, payload, len, &c->server->waiting);
		break;
	case SERVED_ASKING:
		put_back(c, payload, len, &c->server->asking);
		break;
	case SERVED_BROKEN:
		client_end(c,
		    "malformed or unsupported bookie protocol request");
		break;
	}
	client_account(c);
	return (true);
}

/* Outstanding responses are still sent after a half-close or a bad frame. */
static bool
on_input_over(void *arg, enum bk_conn_end why, const char *what)
{
	client_end(arg, why == BK_CONN_EOF ? NULL : what);
	return (true);
}

static void
on_batch_end(void *arg)
{
	struct client *c = arg;

	times_batch_end(&c->server->times);
}

static void
on_drained(void *arg)
{
	client_account(arg);
}

static void
on_end(void *arg, enum bk_conn_end why, const char *what)
{
	struct client *c = arg;

	bk_guest_over(&c->guest, why, what);
	drop_all(c);
	bk_conn_free(c->guest.conn);
	c->guest.conn = NULL;
	client_account(c);
	client_settle(c);
}

const struct bk_conn_events client_events = {
    .frame = on_frame,
    .input_over = on_input_over,
    .batch_end = on_batch_end,
    .drained = on_drained,
    .end = on_end,
};

void
client_free(struct client *c)
{
	drop_all(c);
	bk_conn_free(c->guest.conn);
	held_fini(&c->held);
	free(c);
}

int
client_serve(void *arg, int fd)
{
	struct server *s = arg;
	struct client *c = calloc(1, sizeof(*c));

	if (c == NULL || bk_guest_init(&c->guest, &s->guests, fd, c) == -1) {
		free(c);
		return (-1);
	}
	c->server = s;
	held_init(&c->held);
	TAILQ_INIT(&c->polls);
	TAILQ_INSERT_TAIL(&s->all, c, all);
	return (0);
}
