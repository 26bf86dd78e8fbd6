/*
 * send.c - selects the messages that an attachment may get next, and encodes
 * them as delivery frames.
 */
#include "hub-relay/delivery/deliver_impl.h"

#include "wire/hedwig/hedwig_delivery.h"

#include <errno.h>
#include <sys/param.h>

static bool
is_wanted(const struct attachment *a, const struct record *m)
{
	/* pass_over() has checked the recipient, whose filter does not apply. */
	if (bk_hub_has_recipient(m->body))
		return (true);
	return ((a->filter == NULL || filter_passes(a->filter, m->body)) &&
	    (!a->is_remote ||
		bk_hub_message_from_region(m->body,
		    a->deliver->hub->region.name)));
}

/* Send the frame that was appended to the output buffer at offset `before`.
 * `encoded` is -1 if appending it failed. */
static void
flush_frame(struct attachment *a, size_t before, int encoded)
{
	struct client_streams *streams = client_streams(a->client);

	if (encoded == -1) {
		client_end(a->client, strerror(errno));
		return;
	}
	if (streams->has_credit)
		streams->credit -= (int64_t)bk_hub_delivery_cost(
		    bk_buf_len(client_out(a->client)) - before - 4);
	a->delivery = 0;
	client_flush_messages(a->client, before);
}

/* Send one frame with the `n` encoded messages in `bodies`. */
static void
send_frame(struct attachment *a, const struct bk_bytes *bodies, size_t n)
{
	struct bk_buf *out = client_out(a->client);
	struct deliver *d = a->deliver;
	size_t before = bk_buf_len(out);

	flush_frame(a, before,
	    bk_hub_deliveries_put(bodies, n, topics_name(d->topics, a->topic),
		intern_text(d->hub->names, a->subscriber), a->delivery, out));
}

void
attachment_send_response(struct attachment *a, const struct bk_hub_response *r)
{
	struct bk_buf *out = client_out(a->client);
	size_t before = bk_buf_len(out);

	flush_frame(a, before, bk_hub_response_encode(r, out));
}

/*
 * Record in the lag histogram that `n` messages, which were published at
 * `time_ms`, are being delivered now.
 */
static void
count_lag(const struct deliver *d, int64_t time_ms, size_t n)
{
	if (n > 0 && d->now_ms >= time_ms)
		bk_hist_add_many(&d->hub->latency.lag,
		    (uint64_t)(d->now_ms - time_ms) * BK_MS, n);
}

/* Return true if the attachment needs no decision or state for single
 * messages. */
static bool
is_plain(const struct attachment *a, const struct job_list *l)
{
	return (l == NULL && a->filter == NULL && a->sparse == NULL &&
	    !a->is_remote && !a->individual);
}

/* Record that a plain attachment has been sent its next `n` messages. */
static void
count_sent(struct attachment *a, size_t n)
{
	a->outstanding += (uint32_t)n;
	a->next += n;
	a->sent = a->next - 1;
}

/* The fast path of send_batch() for a plain attachment. Take the first of the
 * `n` messages, as long as they are consecutive, have the same time and fit
 * into a frame. Return how many were taken, and set *bytes to their size. */
static size_t
take_consecutive(struct attachment *a, const struct record *m, size_t n,
    struct bk_bytes *bodies, size_t *bytes)
{
	size_t i, sum = 0;

	for (i = 0; i < n && m[i].id == a->next + i &&
	     m[i].time_ms == m->time_ms && !bk_hub_has_recipient(m[i].body) &&
	     sum + m[i].body.len <= BK_HUB_DELIVERY_BYTES;
	     i++) {
		bodies[i] = m[i].body;
		sum += m[i].body.len;
	}
	if (i > 0)
		count_sent(a, i);
	*bytes = sum;
	return (i);
}

/* If the next message is for another subscriber, skip it and return true. */
static bool
pass_over(struct attachment *a, const struct record *m)
{
	if (!bk_hub_has_recipient(m->body) ||
	    bk_hub_is_recipient(m->body,
		intern_text(a->deliver->hub->names, a->subscriber)) ||
	    (a->is_transient &&
		bk_hub_is_recipient(m->body, filter_viewed(a->filter))))
		return (false);
	/* A reader of the stored messages may be waiting for this id. */
	if (a->is_transient && a->is_native)
		notice_send(a->deliver, a->client, a->topic, a->subscriber, "",
		    m->id);
	window_jump(a, m->id + 1);
	attachment_skipped(a);
	return (true);
}

/* Return the job list of the subscriber whose view an attachment has, or NULL. */
static const struct job_list *
viewed_jobs(const struct attachment *a)
{
	struct bk_bytes name = filter_viewed(a->filter);

	if (name.len == 0)
		return (NULL);
	return (jobs_of(topics_jobs(a->deliver->topics), a->topic,
	    intern_find(a->deliver->hub->names, name)));
}

/* If the next message is one of the viewed jobs, send it with its tries and return
 * true. */
static bool
send_viewed(struct attachment *a, const struct job_list *viewed,
    const struct record *m)
{
	const struct job *j = jobs_find(viewed, m->id);
	struct bk_hub_response r;

	if (j == NULL)
		return (false);
	r = attachment_job_delivery(a, j, m->body, j->tries + 1);
	window_sent(a, m->id);
	attachment_send_response(a, &r);
	return (true);
}

