/* feeder.c - the callbacks through which an input reader adds entries and closes the log. */
#include "bk-add/writer/append/feeder.h"

#include "base/log/log.h"
#include "bk-add/writer/append/admission.h"
#include "bk-add/writer/conf/hint.h"
#include "bk-add/writer/record/service.h"
#include "config/opt/common.h"
#include "tool/ignored_input.h"

#include <errno.h>
#include <sys/param.h>

int
feeder_add(void *arg, const struct bk_input_item *item, int64_t *ledger_id,
    int64_t *entry_id)
{
	struct feeder *f = arg;

	if (f->appender == NULL) {
		errno = ENOENT;
		return (-1);
	}
	return (appender_add(f->appender, &item->cut, ledger_id, entry_id));
}

static void
extend(void *arg, struct bk_payloads *more)
{
	struct feeder *f = arg;

	appender_extend(f->appender, more);
}

static size_t
extend_records(void *arg, struct bk_split_entry *cuts, size_t n)
{
	struct feeder *f = arg;

	return (appender_extend_records(f->appender, cuts, n));
}

static void
close_log(void *arg, bk_done_cb *done, void *done_arg)
{
	struct feeder *f = arg;

	if (f->appender != NULL)
		appender_close(f->appender, done, done_arg);
	else
		done(done_arg, BK_OK);
}

struct bk_ingest_ops
feeder_ops(void)
{
	return ((struct bk_ingest_ops){.add = feeder_add,
	    .extend = extend,
	    .extend_records = extend_records,
	    .close = close_log});
}

enum bk_status
feeder_connect(const struct options *o, struct waiting *w,
    struct bk_runtime **s)
{
	struct bk_runtime_config config = {
	    .cluster = bk_common.cluster,
	    .auth_file = bk_common.auth_file,
	    .bookies = true,
	    /* With several logs, the target is only the format of their names. */
	    .first_log = o->is_name && !o->has_many_logs ? o->target : NULL,
	    /* The renewal of the shipper's record must not delay its lines. */
	    .own_thread = o->follow,
	    .need_all = true,
	    .need_bookies = o->is_name,
	    .wait = o->wait,
	    .window_entries = o->window_entries,
	    .window_bytes = o->window_bytes,
	};
	enum bk_status status;

	service_unwatch();
	admission_wait(w);
	if (config.wait != 0) {
		int64_t attempt = waiting_begin(w);

		config.timeout = MIN(attempt, BK_META_TIMEOUT);
		config.wait = MAX(waiting_left(w), 1);
	}
	if ((status = bk_runtime_open(&config, s)) == BK_ENONODE) {
		(void)bk_runtime_fail_no_store(o->target);
		return (BK_ENOLEDGER);
	}
	if (status != BK_OK)
		return (status);
	hint_file_as_name(o, *s);
	bk_warn_replaced_stdin(&o->feed.input);
	(*s)->client.thread_loop = (*s)->loop;
	return (BK_OK);
}

void
feeder_run(struct feeder *f, struct bk_runtime *s)
{
	if (f->appender == NULL) {
		bk_log(BK_LOG_ERROR, "%s: cannot start writing: %s",
		    f->o->target, strerror(errno));
		bk_ingest_opened(f->feed, BK_ENOMEM);
		return;
	}
	s->failed = appender_store_failed;
	s->arg = f->appender;
	bk_ingest_run(f->feed);
	s->failed = NULL;
}
