/*
 * reader_wait.c - waits for a ledger's last add confirmed (LAC) to advance.
 *
 * Every bookie of the last fragment gets a long poll, because the writer may
 * have stopped writing to any one of them. Each bookie has at most one poll
 * pending. It stays pending when the wait ends and serves the next wait.
 * Protocol v2 has no long poll, so the last entry is read repeatedly instead.
 *
 * If a poll returns early without progress, the bookie does not support long
 * polls, cannot wait for a ledger's first entry, or was just fenced. The next
 * poll is then sent after a delay, which grows each time. The wait fails if
 * every bookie rejects this client, for example after a change to their list of
 * trusted peers.
 *
 * Only a LAC with a valid digest counts. The maxLAC field of a response has no
 * digest, so it only triggers a READ_LAC request. A watch on the metadata
 * detects that the ledger was closed.
 */
#include "client/ledger/reader/reader_impl.h"

#include "base/backoff.h"
#include "client/core/slow_bookie.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#define POLL_TIMEOUT (10 * BK_SECOND)
#define PAUSE_FIRST (20 * BK_MS)
#define PAUSE_MAX (500 * BK_MS)
/* Receiving an entry of up to this size again costs less than an extra round trip. */
#define SMALL_ENTRY 2048

static void poll_all(struct bk_reader *r);

static void
cancel_polls(struct bk_reader *r)
{
	struct bk_follow *w = &r->follow;
	int i;

	for (i = 0; i < w->npolls; i++)
		bk_env_cancel(r->c->env, &w->polls[i].ticket);
	w->npolls = 0;
}

void
bk_follow_stop(struct bk_reader *r)
{
	struct bk_follow *w = &r->follow;

	cancel_polls(r);
	free(w->polls);
	bk_env_timer_free(r->c->env, w->poll_timer);
	bk_env_timer_free(r->c->env, w->deadline);
	memset(w, 0, sizeof(*w));
}

/* Return an access error if every bookie rejects this client, else BK_OK. */
static enum bk_status
refusal(const struct bk_follow *w)
{
	enum bk_status status = BK_OK;
	int i;

	for (i = 0; i < w->npolls; i++)
		if ((status = w->polls[i].refusal) == BK_OK)
			break;
	return (status);
}

static bool
satisfied(const struct bk_reader *r)
{
	return (r->closed || r->lac > r->follow.known ||
	    r->follow.failure != BK_OK || r->follow.woken ||
	    refusal(&r->follow) != BK_OK);
}

static void
end_wait(struct bk_reader *r)
{
	struct bk_follow *w = &r->follow;

	w->active = false;
	w->poll_scheduled = false;
	r->c->env->ops->timer_stop(w->poll_timer);
	r->c->env->ops->timer_stop(w->deadline);
}

void
bk_follow_notify(struct bk_reader *r)
{
	struct bk_follow *w = &r->follow;
	enum bk_status status = BK_OK;

	if (!w->active || (!satisfied(r) && !w->over))
		return;
	if (!satisfied(r))
		status = BK_ETIMEOUT;
	else if (!r->closed && r->lac <= w->known)
		status = w->failure != BK_OK ? w->failure : refusal(w);
	if (refusal(w) != BK_OK)
		/* All bookies rejected this client. Discard those errors, so
		 * that the next wait asks the bookies again. */
		cancel_polls(r);
	end_wait(r);
	w->cb(w->arg, status);
}

static void
wake_if_satisfied(struct bk_reader *r)
{
	if (r->follow.active && satisfied(r))
		bk_reader_notify(r);
}

void
bk_reader_wake(struct bk_reader *r)
{
	r->follow.woken = true;
	wake_if_satisfied(r);
}

/* After a delay, poll each bookie that has no pending poll. The delay doubles
 * each time. */
static void
schedule_polls(struct bk_reader *r)
{
	struct bk_follow *w = &r->follow;

	if (!w->active || w->poll_scheduled)
		return;
	w->poll_scheduled = true;
	r->c->env->ops->timer_set(w->poll_timer,
	    bk_backoff(&w->pause, PAUSE_FIRST, PAUSE_MAX));
}

static void
on_poll_timer(void *arg)
{
	struct bk_reader *r = arg;
	int i;

	r->follow.poll_scheduled = false;
	for (i = 0; i < r->follow.npolls; i++)
		r->follow.polls[i].later = false;
	poll_all(r);
}

