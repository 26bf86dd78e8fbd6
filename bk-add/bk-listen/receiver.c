/*
 * receiver.c - feeds the entries of all connections and datagrams to one appender.
 *
 * The datagrams get a turn after each turn of a connection, because they cannot wait as long.
 * SIGTERM closes the listening sockets, and the run ends once all received input is stored.
 * A run that must end earlier saves its lines (rescue.c), and the next one stores them before
 * any other input (replay.h).
 */
#include "bk-add/bk-listen/receiver.h"

#include "base/log/log.h"
#include "base/xalloc.h"
#include "bk-add/bk-listen/http.h"
#include "bk-add/bk-listen/http_report.h"
#include "bk-add/bk-listen/http_standby.h"
#include "bk-add/bk-listen/receiver_impl.h"
#include "bk-add/writer/append/backward.h"
#include "bk-add/writer/monitor/exporter.h"
#include "bk-add/writer/monitor/presence.h"
#include "crypto/encrypt.h"
#include "tool/async_stdout.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sysexits.h>

#define DATAGRAM_TURN_BYTES 131072
/* Senders do not repeat their input, so SIGTERM waits this long for the end of an
 * outage. */
#define STOP_WAIT (30 * BK_SECOND)

static void
close_confirmed(struct receiver *r)
{
	senders_confirm(r->senders, r->stored);
	acceptor_update(&r->acceptor);
}

static bool
has_unread_input(const struct receiver *r)
{
	return (r->has_lost_input || endpoints_have_input(&r->endpoints) ||
	    (r->has_inputs &&
		(senders_have_input(r->senders) ||
		    datagrams_are_waiting(r->datagrams))));
}

static void
restart_stop_wait(struct receiver *r)
{
	int64_t limit = r->f.o->wait;

	bk_timer_set(r->give_up, limit != BK_FOREVER ? limit : STOP_WAIT);
}

static enum bk_input_result
out_of_memory(struct receiver *r)
{
	(void)bk_runtime_fail(BK_ENOMEM, "%s", r->f.o->target);
	r->is_out_of_memory = true;
	return (BK_INPUT_BAD);
}

void
receiver_prepare_entry(struct receiver *r, struct bk_bytes prefix,
    struct bk_input_item *item)
{
	struct bk_split_entry *cut = &item->cut;

	if (!r->f.o->listen->with_sender)
		return;
	r->prefixed.end = 0;
	xbuf_put(&r->prefixed, prefix.data, prefix.len);
	xbuf_put(&r->prefixed, cut->payload.data, cut->payload.len);
	cut->payload = bk_buf_content(&r->prefixed);
	/* The writer must not take further entries directly from the splitter. */
	item->splitter = NULL;
}

static enum bk_input_result
supply(struct receiver *r, struct bk_input_item *item, struct bk_bytes prefix,
    int64_t arrived)
{
	receiver_prepare_entry(r, prefix, item);
	rescue_note(r, item, arrived);
	return (BK_INPUT_ITEM);
}

/* Return whether the pending entries may linger, because no sender waits for them. */
static bool
may_linger(const struct receiver *r)
{
	return (!r->is_stopping && !senders_await_confirmation(r->senders) &&
	    !http_awaits_confirmation(r->http));
}

/* The functions below implement struct bk_ingest_ops. */

static int
add(void *arg, const struct bk_input_item *item, int64_t *ledger_id,
    int64_t *entry_id)
{
	struct receiver *r = arg;
	int error;

	if (feeder_add(arg, item, ledger_id, entry_id) == 0)
		return (0);
	/* Lingering entries must not keep the writer's window full. */
	if ((error = errno) == EAGAIN)
		appender_pause(r->f.appender, false);
	errno = error;
	return (-1);
}

static enum bk_input_result
next(void *arg, struct bk_input_item *item)
{
	struct receiver *r = arg;
	uint64_t taken = bk_pending_pushed(bk_ingest_pending(r->f.feed));
	enum bk_input_result saved = replay_next(&r->replay, item);

	if (saved == BK_INPUT_ITEM)
		rescue_note(r, item, NOT_SAVED);
	if (saved != BK_INPUT_END)
		return (saved);
	do {
		enum bk_status status = BK_ENOENTRY;

		if (r->datagram_bytes < DATAGRAM_TURN_BYTES &&
		    datagrams_next(r->datagrams, BK_FOREVER, item)) {
			r->datagram_bytes += item->cut.payload.len + 1;
			return (supply(r, item, datagrams_prefix(r->datagrams),
			    datagrams_arrival(r->datagrams)));
		}
		r->datagram_bytes = DATAGRAM_TURN_BYTES;
		if (!r->is_senders_turn)
			status = http_next(r->http, taken, item);
		if (status == BK_ENOENTRY) {
			r->is_senders_turn = true;
			status = senders_next(r->senders, taken, item);
		}
		if (status == BK_OK && r->is_senders_turn)
			return (supply(r, item, senders_prefix(r->senders),
			    senders_arrival(r->senders)));
		if (status == BK_OK)
			return (
			    supply(r, item, http_prefix(r->http), NOT_SAVED));
		if (status != BK_ENOENTRY)
			return (out_of_memory(r));
		r->datagram_bytes = 0;
		r->is_senders_turn = false;
	} while (http_is_ready(r->http) || senders_are_ready(r->senders) ||
	    datagrams_are_waiting(r->datagrams));
	close_confirmed(r);
	appender_pause(r->f.appender, may_linger(r));
	if (!r->is_stopping || senders_count(r->senders) > 0 ||
	    r->stored < taken)
		return (BK_INPUT_WAIT);
	appender_stop(r->f.appender);
	return (BK_INPUT_END);
}

