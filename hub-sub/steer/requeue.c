/*
 * requeue.c - gives dead letters back to the subscriptions that failed them.
 *
 * For each page of letters, the new jobs are stored first, and only then are the letters
 * finished. A kill in between loses nothing, and the hub recognizes the repeated letters
 * by their keys.
 */
#include "hub-sub/steer/steer_impl.h"

#include "base/hash_table.h"
#include "base/log/log.h"
#include "base/xalloc.h"
#include "client/hub/hub_encrypt.h"
#include "client/worker/dead_letter.h"
#include "config/keys/keyring_file.h"
#include "env/fiber.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sysexits.h>

#define LETTERS_AT_ONCE 256
#define NAMED_MAX 10 /* without -v, at most this many errors are reported */

struct letter {
	struct bk_hub_job job;
	bool is_requeued;
};

struct requeuing {
	struct steering *s;
	struct bk_hub_jobs_call *list;
	struct letter *page;
	size_t n, size;
	/* The letters that were requeued now or earlier, that are left after an error, and
	 * that are left for another region. */
	uint64_t added, repeated, failed, foreign;
};

static void
report_failure(struct requeuing *r, const struct letter *l, int status,
    const char *why)
{
	bk_log(++r->failed <= NAMED_MAX ? BK_LOG_ERROR : BK_LOG_INFO,
	    "%.*s: message %" PRIu64 ": cannot requeue it: %s",
	    BYTES_TEXT(r->list->topic), l->job.id, why);
	steering_fail(r->s, status);
}

/* Return a number that is the same in every run for one dead letter. */
static uint64_t
key_of(struct bk_bytes topic, const struct bk_hub_job *letter)
{
	uint8_t key[BK_HASH_KEY];

	bk_be64_put(key, letter->id);
	bk_be64_put(key + sizeof(uint64_t), (uint64_t)letter->time_ms);
	return (bk_hash_keyed(key, topic));
}

/* Store the job of the decrypted letter `m`. An encrypted body is bound to its topic and
 * headers, so it is encrypted anew. */
static enum bk_status
send_job(struct bk_hub_jobs_call *c, const struct bk_hub_message *m,
    struct bk_keyring *keyring)
{
	enum bk_status status = BK_ENOMEM;
	struct bk_buf header = {0}, body = {0};
	bool ok = true;

	xcheck(bk_dead_letter_strip(m, &header));
	if (keyring != NULL)
		xcheck(bk_hub_header_put_encrypted(&header));
	c->query.header = bk_buf_content(&header);
	c->query.body = m->body;
	/* The plain text is in the keyring's buffer, which encrypting uses too. */
	if (keyring != NULL) {
		xbuf_put(&body, m->body.data, m->body.len);
		c->query.body = bk_buf_content(&body);
		ok = bk_hub_encrypt(keyring, c->topic, c->query.header,
			 &c->query.body) == 0;
	}
	if (ok)
		status = bk_hub_jobs_send(c, BK_HUB_REQ_REQUEUE);
	bk_buf_fini(&header);
	bk_buf_fini(&body);
	bk_buf_fini(&c->storage);
	return (status);
}

static void
requeue_job(struct requeuing *r, struct letter *l, struct bk_hub_message *m,
    struct bk_hub_jobs_call *c)
{
	struct bk_keyring *keyring = r->s->o->keyring;
	enum bk_status status = bk_hub_decrypt(keyring, r->list->topic, m);
	char why[2048];

	if (status != BK_OK) {
		report_failure(r, l, bk_status_exit(status),
		    bk_decrypt_status_text(keyring, status));
	} else if ((status = send_job(c, m, keyring)) != BK_OK) {
		(void)snprintf(why, sizeof(why), "%.*s: %.*s: %s",
		    BYTES_TEXT(c->topic), BYTES_TEXT(c->query.subscriber),
		    call_failure(r->s, status));
		report_failure(r, l, bk_status_exit(status), why);
	} else if (c->result.next != 0) {
		(void)snprintf(why, sizeof(why),
		    "%.*s: %.*s: the subscription has reached its --bound of %" PRIu64,
		    BYTES_TEXT(c->topic), BYTES_TEXT(c->query.subscriber),
		    c->result.next);
		report_failure(r, l, EX_TEMPFAIL, why);
	} else {
		bk_log(BK_LOG_INFO,
		    "%.*s: message %" PRIu64 " is now job %" PRIu64
		    " of %.*s in %.*s",
		    BYTES_TEXT(r->list->topic), l->job.id, c->result.last,
		    BYTES_TEXT(c->query.subscriber), BYTES_TEXT(c->topic));
		l->is_requeued = true;
		r->added += c->result.count > 0;
		r->repeated += c->result.count == 0;
	}
}