static void
on_deadline(void *arg)
{
	struct bk_reader *r = arg;

	r->follow.over = true;
	bk_reader_notify(r);
}

static void on_response(void *arg, const struct bk_response *resp);

static void
send_request(struct bk_poll *p, struct bk_request *req, int64_t timeout)
{
	struct bk_reader *r = p->reader;

	req->version = (uint8_t)r->c->wire_version;
	req->ledger_id = r->ledger_id;
	req->entry_id = -1;
	if (p->replica->peer != NULL)
		p->ticket = r->c->env->ops->send(r->c->env, p->replica->peer,
		    req, timeout, on_response, p);
	if (p->ticket == 0) {
		p->later = true;
		schedule_polls(r);
	}
}

static void
poll_bookie(struct bk_poll *p)
{
	struct bk_reader *r = p->reader;
	struct bk_request req = {.op = BK_OP_READ};
	int64_t timeout = r->c->request_timeout;

	p->reading_lac = false;
	p->since = bk_now(r->c->env);
	if (r->c->wire_version != 2) {
		req.flags =
		    BK_REQ_PREVIOUS_LAC | BK_REQ_TIMEOUT | BK_REQ_AWAIT_LEDGER;
		req.previous_lac = p->seen > r->lac ? p->seen : r->lac;
		/* A bookie without the extensions returns its last entry whenever a poll
		 * expires. A piggyback poll expires without an entry, but it never proves a
		 * LAC, so it is used only on an idle ledger whose LAC is verified. */
		if (p->repeats_entry && p->seen <= r->lac)
			req.flags |= BK_REQ_PIGGYBACK;
		req.timeout_ms = POLL_TIMEOUT / BK_MS;
		timeout += POLL_TIMEOUT;
	}
	send_request(p, &req, timeout);
}

static void
read_verified_lac(struct bk_poll *p)
{
	struct bk_request req = {.op = BK_OP_READ_LAC};

	p->reading_lac = true;
	send_request(p, &req, p->reader->c->request_timeout);
}

/* A READ_LAC response contains the ledger's last entry. Return whether another bookie is
 * already sending such a response, and a second one would only load the link. */
static bool
is_proof_coming(const struct bk_poll *p)
{
	const struct bk_reader *r = p->reader;

	for (int i = 0; i < r->follow.npolls; i++) {
		const struct bk_poll *other = &r->follow.polls[i];
		struct bk_pending_read read = {other->replica->peer,
		    other->ticket};

		if (other->reading_lac && read.ticket != 0 &&
		    !bk_should_speculate(r->c->env, read, p->replica->peer,
			BK_SPECULATE_AFTER))
			return (true);
	}
	return (false);
}

static bool
is_usable(const struct bk_response *resp)
{
	return (resp->status == BK_OK ||
	    (resp->status == BK_EIO &&
		(resp->present & BK_RESP_LAC_BODY) != 0));
}

/* Return whether the bookie held the poll and had nothing new to report. */
static bool
has_expired(const struct bk_poll *p, const struct bk_response *resp)
{
	return ((is_usable(resp) || resp->status == BK_ENOLEDGER ||
		    resp->status == BK_ENOENTRY) &&
	    bk_now(p->reader->c->env) - p->since >= POLL_TIMEOUT / 2);
}

static bool
is_access_error(enum bk_status status)
{
	return (
	    status == BK_EACCESS || status == BK_ESASL || status == BK_ETLS);
}

