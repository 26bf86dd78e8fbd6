/*
 * export.c - "bk-ledger export": writes a named log to standard output.
 *
 * The export ends where the log ended when the command started, so it does not
 * disturb or chase a running writer. After an error, the output lacks its last
 * record, and "bk-ledger import" refuses it.
 */
#include "bk-ledger/common/command/command.h"
#include "bk-ledger/common/command/connection.h"
#include "bk-ledger/common/command/operand.h"
#include "bk-ledger/common/ledger/named_log.h"
#include "bk-ledger/ledgers/contents.h"

#include "base/file/secret.h"
#include "base/log/log.h"
#include "base/xalloc.h"
#include "bk-ledger/transfer/export_format.h"
#include "client/core/lost.h"
#include "client/ledger/parked.h"
#include "client/ledger/reader/readers_ahead.h"
#include "config/opt/common.h"
#include "env/ahead.h"
#include "tool/async_stdout.h"
#include "tool/progress.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sysexits.h>
#include <unistd.h>

#define OUTPUT_HIGH (1024 * 1024)

struct export
{
	struct bk_runtime *s;
	const char *name;
	struct bk_async_stdout *out;
	struct export_encoder encoder;
	struct bk_progress_state progress;
	struct bk_readers_ahead *ahead;
	struct bk_reader *reader;
	/* Occurs when a read ends, and when the output drains or fails. */
	struct bk_event changed;
	bool reading;
	enum bk_status status;
	int output_error;
	bool begun, has_gap, has_password;
};

static void
on_drained(void *arg)
{
	struct export *x = arg;

	bk_event_signal(&x->changed);
}

static void
on_output_failed(void *arg, int error)
{
	struct export *x = arg;

	x->output_error = error;
	x->status = BK_ESYS;
	bk_event_signal(&x->changed);
}

/* Block while the output is full, or a read is running. */
static enum bk_status
await_progress(struct export *x)
{
	enum bk_status status = BK_OK;

	bk_async_stdout_schedule(x->out);
	while (status == BK_OK && x->status == BK_OK &&
	    (x->reading || bk_async_stdout_full(x->out))) {
		status = bk_event_wait(x->s->env, &x->changed, BK_FOREVER);
		if (x->reading && !bk_async_stdout_full(x->out))
			bk_reader_resume(x->reader);
	}
	return (status != BK_OK ? status : x->status);
}

static bool
on_entry(void *arg, const struct bk_read_entry *e)
{
	struct export *x = arg;
	size_t before = bk_buf_len(x->encoder.out);

	x->progress.n++;
	x->progress.bytes += e->payload.len;
	if (export_put_entry(&x->encoder, e->entry_id, e->time_ms,
		e->header.length, e->payload) != 0) {
		x->status = errno == EMSGSIZE ? BK_ETOOBIG : BK_ENOMEM;
		bk_event_signal(&x->changed);
		return (false);
	}
	if (bk_buf_len(x->encoder.out) == before)
		return (true);
	bk_async_stdout_schedule(x->out);
	bk_async_stdout_flush(x->out);
	return (!bk_async_stdout_full(x->out));
}

static void
on_read(void *arg, enum bk_status status)
{
	struct export *x = arg;

	x->reading = false;
	if (x->status == BK_OK)
		x->status = status;
	bk_event_signal(&x->changed);
}

/* Export the entries up to m->last_entry that have not been given up. */
static enum bk_status
put_entries(struct export *x, int64_t id, const struct bk_ledger_meta *m)
{
	const struct bk_read_options options = {.unconfirmed = true};
	struct bk_runs lost = {0};
	enum bk_status status = bk_lost_read(m, &lost) == 0 ? BK_OK : BK_ENOMEM;
	int64_t end = 0, first;

	if (lost.set.n > 0 ||
	    bk_ledger_meta_custom(m, BK_LOST_END_KEY) != NULL) {
		bk_log(BK_LOG_ERROR,
		    "%s: entries of ledger %" PRId64 " were given up as lost; "
		    "the export records the gap",
		    x->name, id);
		x->has_gap = true;
	}
	while (status == BK_OK &&
	    (first = bk_runs_skip(&lost, end)) <= m->last_entry) {
		end = bk_runs_next(&lost, first);
		if (end == -1 || end > m->last_entry)
			end = m->last_entry + 1;
		x->reading = true;
		bk_reader_read(x->reader, first, end - 1, &options, on_entry,
		    on_read, x);
		status = await_progress(x);
	}
	bk_runs_fini(&lost);
	return (status);
}

