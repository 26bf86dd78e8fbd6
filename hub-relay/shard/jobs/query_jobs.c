/*
 * query_jobs.c - serves JOBS, which lists one page of a subscription's unfinished jobs.
 *
 * Each job's message is read from the log, for its time and for the filter. The
 * subscription may change or disappear during a read, so it is looked up again afterwards.
 */
#include "hub-relay/shard/steer_impl.h"

#include "base/xalloc.h"
#include "hub-relay/index/lookup.h"
#include "hub-relay/shard/state/shard_state.h"
#include "hub-relay/sharing/sharing.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

/* A page ends at any of these limits. One more message still fits into its frame. */
#define PAGE_BYTES ((size_t)96 << 10)
#define PAGE_READS 256
#define PAGE_TIME (500 * BK_MS)

struct page {
	struct shard *s;
	struct deferred *request;
	struct client *client;
	uint64_t txn_id;
	struct sub_key of; /* has a reference to the subscriber's name */
	struct bk_id_set ids;
	struct bk_id_range left; /* the ids that are not examined yet */
	bool with_messages, omits_bodies;

	/* The subscription's state after the latest read. */
	struct backlog backlog;
	struct bk_hub_prefs prefs;
	int64_t now_ms;

	struct lookup lookup;
	unsigned reads;
	int64_t deadline;
	struct bk_buf rows;
	bool failed; /* The preferences are corrupt. */
};

static void
page_free(void *job)
{
	struct page *p = job;

	if (p->s != NULL)
		intern_unref(p->s->hub->names, p->of.subscriber);
	lookup_fini(&p->lookup);
	bk_id_set_fini(&p->ids);
	bk_buf_fini(&p->rows);
	free(p);
}

/* Update the subscription's state. If it is gone, end the request and return false. */
static bool
refresh(struct page *p)
{
	const struct topics *t = p->s->topics;
	const struct sub *sub = topics_has(t, p->of.topic) ?
	    topics_sub_find(t, p->of.topic, p->of.subscriber) :
	    NULL;

	if (sub == NULL) {
		respond_code(p->s, p->client, p->txn_id, BK_HUB_NOT_SUBSCRIBED,
		    "no such subscription");
		deferred_free(p->request);
		return (false);
	}
	p->backlog = shard_backlog(p->s, p->of.topic, sub);
	p->failed |=
	    bk_hub_prefs_decode(topics_prefs(t, sub), &p->prefs) != BK_OK;
	p->now_ms = shard_clock_ms(p->s);
	return (true);
}

/* Return the first requested unfinished job from `id` onwards, or 0. */
static uint64_t
next_job(const struct page *p, uint64_t id)
{
	const struct bk_id_range *r;

	while ((id = backlog_next(&p->backlog, id)) <= p->left.last &&
	    (r = bk_id_set_from(&p->ids, id)) != NULL) {
		if (r->first <= id)
			return (id);
		id = r->first;
	}
	return (0);
}

/* Return the connection of the attachment's consumer with this client id, or NULL. */
static struct client *
consumer_of(const struct attachment *a, uint32_t id)
{
	const struct client_group *g = client_group(attachment_client(a));

	if (g == NULL)
		return (attachment_client_id(a) == id ? attachment_client(a) :
							NULL);
	for (size_t i = 0; i < g->n; i++)
		if (worker_id(g->members[i]) == id)
			return (g->members[i]);
	return (NULL);
}

/* Describe a job of the list. `is_connected` refers to its latest consumer. */
static void
describe(const struct job *j, bool is_connected, int64_t now_ms,
    struct bk_hub_job *row)
{
	int64_t due_ms = job_delay_end(j);

	if (is_connected)
		due_ms = MAX(due_ms, j->retry_ms);
	row->tries = j->tries;
	row->status = j->status;
	if (j->started && is_connected) {
		row->state = BK_JOB_RUNNING;
	} else if (due_ms > now_ms) {
		row->state = BK_JOB_RETRY;
		row->due_ms = due_ms;
	} else if (j->state == JOB_SENT || j->state == JOB_HELD) {
		row->state = BK_JOB_ASSIGNED;
	}
}