static void
stop(void *arg)
{
	struct receiver *r = arg;

	presence_signal(r->presence);
	if (r->f.appender == NULL)
		return;
	if (r->is_stopping || (!r->was_open && !has_unread_input(r)) ||
	    bk_ingest_signal(r->f.feed) != 0) {
		appender_stop(r->f.appender);
		return;
	}
	r->is_stopping = true;
	datagrams_stop(r->datagrams);
	http_stop(r->http);
	r->has_lost_input = !acceptor_drain(&r->acceptor, &r->endpoints) &&
	    !r->endpoints.are_inherited;
	acceptor_fini(&r->acceptor);
	endpoints_close(&r->endpoints);
	senders_stop(r->senders);
	restart_stop_wait(r);
}

static bool
must_open(void *arg)
{
	const struct receiver *r = arg;

	return (r->is_stopping);
}

/* The lines for an encrypted log must not reach the disk unencrypted. */
static bool
was_refused_without_key(const struct receiver *r)
{
	return (r->lacks_key ||
	    (!r->was_open && r->f.appender != NULL &&
		appender_status(r->f.appender) == BK_ESEALED));
}

static int start_inputs(struct receiver *r, struct bk_loop *loop);

/* Save what the run has not stored, report what is lost, and return whether there was any
 * such input. This acts only once, and may run on the thread that handles a signal during
 * start-up. */
static bool
save_rest(void *arg)
{
	struct receiver *r = arg;
	bool is_saved;

	if (r->has_ended)
		return (r->had_rest);
	r->has_ended = true;
	r->had_rest = r->stored < r->supplied || has_unread_input(r) ||
	    bk_pending_first(bk_ingest_pending(r->f.feed)) != NULL;
	if (!r->had_rest)
		return (false);
	if (r->wake == NULL && (r->own_loop = bk_loop_new()) != NULL)
		(void)start_inputs(r, r->own_loop);
	is_saved = !was_refused_without_key(r) && rescue_run(r);
	if (!is_saved || has_unread_input(r) || r->is_out_of_memory)
		bk_log(BK_LOG_ERROR,
		    "%s: exiting with received input that is not stored",
		    r->f.o->target);
	return (true);
}

/* The functions below implement struct tracker. Only saved lines have a position. */

static enum bk_status
search(void *arg)
{
	struct receiver *r = arg;

	return (
	    r->was_open ? BK_OK : replay_search(&r->replay, &r->owner, r->s));
}

static enum bk_status
describe(void *arg, const struct bk_ledger_meta *previous,
    struct bk_ledger_meta *meta)
{
	struct receiver *r = arg;

	(void)previous;
	return (replay_describe(&r->replay, meta));
}

static bool
needs_ledger(void *arg)
{
	const struct receiver *r = arg;

	return (r->replay.needs_ledger);
}

static bool
has_times(void *arg)
{
	const struct receiver *r = arg;

	return (replay_is_active(&r->replay));
}

static void
on_stored(void *arg, size_t n)
{
	struct receiver *r = arg;

	r->stored += n;
	if (replay_is_active(&r->replay)) {
		r->replay.stored += n;
		bk_wake_up(r->wake);
	}
	http_confirm(r->http, r->stored);
	close_confirmed(r);
	if (r->is_stopping) {
		restart_stop_wait(r);
		bk_wake_up(r->wake);
	}
}

static void
on_attempted(void *arg, bool opened)
{
	struct receiver *r = arg;

	r->was_open |= opened;
	presence_update(r->presence);
}

static const struct tracker tracker = {.search = search,
    .describe = describe,
    .needs_ledger = needs_ledger,
    .has_times = has_times,
    .stored = on_stored,
    .attempted = on_attempted};

/* The functions below start and end the run. */

static void
on_wake(void *arg)
{
	struct receiver *r = arg;

	bk_ingest_resume(r->f.feed);
}

static void
on_give_up(void *arg)
{
	struct receiver *r = arg;

	appender_stop(r->f.appender);
}

static struct shipper_stats
collect_stats(void *arg)
{
	struct receiver *r = arg;
	struct shipper_stats s = {.unread_bytes = -1,
	    .unread_age = -1,
	    .stored_lines = r->stored,
	    .has_senders = true,
	    .put_http = http_put_metrics};

	if (r->f.waiting.since != 0)
		s.waiting = bk_clock_now() - r->f.waiting.since;
	if (r->f.appender != NULL) {
		s.connections = acceptor_count(&r->acceptor);
		s.dropped_datagrams = datagrams_dropped(r->datagrams);
	}
	return (s);
}