/* The result is always BK_OK, because an error would cancel the other requests. */
static enum bk_status
requeue_letter(void *arg, size_t i)
{
	struct requeuing *r = arg;
	struct letter *l = &r->page[i];
	struct bk_hub_jobs_call c = {.hub = r->list->hub,
	    .query.key = key_of(r->list->topic, &l->job)};
	struct bk_dead_origin origin;
	struct bk_hub_message m;

	if (r->s->gives_up)
		return (BK_OK);
	if (bk_hub_message_decode(l->job.message, &m) != BK_OK) {
		report_failure(r, l, EX_UNAVAILABLE, "the hub cannot read it");
		return (BK_OK);
	}
	origin = bk_dead_letter_origin(&m);
	c.topic = origin.topic;
	c.query.subscriber = origin.subscriber;
	if (origin.topic.len == 0 || origin.subscriber.len == 0)
		report_failure(r, l, EX_DATAERR,
		    "it is not the dead letter of a subscription");
	else if (!bk_hub_is_remote(c.hub, m.region))
		requeue_job(r, l, &m, &c);
	else if (r->s->o->all_ids)
		r->foreign++;
	else
		report_failure(r, l, EX_DATAERR,
		    "it failed in another region; requeue it there");
	return (BK_OK);
}

static enum bk_status
finish_letters(const struct requeuing *r)
{
	struct bk_hub_jobs_call c = call_for(r->s, r->list->topic);
	enum bk_status status = BK_OK;
	struct bk_buf ids = {0};

	for (size_t i = 0; i < r->n; i++) {
		const struct bk_id_range one = {r->page[i].job.id,
		    r->page[i].job.id};

		if (r->page[i].is_requeued)
			xcheck(bk_id_range_put(&ids, one));
	}
	c.query.action = BK_STEER_SKIP;
	c.query.ids = bk_buf_content(&ids);
	if (c.query.ids.len > 0)
		status = bk_hub_jobs_send(&c, BK_HUB_REQ_STEER);
	bk_buf_fini(&c.storage);
	bk_buf_fini(&ids);
	return (status);
}

static enum bk_status
requeue_page(void *arg)
{
	struct requeuing *r = arg;
	enum bk_status status;
	struct bk_cursor items;
	struct bk_hub_job j;

	bk_cursor_init(&items, r->list->result.items.data,
	    r->list->result.items.len);
	for (r->n = 0; bk_hub_job_next(&items, &j); r->n++) {
		XARRAY_RESERVE(r->page, r->size, r->n + 1);
		r->page[r->n] = (struct letter){.job = j};
	}
	if (items.failed)
		return (BK_EPROTO);
	status = bk_fiber_each(bk_loop_env(r->s->hubs->loop), r->n,
	    LETTERS_AT_ONCE, requeue_letter, r);
	if (status == BK_OK)
		status = finish_letters(r);
	return (status == BK_OK && r->s->gives_up ? BK_ECANCELED : status);
}

uint64_t
requeue_topic(struct steering *s, struct bk_hub_jobs_call *letters)
{
	struct requeuing r = {.s = s, .list = letters};
	enum bk_status status;

	letters->query.with_messages = true;
	status = bk_hub_jobs_list(letters, requeue_page, &r);
	if (status != BK_ECANCELED)
		(void)call_succeeded(s, letters, status);
	free(r.page);
	if (r.failed > NAMED_MAX)
		bk_log(BK_LOG_ERROR,
		    "%.*s: cannot requeue %" PRIu64 " messages in all",
		    BYTES_TEXT(letters->topic), r.failed);
	if (r.repeated > 0)
		bk_log(BK_LOG_WARNING,
		    "%.*s: dead letters that were requeued already, and got no second job: %" PRIu64,
		    BYTES_TEXT(letters->topic), r.repeated);
	if (r.foreign > 0)
		bk_log(BK_LOG_WARNING,
		    "%.*s: dead letters that stay, because they failed in other regions: %" PRIu64,
		    BYTES_TEXT(letters->topic), r.foreign);
	return (r.added);
}