static enum bk_status
put_ledger(struct export *x, const struct log_part *p)
{
	int64_t id = p->ledger.ledger_id;
	struct bk_ledger_meta m = {0};
	enum bk_status status = bk_readers_ahead_open(x->ahead, id, &x->reader);

	/* Retention may remove the oldest ledgers until the first is read. */
	if (status != BK_OK)
		return (status == BK_ENOLEDGER && !x->begun ? BK_OK : status);
	x->begun = true;
	status = BK_ENOMEM;
	xcheck(bk_ledger_meta_copy(&m, bk_reader_meta(x->reader)));
	m.state = BK_LEDGER_CLOSED;
	m.last_entry = p->size.entries - 1;
	m.length = p->size.length;
	bk_parked_retire(&m);
	x->has_password |= m.password_len > 0;
	if (export_put_ledger(&x->encoder, p->ledger.position, id, &m) == 0 &&
	    (status = await_progress(x)) == BK_OK)
		status = put_entries(x, id, &m);
	bk_ledger_meta_fini(&m);
	bk_reader_free(x->reader);
	x->reader = NULL;
	return (status);
}

static int
report(const struct export *x, const struct log_part *p, enum bk_status status)
{
	if (x->output_error == EPIPE)
		bk_end_by_sigpipe();
	if (x->output_error != 0) {
		bk_log(BK_LOG_ERROR, "standard output: %s",
		    strerror(x->output_error));
		return (EX_IOERR);
	}
	if (status == BK_ENOLEDGER) {
		bk_log(BK_LOG_ERROR,
		    "%s: the export is incomplete, because ledger %" PRId64
		    " was deleted meanwhile; run the command again",
		    x->name, p->ledger.ledger_id);
		return (EX_TEMPFAIL);
	}
	if (p == NULL)
		return (bk_runtime_fail(status, "%s", x->name));
	return (bk_runtime_fail(status,
	    "%s: the export is incomplete: ledger %" PRId64, x->name,
	    p->ledger.ledger_id));
}

/* Return whether a missing ledger has left the log since it was listed. */
static bool
was_truncated(const struct export *x, const struct log_part *p)
{
	struct bk_chain now;

	return (named_log_chain(x->s, x->name, &now) == BK_OK &&
	    p->ledger.position < now.first);
}

/* Add up the ledgers, and report those that cannot be exported. */
static int
survey(struct export *x, const struct log_contents *c)
{
	for (const struct log_part *p = c->parts; p < c->parts + c->n; p++) {
		if (p->status == BK_OK) {
			x->encoder.has_gaps |= p->has_gaps;
			x->progress.total += (uint64_t)p->size.entries;
			x->progress.all_bytes += (uint64_t)p->size.length;
		} else if (p->status == BK_ENOENTRY && !p->size.is_open) {
			bk_log(BK_LOG_WARNING,
			    "%s: skipping ledger %" PRId64 ", which expired "
			    "after the metadata was backed up",
			    x->name, p->ledger.ledger_id);
		} else if (p->status == BK_EBADMETA) {
			(void)bk_runtime_fail(p->status,
			    "%s: skipping ledger %" PRId64, x->name,
			    p->ledger.ledger_id);
			x->has_gap = true;
		} else if (p->status != BK_ENOLEDGER) {
			return (report(x, p, p->status));
		} else if (!was_truncated(x, p)) {
			bk_log(BK_LOG_ERROR,
			    "%s: skipping ledger %" PRId64
			    ", which was deleted",
			    x->name, p->ledger.ledger_id);
			x->has_gap = true;
		}
	}
	return (EX_OK);
}

