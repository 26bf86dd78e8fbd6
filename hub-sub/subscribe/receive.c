/* receive.c - filters, decrypts and counts the delivered messages. */
#include "hub-sub/subscribe/session_impl.h"

#include "base/log/log.h"
#include "base/xalloc.h"
#include "client/hub/hub_consumer.h"
#include "client/hub/hub_encrypt.h"
#include "config/keys/keyring_file.h"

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
	struct bk_keyring *keyring = t->session->o->keyring;
	enum bk_status status = bk_hub_decrypt(keyring, topic_name(t), m);

	if (status == BK_OK) {
		bk_hub_sub_decrypted(t->base.sub);
		return (true);
	}
	bk_log(BK_LOG_ERROR, "%.*s: message %" PRIu64 ": %s", TOPIC_TEXT(t),
	    m->id, bk_decrypt_status_text(keyring, status));
	session_end(t->session, bk_status_exit(status));
	return (false);
}

/* If --peek has reached the last message that it must print, stop reading the
 * topic and return true. */
static bool
end_if_peek_complete(struct topic *t)
{
	if (t->session->o->task != TASK_PEEK || t->base.seen < t->last)
		return (false);
	topic_end(t, 0);
	return (true);
}

bool
receive_message(void *arg, const struct bk_hub_response *delivery)
{
	struct bk_hub_response opened;
	struct topic *t = arg;
	struct session *s = t->session;
	uint64_t id = delivery->message.id;
	bool more;

	if (s->ending || s->left == 0)
		return (false);
	if (is_omitted(t, &delivery->message)) {
		t->base.seen = id;
		return (!end_if_peek_complete(t));
	}
	if (!t->is_skipped &&
	    (s->o->keyring != NULL ||
		(delivery->message.header.len > 0 &&
		    bk_hub_header_encrypted(delivery->message.header)))) {
		opened = *delivery;
		if (!decrypt(t, &opened.message))
			return (false);
		delivery = &opened;
	}
	/* An operator's --run-now can overtake a buffered delivery. */
	if (delivery->wait_ms > 0 && bk_id_set_has(&t->expedited, id)) {
		opened = *delivery;
		opened.wait_ms = 0;
		delivery = &opened;
	}
	t->base.seen = id;
	t->positioned = true;
	s->taken++;
	if (s->left > 0)
		s->left--;
	drain_expect(t);
	more = s->destination->ops->take(s->destination, t, delivery);
	/* A worker's job may yet go back to the hub; see worker_conclude(). */
	if (s->left == 0 && (s->worker == NULL || !options_has_jobs(s->o))) {
		session_end(s, 0);
		return (false);
	}
	if (end_if_peek_complete(t))
		return (false);
	if (!more && !t->has_ended)
		t->base.is_paused = true;
	return (more);
}

size_t
receive_bodies(void *arg, uint64_t first, const struct bk_bytes *bodies,
    size_t n)
{
	struct topic *t = arg;
	struct session *s = t->session;

	if (s->ending || s->left == 0 || s->o->task != TASK_READ ||
	    s->o->keyring != NULL || s->destination->ops->take_bodies == NULL)
		return (0);
	if (s->left > 0 && (uint64_t)s->left <= n)
		n = (size_t)s->left - 1;
	if ((n = s->destination->ops->take_bodies(s->destination, t, first,
		 bodies, n)) == 0)
		return (0);
	assert(s->left < 0 || (uint64_t)s->left > n);
	t->base.seen = first + n - 1;
	s->taken += n;
	if (s->left > 0)
		s->left -= (int64_t)n;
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

/* Wake the jobs of the list `ids`, and those up to `position`. */
static void
steer(struct topic *t, bool is_skipped, struct bk_bytes ids, uint64_t position)
{
	struct destination *d = t->session->destination;
	struct bk_id_set woken = {0};

	if (d->ops->wake == NULL)
		return;
	xcheck(
	    bk_id_set_add_list(is_skipped ? &t->skipped : &t->expedited, ids));
	if (t->tracker == NULL)
		return;
	xcheck(bk_id_set_add_list(&woken, ids));
	if (position > 0)
		xcheck(
		    bk_id_set_add(&woken, (struct bk_id_range){1, position}));
	d->ops->wake(d, t, &woken);
	bk_id_set_fini(&woken);
}

void
receive_steered(void *arg, enum bk_hub_steer action, struct bk_bytes ids)
{
	struct destination *d = ((struct topic *)arg)->session->destination;
	bool is_skipped =
	    action == BK_STEER_SKIP || action == BK_STEER_FINISHED;

	if (action < BK_STEER_PAUSE)
		steer(arg, is_skipped, ids, 0);
	else if (d != NULL)
		d->ops->pause_changed(d, arg);
}

void
receive_reattached(void *arg, struct bk_bytes skipped)
{
	struct topic *t = arg;

	if (t->session->o->subscriber == NULL)
		return;
	bk_id_set_fini(&t->skipped);
	steer(t, true, skipped, bk_hub_attachment(t->base.sub).position);
}

void
session_exempt_from_count(struct session *s)
{
	s->left += s->left >= 0;
}

void
session_add_to_count(struct session *s)
{
	if (s->left > 0 && --s->left == 0)
		session_end(s, 0);
}

void
destination_set_queued(struct destination *d, size_t bytes)
{
	struct session *s = d->session;

	s->queued = s->queued - d->queued + bytes;
	d->queued = bytes;
	bk_hub_set_queued(s->hubs->hub, s->queued);
}