static bool
has_log(void *arg)
{
	const struct receiver *r = arg;

	return (r->was_open);
}

static bool
find_error(void *arg, char text[INPUT_ERROR_SIZE])
{
	const struct receiver *r = arg;

	(void)snprintf(text, INPUT_ERROR_SIZE,
	    "further senders must wait, because %zu are connected",
	    acceptor_count(&r->acceptor));
	return (r->acceptor.is_full && endpoints_have_input(&r->endpoints));
}

/* Return -1 with errno on failure. */
static int
start_inputs(struct receiver *r, struct bk_loop *loop)
{
	struct feeder *f = &r->f;

	if ((r->wake = bk_wake_new(loop, on_wake, r)) == NULL)
		return (-1);
	r->give_up = xnonnull(bk_timer_new(loop, on_give_up, r));
	r->senders = senders_new(loop, f->o, r->wake);
	if ((r->datagrams =
		    datagrams_new(loop, f->o, &r->endpoints, r->wake)) == NULL)
		return (-1);
	r->http = http_new(loop, &f->waiting, &r->endpoints, r->wake);
	if (acceptor_init(&r->acceptor, loop, f->o, &r->endpoints, r->senders,
		http_server_of(r->http)) == -1)
		return (-1);
	r->has_inputs = true;
	return (0);
}

/* Return NULL with errno on failure. */
static struct appender *
start(struct receiver *r)
{
	struct feeder *f = &r->f;
	struct bk_loop *loop = r->s->loop;

	if (bk_ingest_start(f->feed, loop) == -1 ||
	    exporter_attach(r->exporter, loop) == -1 ||
	    start_inputs(r, loop) == -1)
		return (NULL);
	r->presence = presence_new(r->s, f->o, f->feed, has_log, r);
	presence_watch_input(r->presence, find_error);
	return (appender_new(r->s, f->o, f->feed, &f->waiting, &tracker, r));
}

/* Notice a missing key before any input is read, so that inherited sockets keep theirs.
 * Other failures are left to the writer. */
static enum bk_status
check_key(struct receiver *r)
{
	struct backward b;

	if (r->f.o->params.keyring != NULL)
		return (BK_OK);
	backward_open(&b, r->s, r->f.o->target, DELETED_IS_ERROR);
	r->lacks_key = backward_next(&b) &&
	    bk_ledger_meta_custom(&b.meta, BK_ENCRYPT_MARK) != NULL;
	(void)backward_close(&b);
	if (!r->lacks_key)
		return (BK_OK);
	(void)bk_runtime_fail(BK_ESEALED, "%s", r->f.o->target);
	return (BK_ESEALED);
}

static void
run(struct receiver *r)
{
	struct feeder *f = &r->f;
	struct http_standby standby = {0};
	enum bk_status status = BK_ENOMEM;

	if (exporter_start(r->exporter) == 0 &&
	    http_standby_start(&standby, &r->endpoints) == 0)
		status = feeder_connect(f->o, &f->waiting, &r->s);
	else
		(void)bk_runtime_fail(status, "%s", f->o->target);
	if (status == BK_OK)
		status = check_key(r);
	http_standby_stop(&standby);
	if (status != BK_OK) {
		bk_ingest_opened(f->feed, status);
		return;
	}
	f->appender = start(r);
	feeder_run(f, r->s);
}

static void
receiver_fini(struct receiver *r)
{
	exporter_free(r->exporter);
	appender_free(r->f.appender);
	acceptor_fini(&r->acceptor);
	datagrams_free(r->datagrams);
	http_free(r->http);
	endpoints_close(&r->endpoints);
	senders_free(r->senders);
	bk_buf_fini(&r->prefixed);
	bk_buf_fini(&r->arrivals);
	replay_fini(&r->replay);
	free(r->owner.instance);
	bk_wake_free(r->wake);
	bk_timer_free(r->give_up);
	bk_ingest_free(r->f.feed);
	presence_close(r->presence);
	bk_runtime_close(r->s);
	bk_loop_free(r->own_loop);
}

int
receiver_run(const struct options *o)
{
	struct bk_ingest_ops ops = feeder_ops();
	struct receiver r = {.f = {.o = o, .waiting.o = o}};
	int signo = 0, status;

	saved_owner_init(&r.owner, o);
	ops.add = add;
	ops.next = next;
	ops.stop = stop;
	ops.must_open = must_open;
	ops.has_rest = save_rest;
	bk_log_summarize();
	if ((status = endpoints_open(&r.endpoints, o->listen)) == 0 &&
	    (status = exporter_new(o->metrics, collect_stats, &r,
		 &r.exporter)) == 0 &&
	    (status = bk_ingest_new(&o->feed, &ops, &r, &r.f.feed)) == 0) {
		run(&r);
		/* bk_ingest_finish() discards the entries in flight. */
		(void)save_rest(&r);
		status = bk_ingest_finish(r.f.feed);
		signo = bk_ingest_signal(r.f.feed);
	}
	presence_end(r.presence, status);
	receiver_fini(&r);
	if (signo != 0)
		bk_end_by_signal(signo);
	return (r.is_out_of_memory ? EX_OSERR : status);
}