static struct bk_readers_ahead *
open_ahead(struct bk_runtime *s, const struct log_contents *c)
{
	struct bk_readers_plan plan = {.ids =
					   xcalloc(c->n + 1, sizeof(int64_t)),
	    .reads_entries = true,
	    .max_width = BK_AHEAD_WIDTH};

	for (const struct log_part *p = c->parts; p < c->parts + c->n; p++)
		if (p->status == BK_OK)
			plan.ids[plan.n++] = p->ledger.ledger_id;
	return (xnonnull(bk_readers_ahead_new(&s->client, &plan)));
}

static int
put_log(struct export *x, const struct log_contents *c)
{
	const struct bk_chain settings = named_log_settings(&c->chain);
	enum bk_status status;
	char file[PATH_MAX];

	x->ahead = open_ahead(x->s, c);
	if (export_put_log(&x->encoder, &settings,
		(int64_t)x->progress.total) != 0)
		return (report(x, NULL, BK_ENOMEM));
	for (const struct log_part *p = c->parts; p < c->parts + c->n; p++)
		if (p->status == BK_OK && (status = put_ledger(x, p)) != BK_OK)
			return (report(x, p, status));
	if (x->has_password && realpath("/dev/stdout", file) != NULL)
		(void)bk_secret_check(file, false);
	if (export_put_end(&x->encoder) != 0)
		return (report(x, NULL, BK_ENOMEM));
	if ((x->output_error = bk_async_stdout_finish(x->out)) != 0)
		return (report(x, NULL, BK_ESYS));
	return (x->has_gap ? EXIT_FAILURE : EX_OK);
}

static int
export_contents(struct export *x, struct log_contents *c)
{
	static const struct bk_async_stdout_events events = {.drained =
								 on_drained,
	    .failed = on_output_failed};
	const struct bk_progress_work work = {x->name, "entries exported",
	    bk_progress_copy, &x->progress, true};
	struct bk_progress *progress;
	int code;

	/* A writer may have acknowledged entries that it has not confirmed to the
	 * bookies. If it has crashed, it never will, although its lock remains for
	 * a while. */
	contents_measure(x->s, c, true);
	if ((code = survey(x, c)) != EX_OK)
		return (code);
	if ((x->out = bk_async_stdout_new(x->s->loop, STDOUT_FILENO,
		 OUTPUT_HIGH, &events, x)) == NULL)
		return (bk_runtime_fail(BK_ESYS, "standard output"));
	x->encoder.out = bk_async_stdout_buf(x->out);
	progress = xnonnull(bk_progress_new(x->s->loop, &work));
	code = put_log(x, c);
	bk_readers_ahead_free(x->ahead);
	bk_progress_free(progress);
	export_encoder_fini(&x->encoder);
	bk_async_stdout_free(x->out);
	return (code);
}

int
command_export(int argc, char **argv)
{
	static const char *const examples[] = {"seq 1 9 | bk-add numbers",
	    "bk-ledger export numbers > numbers.export",
	    "bk-ledger export numbers | zstd > numbers.export.zst", NULL};
	struct bk_opt opts[] = {BK_COMMON_OPTS, BK_OPT_END};
	struct bk_program program = {.name = "bk-ledger",
	    .command = "export",
	    .usage = "NAME",
	    .purpose = "write a named log with its times and settings to "
		       "standard output",
	    .examples = examples,
	    .opts = opts};
	int i = bk_opt_parse(&program, argc, argv), code;
	struct export x = {.name = argv[i]};
	struct log_contents c;
	enum bk_status status;

	if (argc - i != 1)
		bk_usage("expected one log name");
	operand_require_names(argv + i, 1);
	if (isatty(STDOUT_FILENO))
		bk_usage(
		    "the export is binary; redirect it to a file or a pipe");
	x.s = require_cluster(NEED_ANY_BOOKIE, 1, argv + i);
	status = contents_read(x.s, x.name, CONTENTS_EACH, &c);
	code = status == BK_OK ? export_contents(&x, &c) :
				 bk_runtime_fail(status, "%s", x.name);
	contents_fini(&c);
	return (code);
}
