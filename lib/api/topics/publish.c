/* publish.c - publishes single messages, and those of an appender. */
#include "api/handle/appender.h"

#include "api/handle/message.h"
#include "base/backoff.h"
#include "client/hub/hub_delayed.h"
#include "client/hub/hub_encrypt.h"
#include "client/hub/hub_unique.h"

#include <errno.h>

#define WINDOW_POLL BK_MS
#define WINDOW_POLL_MAX (32 * BK_MS)

static size_t
max_size(const struct bk_keyring *keyring)
{
	return (keyring != NULL ? BK_HUB_ENCRYPTED_MAX : BK_HUB_BODY_MAX);
}

/* A message in the form that the hub client takes. */
struct outgoing {
	struct bk_bytes topic, header, body;
	struct bk_hub_due due;
	uint64_t unique_key;
};

/* Encrypt the body, and mark it as encrypted in a copy of the header. */
static int
encrypt_body(struct bk_keyring *keyring, struct outgoing *m,
    struct bk_buf *header)
{
	if (bk_buf_put(header, m->header.data, m->header.len) == -1 ||
	    bk_hub_header_put_encrypted(header) == -1)
		return (-1);
	m->header = bk_buf_content(header);
	return (bk_hub_encrypt(keyring, m->topic, m->header, &m->body));
}

/* Like bk_hub_publish_unique(), but encrypt the body if there are keys. */
static int
publish(struct bk_connection *c, const struct bk_api_settings *settings,
    struct outgoing m, struct bk_api_receiver *r)
{
	struct bk_keyring *keyring = settings->keyring;
	struct bk_buf header = {0};
	int result = -1, error = ENOMEM;

	bk_hub_set_publish_flags(c->hubs->hub,
	    settings->is_lossy ? 0 : BK_PUB_MUST_KEEP);
	if (keyring == NULL || encrypt_body(keyring, &m, &header) == 0) {
		result = bk_hub_publish_unique(c->hubs->hub, m.topic, m.body,
		    m.header, m.due, m.unique_key, r);
		error = errno;
		r->pending += result == 0;
		r->has_delayed |= m.due.kind != BK_DUE_NOW;
	}
	bk_buf_fini(&header);
	errno = error;
	return (result);
}

static const char *
cause_of(const struct bk_connection *c, const struct bk_api_receiver *r,
    enum bk_status status)
{
	if (status == BK_ENOTKEPT)
		return (
		    "the topic has no subscriber and no retention rule; first subscribe, or use the setting lossy");
	if (status == BK_EUNSEALED)
		return (
		    "the topic's subscriptions accept only encrypted messages; use the setting seal");
	return (status == BK_EBADREQ && r->has_delayed ?
		BK_HUB_NO_DELAYS :
		bk_api_hubs_text(c, c->hubs, status));
}

/* Return the outcome of a message that has failed with `status`. */
static int
outcome_of(enum bk_status status)
{
	return (status == BK_EUNREACHABLE || status == BK_EACCESS ||
		    status == BK_ETOOBIG || status == BK_EBADREQ ||
		    status == BK_EMOVED || status == BK_ENOTKEPT ||
		    status == BK_EUNSEALED ?
		BK_NOT_STORED :
		BK_UNKNOWN);
}

/* The functions below publish one message. */

static void
on_message_done(void *arg, enum bk_status status, uint64_t id)
{
	struct bk_api_message *m = arg;

	m->id = id;
	bk_event_complete(&m->answered, status);
}

static int
fail_message(const struct bk_api_call *call, int outcome, const char *cause)
{
	char text[BK_API_TEXT];

	(void)bk_api_fail(text, outcome, "%s: %s", call->name, cause);
	return (bk_api_fail_entry(call->why, outcome, text));
}

static int
send_message(struct bk_api_call *call, struct bk_api_receiver *r)
{
	struct bk_connection *c = call->c;
	struct bk_env *env = bk_loop_env(c->loop);
	struct bk_api_message *m = call->arg;
	struct outgoing out = {.topic = bk_text_bytes(call->name),
	    .body = m->body};
	enum bk_status status;
	int64_t pause = 0;

	(void)bk_api_envelope_decode(m->envelope.data, &out.due,
	    &out.unique_key, &out.header);
	if (call->waited >= bk_api_hub_timeout(c) &&
	    bk_api_hub_extension(c) == 0)
		return (fail_message(call, BK_NOT_STORED,
		    "timed out waiting for earlier messages"));
	while (publish(c, &c->settings, out, r) == -1) {
		if (errno != EAGAIN)
			return (
			    bk_api_fail(call->why, BK_SYSTEM, "out of memory"));
		/* The message is not sent yet, so this wait is only a pause. */
		(void)bk_api_hubs_wait(c, c->hubs, &m->answered,
		    bk_backoff(&pause, WINDOW_POLL, WINDOW_POLL_MAX));
		if ((status = bk_fiber_check(env)) != BK_OK)
			return (fail_message(call, BK_NOT_STORED,
			    bk_api_hubs_text(c, c->hubs, status)));
	}
	bk_api_outbox_sent(c, m);
	if ((status = bk_api_hubs_wait(c, c->hubs, &m->answered, BK_FOREVER)) ==
	    BK_OK)
		return (BK_OK);
	if (status == BK_EBADREQ && out.unique_key != 0)
		return (fail_message(call, BK_NOT_STORED, BK_HUB_NO_UNIQUE));
	return (fail_message(call, outcome_of(status), cause_of(c, r, status)));
}