/* Return true if a message has a recipient, or if the job list `l` knows it. */
static bool
begins_batch(const struct job_list *l, const struct record *m)
{
	return (bk_hub_has_recipient(m->body) ||
	    (l != NULL &&
		(m->id <= l->frontier || jobs_find(l, m->id) != NULL ||
		    bk_id_set_has(&l->skipped, m->id))));
}

/*
 * Send the first of the `n` messages in `m`, and as many more as fit into the
 * same frame. Flow control must allow sending; see window_open(). Return the
 * number of messages that were sent or skipped.
 */
static size_t
send_batch(struct attachment *a, const struct record *m, size_t n)
{
	struct bk_bytes bodies[DELIVER_MAX];
	struct deliver *d = a->deliver;
	size_t max = window_capacity(a,
	    client_streams(a->client)->has_credit ? DELIVER_MAX : 1);
	size_t i, count = 0, nbodies = 0, bytes = 0, timed = 0;
	int64_t time_ms = m->time_ms;
	const struct job_list *l = attachment_jobs(a), *viewed = viewed_jobs(a);
	const struct job *j;
	uint64_t next = jobs_next_unfinished(l, a->next);

	a->failures = 0;
	if (next > a->next) {
		window_jump(a, next);
		attachment_skipped(a);
		return (0);
	}
	if (m->id > a->next) {
		notice_gap(a, m->id - 1);
		if (m->id == a->next)
			return (0); /* the message may be finished */
	}
	if (client_out(a->client) == NULL)
		return (n);
	if (pass_over(a, m) || send_viewed(a, viewed, m))
		return (1);
	if (is_plain(a, l))
		count = nbodies =
		    take_consecutive(a, m, MIN(n, max), bodies, &bytes);
	for (i = count; i < n && count < max && m[i].id == a->next; i++) {
		if (count > 0 && bytes + m[i].body.len > BK_HUB_DELIVERY_BYTES)
			break;
		if (i > 0 && begins_batch(l != NULL ? l : viewed, &m[i]))
			break;
		if (!is_wanted(a, &m[i])) {
			attachment_skip_jobs(a, a->next + 1);
			a->next++;
			attachment_skipped(a);
			continue;
		}
		if (!a->individual)
			window_sent(a, m[i].id);
		if (m[i].time_ms != time_ms) {
			count_lag(d, time_ms, count - timed);
			time_ms = m[i].time_ms;
			timed = count;
		}
		if (l != NULL && !a->individual &&
		    (j = jobs_find(l, m[i].id)) != NULL &&
		    j->deliveries >= a->delivery)
			a->delivery =
			    (uint16_t)MIN(j->deliveries + 1, UINT16_MAX);
		count++;
		bytes += m[i].body.len;
		if (!a->individual || !attachment_send_job(a, &m[i]))
			bodies[nbodies++] = m[i].body;
		else
			max = 0;
	}
	if (nbodies > 0)
		send_frame(a, bodies, nbodies);
	count_lag(d, time_ms, count - timed);
	d->hub->counters.delivered += count;
	d->hub->counters.delivered_bytes += bytes;
	return (i);
}

static bool
send_records(struct attachment *a, const struct record *m, size_t n)
{
	size_t i = 0;

	while (i < n)
		if (m[i].id < a->next)
			i++;
		else if (window_open(a))
			i += send_batch(a, m + i, n - i);
		else
			return (false);
	return (true);
}

bool
attachment_accepts_runs(const struct attachment *a)
{
	return (client_streams(a->client)->level > 0 &&
	    is_plain(a, attachment_jobs(a)));
}

/* Send one frame with as much of the rest of the run `m` as the window allows. */
static void
send_packed(struct attachment *a, const struct record *m)
{
	const struct stored_run *run = m->run;
	const size_t at = (size_t)(a->next - m->id);
	const size_t n = window_capacity(a, run->n - at);
	struct deliver *d = a->deliver;
	struct bk_hub_message first = run->first;
	struct bk_buf *out = client_out(a->client);
	size_t before = bk_buf_len(out);

	first.id = a->next;
	first.body = run->bodies[at];
	a->failures = 0;
	count_sent(a, n);
	client_streams(a->client)->credit -= (int64_t)bk_hub_run_cost(n - 1);
	flush_frame(a, before,
	    bk_hub_run_put(&first, run->bodies + at + 1, n - 1,
		topics_name(d->topics, a->topic),
		intern_text(d->hub->names, a->subscriber), a->delivery, out));
	count_lag(d, m->time_ms, n);
	d->hub->counters.delivered += n;
	d->hub->counters.delivered_bytes +=
	    n == run->n ? run->bytes : stored_run_bytes(run, at, n);
}

static bool
send_run(struct attachment *a, const struct record *m)
{
	const struct record *records;

	if (a->next > record_last_id(m))
		return (true);
	if (!window_open(a))
		return (false);
	if (attachment_accepts_runs(a) && a->next >= m->id &&
	    m->run->bytes <= BK_HUB_DELIVERY_BYTES &&
	    client_out(a->client) != NULL) {
		send_packed(a, m);
		return (a->next > record_last_id(m));
	}
	records = stored_run_records(m);
	return (send_records(a, records, m->run->n));
}

bool
attachment_send(struct attachment *a, const struct record *m, size_t n)
{
	if (m[n - 1].run == NULL)
		return (send_records(a, m, n));
	return (send_records(a, m, n - 1) && send_run(a, &m[n - 1]));
}
