/* publish.c - opens the hub client, and publishes messages. */
#include "api/appender_impl.h"

#include "base/log.h"
#include "client/hub/hub_encrypt.h"
#include "format/topic_name.h"

#include <errno.h>

#define WINDOW_POLL BK_MS

/* The arguments and the result of bk_publish(). */
struct message {
	struct bk_bytes body;
	struct bk_event answered;
	uint64_t id;
};

static void
on_published(void *arg, void *tag, enum bk_status status, uint64_t id)
{
	struct bk_api_publisher *p = tag;

	(void)arg;
	p->done(p->arg, status, id);
}

static void
on_not_kept(void *arg, struct bk_bytes topic)
{
	(void)arg;
	bk_log(BK_LOG_WARNING,
	    "%.*s: the topic has no subscriber and no retention rule, so its messages are not kept",
	    (int)topic.len, (const char *)topic.data);
}

static void
on_writable(void *arg)
{
	struct bk_connection *c = arg;
	struct bk_appender *a, *first = NULL, *last = NULL;

	LIST_FOREACH(a, &c->appenders, link) {
		if (a->publisher.done != NULL && a->is_blocked) {
			first = first != NULL ? first : a;
			bk_api_appender_writable(a);
		}
		last = a;
	}
	/* One busy appender can fill the window, so the appenders take turns. */
	if (first != NULL && first != last) {
		LIST_REMOVE(first, link);
		LIST_INSERT_AFTER(last, first, link);
	}
}

int
bk_api_need_hubs(struct bk_api_call *call)
{
	static const struct bk_hub_events events = {
	    .published = on_published,
	    .not_kept = on_not_kept,
	    .writable = on_writable,
	};
	struct bk_connection *c = call->c;
	const struct bk_hubs_config config = {
	    .loop = c->loop,
	    .hub = c->hub,
	    .cluster = c->common.cluster,
	    .auth_file = c->common.auth_file,
	    .timeout = c->timeout,
	};
	int result;

	if (c->hubs != NULL)
		return (BK_OK);
	if ((result = bk_api_reserve(call)) != BK_OK)
		return (result);
	if (c->hubs == NULL)
		result = bk_api_report_logged(call,
		    bk_api_result(bk_hubs_open(&config, &events, c, &c->hubs)));
	c->is_reserved = false;
	return (result);
}

int
bk_api_check_topic(const struct bk_api_call *call)
{
	struct bk_bytes name =
	    bk_text_bytes(call->name != NULL ? call->name : "");
	size_t len = name.len;
	const char *why = bk_topic_clean(&name);

	if (why == NULL && name.len != len)
		why =
		    "the topic name contains a carriage return or a byte order mark";
	return (why == NULL ? BK_OK :
			      bk_api_fail(call->why, BK_INVALID, "%s", why));
}

static size_t
max_size(const struct bk_keyring *keyring)
{
	return (keyring != NULL ? BK_HUB_ENCRYPTED_MAX : BK_HUB_BODY_MAX);
}

/* Like bk_hub_publish(), but encrypt the body if there are keys. */
static int
publish(struct bk_connection *c, struct bk_keyring *keyring, const char *name,
    struct bk_bytes body, struct bk_api_publisher *p)
{
	struct bk_bytes topic = bk_text_bytes(name);
	struct bk_buf header = {0};
	int result = -1, error = ENOMEM;

	if (keyring == NULL ||
	    (bk_hub_header_put_encrypted(&header) == 0 &&
		bk_hub_encrypt(keyring, topic, bk_buf_content(&header),
		    &body) == 0)) {
		result = bk_hub_publish(c->hubs->hub, topic, body,
		    bk_buf_content(&header), p);
		error = errno;
	}
	bk_buf_fini(&header);
	errno = error;
	return (result);
}

/* Return the outcome of a message that has failed with `status`. */
static int
outcome_of(enum bk_status status)
{
	return (status == BK_EUNREACHABLE || status == BK_EACCESS ||
		    status == BK_ETOOBIG || status == BK_EBADREQ ?
		BK_NOT_STORED :
		BK_UNKNOWN);
}

