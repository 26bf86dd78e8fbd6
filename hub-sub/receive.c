/* receive.c - filters, decrypts and counts the delivered messages. */
#include "hub-sub/receive.h"

#include "base/log.h"
#include "client/hub/hub_encrypt.h"
#include "config/keys/keyring_file.h"
#include "hub-sub/drain.h"
#include "hub-sub/state.h"
#include "hub-sub/topic.h"

#include <assert.h>
#include <inttypes.h>

/* Return true if --peek omits a message, because the subscriber would not get it. */
static bool
is_omitted(struct topic *t, const struct bk_hub_message *m)
{
	struct bk_cursor c;
	uint64_t first;

	while (t->finished != NULL && bk_buf_len(t->finished) > 0) {
		bk_cursor_init(&c, bk_buf_head(t->finished),
		    bk_buf_len(t->finished));
		if ((first = bk_cursor_varint(&c)) == 0 || m->id < first)
			break;
		if (m->id <= bk_cursor_varint(&c))
			return (true);
		bk_buf_consume(t->finished,
		    bk_buf_len(t->finished) - bk_cursor_left(&c));
	}
	return (t->filter != NULL &&
	    !bk_hub_filter_passes((struct bk_bytes){t->filter, t->filter_len},
		m->header));
}

/* Decrypt a message. On failure, shut down hub-sub and return false. The
 * message then stays unacknowledged until the user runs hub-sub with the right
 * key, or skips the message with --seek. */
static bool
decrypt(struct topic *t, struct bk_hub_message *m)
{
	struct bk_keyring *keyring = t->run->o->keyring;
	enum bk_status status = bk_hub_decrypt(keyring, topic_name(t), m);

	if (status == BK_OK)
		return (true);
	bk_log(BK_LOG_ERROR, "%.*s: message %" PRIu64 ": %s", (int)t->len,
	    (char *)t->name, m->id, bk_decrypt_status_text(keyring, status));
	run_end(t->run, bk_status_exit(status));
	return (false);
}

/* If --peek has reached the last message that it must print, stop reading the
 * topic and return true. */
static bool
end_if_peek_complete(struct topic *t)
{
	if (t->run->o->task != TASK_PEEK || t->seen < t->last)
		return (false);
	topic_end(t, 0);
	return (true);
}

bool
receive_message(void *arg, const struct bk_hub_response *delivery)
{
	struct bk_hub_response opened;
	struct topic *t = arg;
	struct run *r = t->run;
	uint64_t id = delivery->message.id;
	bool more;

	if (r->ending || r->left == 0)
		return (false);
	if (is_omitted(t, &delivery->message)) {
		t->seen = id;
		return (!end_if_peek_complete(t));
	}
	if (!t->is_skipped &&
	    (r->o->keyring != NULL ||
		(delivery->message.header.len > 0 &&
		    bk_hub_header_encrypted(delivery->message.header)))) {
		opened = *delivery;
		if (!decrypt(t, &opened.message))
			return (false);
		delivery = &opened;
	}
	t->seen = id;
	t->positioned = true;
	r->taken++;
	if (r->left > 0)
		r->left--;
	drain_expect(t);
	more = r->destination->ops->take(r->destination, t, delivery);
	/* A worker's job may yet go back to the hub; see worker_conclude(). */
	if (r->left == 0 && (r->worker == NULL || !options_has_jobs(r->o))) {
		run_end(r, 0);
		return (false);
	}
	if (end_if_peek_complete(t))
		return (false);
	if (!more && t->state == TOPIC_ACTIVE)
		t->state = TOPIC_PAUSED;
	return (more);
}

size_t
receive_bodies(void *arg, uint64_t first, const struct bk_bytes *bodies,
    size_t n)
{
	struct topic *t = arg;
	struct run *r = t->run;

	if (r->ending || r->left == 0 || r->o->task != TASK_READ ||
	    r->o->keyring != NULL || r->destination->ops->take_bodies == NULL)
		return (0);
	if (r->left > 0 && (uint64_t)r->left <= n)
		n = (size_t)r->left - 1;
	if ((n = r->destination->ops->take_bodies(r->destination, t, first,
		 bodies, n)) == 0)
		return (0);
	assert(r->left < 0 || (uint64_t)r->left > n);
	t->seen = first + n - 1;
	r->taken += n;
	if (r->left > 0)
		r->left -= (int64_t)n;
	return (n);
}

void
receive_skipped(void *arg, uint64_t received, uint64_t last)
{
	struct topic *t = arg;

	if (last >= t->last && received < t->last) {
		t->last = received;
		t->expects_last = false;
		(void)end_if_peek_complete(t);
	}
}