static void
on_response(void *arg, const struct bk_response *resp)
{
	struct bk_poll *p = arg;
	struct bk_reader *r = p->reader;
	bool hinted = (resp->present & BK_RESP_MAX_LAC) != 0;
	bool proof = p->reading_lac, more;
	/* A poll can end late, after another bookie has reported the same LAC. */
	bool advanced = hinted && resp->max_lac > p->seen;
	enum bk_status digest;

	p->ticket = 0;
	p->refusal = is_access_error(resp->status) ? resp->status : BK_OK;
	if (is_usable(resp))
		bk_reader_raise_lac(r,
		    bk_lac_of(resp, &r->digester, r->ledger_id, &digest, NULL));
	more = advanced && resp->max_lac > r->lac;
	if ((resp->present & BK_RESP_BODY) != 0 && !r->closed)
		r->entry_size = (r->entry_size + resp->body.len) / 2;
	if (advanced || !is_usable(resp))
		p->repeats_entry = false;
	else if (hinted && resp->body.len > SMALL_ENTRY)
		p->repeats_entry = true;
	p->awaits_proof = more && !proof && is_proof_coming(p);
	if (p->awaits_proof)
		more = advanced = false;
	if (advanced)
		p->seen = resp->max_lac;
	else if (proof && !is_usable(resp))
		p->seen = -1;
	if (more && !proof && !r->closed) {
		read_verified_lac(p);
		return;
	}
	wake_if_satisfied(r);
	if (!r->follow.active || satisfied(r))
		return;
	if ((is_usable(resp) && (advanced || proof)) || has_expired(p, resp)) {
		poll_bookie(p);
	} else {
		p->later = true;
		schedule_polls(r);
	}
}

/* If the metadata has changed, cancel the polls and set up one for each bookie
 * of the current ensemble. */
static int
update_polls(struct bk_reader *r)
{
	struct bk_follow *w = &r->follow;
	const struct bk_fragment *last =
	    &r->meta.fragments[r->meta.nfragments - 1];
	int i;

	if (w->npolls > 0 && w->version == r->version)
		return (0);
	cancel_polls(r);
	for (i = 0; i < r->quorum.ensemble_size; i++) {
		struct bk_poll *p = &w->polls[i];

		*p = (struct bk_poll){.reader = r, .seen = -1};
		p->replica = bk_reader_replica(r, last->bookies[i]);
		if (p->replica == NULL)
			return (-1);
	}
	w->npolls = r->quorum.ensemble_size;
	w->version = r->version;
	return (0);
}

static void
poll_all(struct bk_reader *r)
{
	struct bk_follow *w = &r->follow;
	int i;

	if (!w->active || satisfied(r))
		return;
	if (update_polls(r) != 0) {
		schedule_polls(r);
		return;
	}
	for (i = 0; i < w->npolls; i++) {
		struct bk_poll *p = &w->polls[i];

		if (p->ticket != 0 || p->later)
			continue;
		/* Until the proof arrives, a poll would return the same entry again. */
		if (p->awaits_proof && is_proof_coming(p))
			schedule_polls(r);
		else
			poll_bookie(p);
	}
}

static void
on_metadata(void *arg, enum bk_status status, const struct bk_ledger_meta *m,
    int32_t version)
{
	struct bk_reader *r = arg;

	if (status == BK_OK)
		status = bk_reader_adopt_meta(r, m, version);
	if (status == BK_ENOLEDGER || status == BK_EMOVED)
		r->follow.failure = status;
	wake_if_satisfied(r);
	poll_all(r);
}

static int
prepare(struct bk_reader *r)
{
	struct bk_follow *w = &r->follow;
	struct bk_env *env = r->c->env;

	if (w->polls == NULL)
		w->polls =
		    calloc((size_t)r->quorum.ensemble_size, sizeof(*w->polls));
	if (w->poll_timer == NULL)
		w->poll_timer = env->ops->timer_new(env, on_poll_timer, r);
	if (w->deadline == NULL)
		w->deadline = env->ops->timer_new(env, on_deadline, r);
	if (r->watch == NULL)
		r->watch =
		    bk_ledger_watch_new(r->c, r->ledger_id, on_metadata, r);
	return (w->polls == NULL || w->poll_timer == NULL ||
		    w->deadline == NULL || r->watch == NULL ?
		-1 :
		0);
}

void
bk_reader_wait(struct bk_reader *r, int64_t known, int64_t timeout_ns,
    bk_done_cb *cb, void *arg)
{
	struct bk_follow *w = &r->follow;

	assert(!w->active);
	if (prepare(r) != 0) {
		cb(arg, BK_ENOMEM);
		return;
	}
	w->active = true;
	w->over = w->woken = false;
	w->known = known;
	w->cb = cb;
	w->arg = arg;
	w->pause = 0;
	if (satisfied(r)) {
		bk_reader_notify(r);
		return;
	}
	if (timeout_ns != BK_FOREVER)
		r->c->env->ops->timer_set(w->deadline, timeout_ns);
	on_poll_timer(r);
}