/* The functions below publish one message. */

static void
on_message_done(void *arg, enum bk_status status, uint64_t id)
{
	struct message *m = arg;

	m->id = id;
	bk_event_complete(&m->answered, status);
}

static int
publish_message(struct bk_api_call *call)
{
	struct bk_connection *c = call->c;
	struct bk_env *env = bk_loop_env(c->loop);
	struct bk_keyring *keyring = c->settings.keyring;
	struct message *m = call->arg;
	struct bk_api_publisher publisher = {on_message_done, m};
	int result = bk_api_check_topic(call);
	enum bk_status status;

	if (result != BK_OK)
		return (result);
	if (m->body.len > max_size(keyring) ||
	    (m->body.data == NULL && m->body.len > 0))
		return (bk_api_fail(call->why, BK_INVALID,
		    "the data is NULL, or exceeds the limit of %zu bytes",
		    max_size(keyring)));
	if ((result = bk_api_need_hubs(call)) != BK_OK)
		return (result == BK_INVALID ? result : BK_NOT_STORED);
	while (publish(c, keyring, call->name, m->body, &publisher) == -1)
		if (errno != EAGAIN || bk_sleep(env, WINDOW_POLL) != BK_OK)
			return (
			    bk_api_fail(call->why, BK_SYSTEM, "out of memory"));
	if ((status = bk_event_wait(env, &m->answered, BK_FOREVER)) == BK_OK)
		return (BK_OK);
	return (bk_api_fail(call->why, outcome_of(status), "%s: %s", call->name,
	    bk_hubs_status_text(c->hubs, status)));
}

int
bk_publish(struct bk_connection *connection, const char *topic,
    const void *data, size_t size, uint64_t *id)
{
	struct message m = {.body = {data, size}};
	/* A publish cannot be withdrawn, so the hub client limits its time. */
	struct bk_api_call call = {.c = connection,
	    .name = topic,
	    .arg = &m,
	    .is_unlimited = true};
	int result = bk_api_call(&call, publish_message);

	if (id != NULL)
		*id = m.id;
	return (result);
}

/* The functions below are the sink of a topic. */

static void
on_entry_done(void *arg, enum bk_status status, uint64_t id)
{
	struct bk_appender *a = arg;

	(void)id;
	a->answered++;
	if (status == BK_OK)
		bk_api_appender_durable(a, a->answered);
	else /* Later messages may still be stored. */
		bk_api_appender_fail(a,
		    a->answered == a->sent ? outcome_of(status) : BK_UNKNOWN,
		    bk_hubs_status_text(a->c->hubs, status));
	if (a->answered == a->sent)
		bk_event_signal(&a->progress);
}

static int
open_topic(struct bk_api_call *call, struct bk_appender *a)
{
	int result = bk_api_check_topic(call);

	a->max_size = max_size(a->settings.keyring);
	a->publisher = (struct bk_api_publisher){on_entry_done, a};
	return (result == BK_OK ? bk_api_need_hubs(call) : result);
}

static int
add(struct bk_appender *a, struct bk_payloads *more, int64_t *ledger)
{
	*ledger = -1;
	more->count = 1;
	return (publish(a->c, a->settings.keyring, a->name, more->items[0],
	    &a->publisher));
}

static enum bk_status
close_topic(struct bk_appender *a)
{
	enum bk_status status = BK_OK;

	while (status == BK_OK && a->answered < a->sent)
		status = bk_event_wait(bk_loop_env(a->c->loop), &a->progress,
		    BK_FOREVER);
	return (status);
}

int
bk_write_topic(struct bk_connection *connection, const char *topic,
    const char *settings, struct bk_appender **appender)
{
	static const struct bk_api_sink sink = {open_topic, add, close_topic,
	    NULL};
	struct bk_api_call call = {.c = connection,
	    .name = topic,
	    .settings = settings};

	return (bk_api_appender_open(&call, &sink, appender));
}