int
bk_api_check_message(const struct bk_api_call *call, struct bk_bytes body)
{
	size_t limit = max_size(call->c->settings.keyring);
	int result = bk_api_check_topic(call);

	if (result != BK_OK)
		return (result);
	if (body.len > limit)
		return (bk_api_fail(call->why, BK_INVALID,
		    "%zu bytes exceed the limit of %zu", body.len, limit));
	if (body.data == NULL && body.len > 0)
		return (bk_api_fail(call->why, BK_INVALID, "the data is NULL"));
	return (BK_OK);
}

int
bk_api_publish(struct bk_api_call *call)
{
	struct bk_connection *c = call->c;
	struct bk_api_message *m = call->arg;
	struct bk_api_receiver *r;
	int result = bk_api_check_message(call, m->body);

	if (result != BK_OK)
		return (result);
	bk_api_limit(call, bk_api_hub_timeout(c));
	if ((result = bk_api_repeat(call, bk_api_need_hubs)) == BK_INVALID)
		return (result);
	if (result != BK_OK)
		return (fail_message(call, BK_NOT_STORED,
		    bk_fiber_cancelled() ? bk_strerror(BK_INTERRUPTED) :
					   call->why));
	if ((r = bk_api_receiver_new(c, on_message_done, m)) == NULL)
		return (bk_api_fail(call->why, BK_SYSTEM, "out of memory"));
	result = send_message(call, r);
	bk_api_receiver_release(r);
	return (result);
}

int
bk_publish(struct bk_connection *connection, const char *topic,
    const void *data, size_t size, uint64_t *id)
{
	return (bk_publish_message(connection, topic,
	    &(struct bk_message){.data = data, .size = size}, id));
}

int
bk_publish_message(struct bk_connection *connection, const char *topic,
    const struct bk_message *message, uint64_t *id)
{
	return (bk_publish_unique(connection, topic, NULL, message, id));
}

int
bk_publish_unique(struct bk_connection *connection, const char *topic,
    const char *unique, const struct bk_message *message, uint64_t *id)
{
	struct bk_api_message m = {0};
	struct bk_api_call call = {.c = connection,
	    .name = topic,
	    .arg = &m,
	    .is_unlimited = true};
	struct bk_buf space = {0};
	int result =
	    bk_api_envelope_encode(message, unique, &space, &m.envelope);

	if (result == BK_OK) {
		m.body = (struct bk_bytes){message->data, message->size};
		result = bk_api_call(&call, bk_api_publish);
	}
	bk_deduct_wait(0); /* A refused call uses up the deduction too. */
	bk_buf_fini(&space);
	if (id != NULL)
		*id = m.id;
	if (result == BK_INTERRUPTED)
		return (bk_api_fail_entry(call.why, BK_NOT_STORED,
		    bk_strerror(result)));
	return (result);
}

/* The functions below are the sink of a topic. Each entry begins with an envelope. */

static void
on_entry_done(void *arg, enum bk_status status, uint64_t id)
{
	struct bk_appender *a = arg;

	(void)id;
	if (status == BK_OK)
		bk_api_appender_durable(a, a->durable + 1);
	else /* Later messages may still be stored. */
		bk_api_appender_fail(a,
		    a->receiver->pending == 0 ? outcome_of(status) : BK_UNKNOWN,
		    cause_of(a->c, a->receiver, status));
}

static int
open_topic(struct bk_api_call *call, struct bk_appender *a)
{
	int result = bk_api_check_topic(call);

	a->max_size = max_size(a->settings.keyring);
	a->timeout = bk_api_hub_timeout(a->c);
	if (result != BK_OK || (result = bk_api_need_hubs(call)) != BK_OK)
		return (result);
	if ((a->receiver = bk_api_receiver_new(a->c, on_entry_done, a)) == NULL)
		return (bk_api_fail(call->why, BK_SYSTEM, "out of memory"));
	return (BK_OK);
}

static int
add(struct bk_appender *a, struct bk_payloads *more, int64_t *ledger)
{
	struct bk_bytes entry = more->items[0];
	struct outgoing m = {.topic = bk_text_bytes(a->name)};
	size_t size = bk_api_envelope_decode(entry.data, &m.due, &m.unique_key,
	    &m.header);

	m.body = (struct bk_bytes){entry.data + size, entry.len - size};
	*ledger = -1;
	more->count = 1;
	return (publish(a->c, &a->settings, m, a->receiver));
}

static void
free_topic(struct bk_appender *a)
{
	bk_api_receiver_release(a->receiver);
}

int
bk_write_topic(struct bk_connection *connection, const char *topic,
    const char *settings, struct bk_appender **appender)
{
	static const struct bk_api_sink sink = {open_topic, add, NULL, NULL,
	    free_topic};
	struct bk_api_call call = {.c = connection,
	    .name = topic,
	    .settings = settings};

	return (bk_api_appender_open(&call, &sink, appender));
}