static void
put_row(struct page *p, struct bk_hub_job row)
{
	const struct attachment *a = position_attachment(p->s, p->of);
	const struct job *j = jobs_find(p->backlog.jobs, row.id);
	uint32_t holder = j != NULL ? j->holder : 0;
	struct client *consumer = NULL;
	char number[16];

	if (a != NULL && holder != 0)
		consumer = consumer_of(a, holder);
	if (j != NULL)
		describe(j, consumer != NULL, p->now_ms, &row);
	/* A consumer that does not report on each message has all that were sent. */
	if (a != NULL && consumer == NULL && row.id < attachment_next(a) &&
	    client_group(attachment_client(a)) == NULL) {
		consumer = attachment_client(a);
		holder = attachment_client_id(a);
		row.state = BK_JOB_ASSIGNED;
		row.due_ms = 0;
	}
	if (consumer != NULL)
		row.worker = bk_text_bytes(client_streams(consumer)->name);
	if (consumer != NULL && row.worker.len == 0 && holder != 0) {
		(void)snprintf(number, sizeof(number), "%08" PRIx32, holder);
		row.worker = bk_text_bytes(number);
	}
	xcheck(bk_hub_job_put(&row, &p->rows));
}

/* Add a message's row, unless the subscriber will never get that message. */
static void
put_message(struct page *p, const struct record *r)
{
	struct bk_hub_job row = {.id = r->id, .time_ms = r->time_ms};
	struct bk_hub_message m;
	struct bk_buf bodiless = {0};
	bool is_wanted = true;

	if (bk_hub_has_recipient(r->body))
		is_wanted = bk_hub_is_recipient(r->body,
		    intern_text(p->s->hub->names, p->of.subscriber));
	else if (p->prefs.filter.len > 0)
		is_wanted = bk_hub_message_decode(r->body, &m) == BK_OK &&
		    bk_hub_filter_passes(p->prefs.options, m.header);
	if (p->with_messages)
		row.message = r->body;
	if (p->omits_bodies &&
	    bk_hub_message_decode(row.message, &m) == BK_OK) {
		m.body.len = 0;
		xcheck(bk_hub_message_put(&m, &bodiless));
		row.message = bk_buf_content(&bodiless);
	}
	if (is_wanted)
		put_row(p, row);
	bk_buf_fini(&bodiless);
}

/* Read the next job, or send the page and free it. */
static void
proceed(struct page *p)
{
	const struct bk_hub_jobs_result result = {.last = p->backlog.last,
	    .next = next_job(p, p->left.first),
	    .now_ms = p->now_ms,
	    .is_paused = p->prefs.pause_ms != 0,
	    .items = bk_buf_content(&p->rows)};
	bool is_full = result.items.len >= PAGE_BYTES ||
	    p->reads == PAGE_READS ||
	    (p->reads > 0 && bk_now(p->s->hub->runtime->env) >= p->deadline);

	if (result.next != 0 && !is_full && !p->failed) {
		p->reads++;
		lookup_start(&p->lookup, result.next);
		return;
	}
	if (p->failed)
		respond_code(p->s, p->client, p->txn_id, BK_HUB_DOWN,
		    "the subscription's stored options are corrupt");
	else
		steer_respond(p->s, p->client, p->txn_id, &result);
	deferred_free(p->request);
}

static void
put_entry(struct page *p)
{
	struct record r;

	while (lookup_next(&p->lookup, &r)) {
		p->left.first = r.id + 1;
		if (next_job(p, r.id) == r.id)
			put_message(p, &r);
		if (bk_buf_len(&p->rows) >= PAGE_BYTES)
			return;
	}
}

static void
on_lookup(struct lookup *l, enum bk_status status)
{
	struct page *p = l->arg;

	if (!refresh(p))
		return;
	p->left.first = l->id + 1;
	if (status == BK_OK)
		put_entry(p);
	else if (status == BK_ENOENTRY) /* the rest is not stored yet */
		p->left.last = 0;
	else /* an operator may want to skip an unreadable job */
		put_row(p, (struct bk_hub_job){.id = l->id});
	proceed(p);
}

void
query_jobs(struct shard *s, struct client *c, const struct bk_hub_request *r)
{
	struct bk_hub_jobs_query q;
	struct deferred *request;
	struct sub_key m;
	struct page *p;

	if (steer_decode(s, c, r, &q, &m) == NULL)
		return;
	p = xcalloc(1, sizeof(*p));
	if ((request = defer_for_job(s, c, r, page_free, p)) == NULL)
		return;
	*p = (struct page){.s = s,
	    .request = request,
	    .client = c,
	    .txn_id = r->txn_id,
	    .of = m,
	    .left = q.within,
	    .with_messages = q.with_messages,
	    .omits_bodies = q.omits_bodies,
	    .lookup = {.log = s->log,
		.index = s->index,
		.topic = m.topic,
		.done = on_lookup,
		.arg = p},
	    .deadline = bk_now(s->hub->runtime->env) + PAGE_TIME};
	intern_ref(s->hub->names, m.subscriber);
	xcheck(bk_id_set_add_list(&p->ids, q.ids));
	if (refresh(p))
		proceed(p);
}
