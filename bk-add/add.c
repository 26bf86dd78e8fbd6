/*
 * add.c - reads the input and passes each line or other record to sink.c, which
 * stores it as a ledger entry.
 */
#include "bk-add/add.h"

#include "base/log.h"
#include "bk-add/sink.h"
#include "tool/opt/common.h"
#include "tool/stream/async_stdout.h"
#include "tool/stream/ingest.h"

#include <errno.h>
#include <string.h>

struct add {
	const struct options *o;
	struct bk_session *s;
	struct bk_ingest *feed;
	struct sink *sink;
};

/* Callbacks through which the input reader adds entries and closes the sink. */

static int
add_entry(void *arg, const struct bk_input_item *item, int64_t *ledger_id,
    int64_t *entry_id)
{
	struct add *a = arg;

	return (sink_add(a->sink, item->cut.payload, ledger_id, entry_id));
}

static void
close_sink(void *arg, bk_done_cb *done, void *done_arg)
{
	struct add *a = arg;

	sink_close(a->sink, done, done_arg);
}

static void
format_value(void *arg, char letter, struct bk_value *v)
{
	const struct add *a = arg;
	const struct bk_pending_items *pending = bk_ingest_pending(a->feed);
	const struct bk_pending_item *entry = bk_pending_first(pending);

	switch (letter) {
	case 'l':
		bk_value_int(v, entry->ledger_id);
		break;
	case 'e':
		bk_value_int(v, entry->id);
		break;
	case 'S':
	case 'R':
		bk_value_int(v, (int64_t)entry->len);
		break;
	case 's':
		bk_value_bytes(v, bk_pending_payload(pending));
		break;
	case 'n':
		bk_value_text(v, a->o->target);
		break;
	}
}

static const struct bk_ingest_ops feed_ops = {
    .add = add_entry,
    .close = close_sink,
    .value = format_value,
};

/* Callbacks that pass the events of the ledger writer to the input reader. */

static void
on_opened(void *arg, enum bk_status status)
{
	struct add *a = arg;

	bk_ingest_opened(a->feed, status);
}

static void
on_acked(void *arg, int64_t ledger_id, int64_t entry_id)
{
	struct add *a = arg;
	struct bk_pending_items *pending = bk_ingest_pending(a->feed);
	const struct bk_pending_item *e;

	while ((e = bk_pending_first(pending)) != NULL &&
	    (e->ledger_id != ledger_id || e->id <= entry_id))
		bk_ingest_pop(a->feed);
}

static void
on_writable(void *arg)
{
	struct add *a = arg;

	bk_ingest_resume(a->feed);
}

static void
on_failed(void *arg, enum bk_status status)
{
	struct add *a = arg;

	bk_ingest_failed(a->feed, status);
}

static const struct sink_events sink_events = {
    .opened = on_opened,
    .acked = on_acked,
    .writable = on_writable,
    .failed = on_failed,
};

static void
run(struct add *a)
{
	struct bk_session_config config = {
	    .cluster = bk_common.cluster,
	    .auth_file = bk_common.auth_file,
	    .bookies = true,
	    .need_bookies = true,
	    .window_entries = a->o->window_entries,
	    .window_bytes = a->o->window_bytes,
	};
	enum bk_status status = bk_session_open(&config, &a->s);

	if (status != BK_OK) {
		bk_ingest_opened(a->feed, status);
		return;
	}
	if (bk_ingest_start(a->feed, a->s->loop) == 0)
		a->sink = sink_open(a->s, a->o, &sink_events, a);
	if (a->sink != NULL) {
		bk_ingest_run(a->feed);
		return;
	}
	bk_log(BK_LOG_ERROR, "%s: cannot start writing: %s", a->o->target,
	    strerror(errno));
	bk_ingest_opened(a->feed, BK_ENOMEM);
}

int
add_run(const struct options *o)
{
	struct add a = {.o = o};
	int signo, status = bk_ingest_new(&o->feed, &feed_ops, &a, &a.feed);

	if (status != 0)
		return (status);
	run(&a);
	status = bk_ingest_finish(a.feed);
	signo = bk_ingest_signal(a.feed);
	sink_free(a.sink);
	bk_ingest_free(a.feed);
	bk_session_close(a.s);
	if (signo != 0)
		bk_end_by_signal(signo);
	return (status);
}
