/*
 * import.c - "bk-ledger import": creates a named log from an export.
 *
 * Each exported ledger becomes a new ledger with the same entry ids, times and
 * custom metadata. The log gets its name only after the whole input has been
 * verified and stored; see staging.h.
 */
#include "bk-ledger/common/command.h"
#include "bk-ledger/common/connection.h"
#include "bk-ledger/common/ledger.h"
#include "bk-ledger/common/named_log.h"
#include "bk-ledger/common/operand.h"
#include "bk-ledger/common/rights.h"
#include "bk-ledger/ledgers/set.h"
#include "bk-ledger/transfer/input.h"
#include "bk-ledger/transfer/staging.h"

#include "base/array.h"
#include "base/log.h"
#include "client/core/lost.h"
#include "client/ledger/ledger_times.h"
#include "client/name/named_log_params.h"
#include "config/opt/common.h"
#include "crypto/encrypt.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sysexits.h>
#include <unistd.h>

static struct {
	int64_t ensemble, write, ack;
	struct log_settings settings;
	bool dry_run;
} opt = {.settings = SETTINGS_NOT_GIVEN};

struct import {
	struct bk_runtime *s;
	struct input in;
	struct bk_chain settings;
	struct staging staging;
	/* The position that each ledger of `staging` had in the exported log. */
	uint64_t *positions;
	struct bk_writer *writer, *previous;
	struct bk_event writable;
	enum bk_status failure; /* Why `writer` has failed, or BK_OK. */
};

static void
on_acked(void *arg, int64_t last)
{
	(void)arg;
	(void)last;
}

static void
on_writable(void *arg)
{
	struct import *im = arg;

	bk_event_signal(&im->writable);
}

static void
on_failed(void *arg, enum bk_status status)
{
	struct import *im = arg;

	im->failure = status;
	bk_event_signal(&im->writable);
}

static int
set_number(struct bk_ledger_meta *m, const char *key, int64_t n)
{
	char text[24];

	(void)snprintf(text, sizeof(text), "%" PRId64, n);
	return (bk_ledger_meta_set_custom(m, key, text, strlen(text)));
}

/* Adapt the custom metadata of an exported ledger to the new log, whose
 * positions start at 0. Return 0 or -1. */
static int
relabel(const struct import *im, struct bk_ledger_meta *m)
{
	const struct staging *st = &im->staging;
	int64_t run = bk_ledger_meta_number(m, BK_RUN_KEY);
	size_t start = st->n;

	bk_ledger_meta_remove_custom(m, BK_TIMES_KEY);
	bk_ledger_meta_remove_custom(m, BK_CLOSE_KEY);
	bk_ledger_meta_remove_custom(m, BK_RESTORED_KEY);
	while (
	    run >= 0 && start > 0 && im->positions[start - 1] >= (uint64_t)run)
		start--;
	if (run >= 0 && set_number(m, BK_RUN_KEY, (int64_t)start) != 0)
		return (-1);
	if (bk_ledger_meta_custom(m, BK_ENCRYPT_MARK) != NULL &&
	    set_number(m, BK_ENCRYPT_LEDGER_KEY,
		bk_encrypted_for(m, im->in.d.ledger_id)) != 0)
		return (-1);
	return (set_number(m, IMPORT_KEY, im->in.d.ledger_id) |
	    set_number(m, BK_COPIED_KEY, 1) |
	    set_number(m, BK_CHAIN_KEY, st->chain_id) |
	    bk_ledger_meta_set_custom(m, BK_NAME_KEY, st->name,
		strlen(st->name)));
}

static enum bk_status
create_ledger(struct import *im)
{
	static const struct bk_writer_events events = {.acked = on_acked,
	    .writable = on_writable,
	    .failed = on_failed};
	static const struct bk_named_log_params defaults;
	struct bk_ledger_meta *m = &im->in.d.meta;
	struct bk_ledger_params p = bk_named_log_ledger_params(&defaults,
	    &im->settings, &im->s->client);
	enum bk_status status;

	if (relabel(im, m) != 0 ||
	    BK_ARRAY_GROW(im->positions, im->staging.n) != 0)
		return (errno == E2BIG ? BK_ETOOBIG : BK_ENOMEM);
	im->positions[im->staging.n] = im->in.d.position;
	p.ledger_id = -1;
	p.digest = m->digest;
	p.password = (struct bk_password){m->password, m->password_len};
	p.custom = m->custom;
	p.ncustom = m->ncustom;
	p.ctime_ms = m->has_ctime ? m->ctime_ms : 0;
	if (im->previous != NULL)
		p.previous = bk_writer_meta(im->previous, NULL);
	status = bk_writer_create(&im->s->client, &p, &events, im, &im->writer);
	if (status != BK_OK)
		return (status);
	if (p.previous != NULL)
		bk_writer_set_previous(im->writer, p.previous);
	return (staging_append(&im->staging, bk_writer_ledger(im->writer)));
}

static enum bk_status
add_entries(struct import *im, const struct bk_bytes *payloads, size_t n)
{
	enum bk_status status = BK_OK;
	int64_t id;

	for (size_t i = 0; i < n && status == BK_OK;) {
		struct bk_payloads more = {payloads + i + 1, n - i - 1,
		    SIZE_MAX};

		if (bk_writer_add(im->writer, payloads[i].data, payloads[i].len,
			&id) == 0) {
			bk_writer_extend(im->writer, &more);
			i += 1 + more.count;
		} else if (errno != EAGAIN && errno != EPIPE) {
			status = BK_ENOMEM;
		} else if ((status = im->failure) == BK_OK) {
			status = bk_event_wait(im->s->env, &im->writable,
			    BK_FOREVER);
		}
	}
	return (status);
}

/* Store an empty entry for each lost one before `entry_id`. Readers skip them,
 * because the metadata lists them as lost. */
static enum bk_status
fill_gap(struct import *im, int64_t entry_id)
{
	const struct bk_bytes empty = bk_text_bytes("");
	enum bk_status status = BK_OK;

	while (status == BK_OK && bk_writer_pushed(im->writer) + 1 < entry_id)
		status = add_entries(im, &empty, 1);
	return (status);
}

static enum bk_update
set_length(void *length, struct bk_ledger_meta *m, enum bk_status *status)
{
	*status = BK_OK;
	m->length = *(const int64_t *)length;
	return (BK_UPDATE_WRITE);
}

/* Close the ledger. Its length must include the lost entries, because the
 * position of a shipper follows from it. */
static enum bk_status
close_ledger(struct import *im, int64_t last_entry, int64_t length)
{
	struct bk_ledger_meta m = {0};
	enum bk_status status = fill_gap(im, last_entry + 1);
	int32_t version = -1;

	if (status == BK_OK)
		status = bk_writer_finish(im->writer);
	if (status == BK_OK && bk_writer_length(im->writer) != length)
		status =
		    bk_ledger_update(&im->s->tree, bk_writer_ledger(im->writer),
			set_length, &length, &m, &version);
	bk_ledger_meta_fini(&m);
	return (status);
}

/* Store the ledger at which the input stands, and read the item after it. */
static enum bk_status
import_ledger(struct import *im)
{
	const struct export_decoder *d = &im->in.d;
	int64_t last_entry = d->meta.last_entry, length = d->meta.length;
	enum bk_status status = create_ledger(im);

	while (status == BK_OK && input_next(&im->in) == EXPORT_RUN) {
		bk_writer_set_time(im->writer, d->time_ms);
		if ((status = fill_gap(im, d->first_entry)) == BK_OK)
			status = add_entries(im, d->payloads, d->npayloads);
	}
	if (status == BK_OK && im->in.code == EX_OK)
		status = close_ledger(im, last_entry, length);
	bk_writer_free(im->previous);
	im->previous = im->writer;
	im->writer = NULL;
	return (status);
}

static int
report(const struct import *im, enum bk_status status)
{
	const char *why = bk_runtime_status_text(im->s, status);

	if (status == BK_EVERSION || status == BK_ENOLEDGER) {
		why =
		    "its ledgers were deleted, or another import of this name "
		    "has started";
		status = BK_EVERSION;
	}
	bk_log(BK_LOG_ERROR, "%s: cannot import the log: %s%s",
	    im->staging.name, why,
	    status == BK_ENOTENOUGH ? "; -E, -W and -A select another quorum" :
				      "");
	return (bk_status_exit(status));
}

static void
warn_if_expired(const struct import *im)
{
	struct bk_expiry expiry;

	if (bk_named_log_find_expired(&im->s->client, im->staging.name, NULL,
		true, &expiry) == BK_OK &&
	    expiry.position > 0)
		bk_log(BK_LOG_WARNING,
		    "%s: the log's retention will delete %" PRIu64
		    " of its %zu "
		    "ledgers; to keep them, delete the log and import it with "
		    "other --keep-* options",
		    im->staging.name, expiry.position, im->staging.n);
}

static int
import_log(struct import *im)
{
	enum bk_status status = staging_begin(&im->staging);
	int code;

	if (status != BK_OK)
		return (report(im, status));
	(void)input_next(&im->in);
	while (status == BK_OK && im->in.item == EXPORT_LEDGER)
		status = import_ledger(im);
	bk_writer_free(im->previous);
	if (status == BK_OK && im->in.code == EX_OK &&
	    (status = staging_publish(&im->staging, &im->settings)) == BK_OK) {
		warn_if_expired(im);
		return (EX_OK);
	}
	code = status != BK_OK ? report(im, status) : im->in.code;
	if (staging_discard(&im->staging) != BK_OK)
		bk_log(BK_LOG_WARNING,
		    "%s: the ledgers stored so far remain until the command is "
		    "run again",
		    im->staging.name);
	return (code);
}

/* Return whether the ledger `id` was imported from the input's current one. */
static bool
is_copy(struct import *im, int64_t id)
{
	const struct export_decoder *d = &im->in.d;
	struct bk_ledger_meta m;
	bool same = ledger_read(im->s, id, &m, NULL) == BK_OK &&
	    bk_ledger_meta_number(&m, IMPORT_KEY) == d->ledger_id &&
	    m.ctime_ms == d->meta.ctime_ms &&
	    m.last_entry == d->meta.last_entry && m.length == d->meta.length;

	bk_ledger_meta_fini(&m);
	return (same);
}

/* The log exists and has the ledgers `ids`. That is no error if an import of the
 * same data created it, because it may have been interrupted just before its
 * exit. */
static int
compare_existing(struct import *im, const int64_t *ids, size_t n)
{
	enum export_item item;
	size_t i = 0;

	while ((item = input_next(&im->in)) == EXPORT_RUN ||
	    (item == EXPORT_LEDGER && i < n && is_copy(im, ids[i])))
		i += item == EXPORT_LEDGER;
	if (item == EXPORT_INVALID)
		return (im->in.code);
	if (item == EXPORT_END && (i > 0 || n == 0)) {
		bk_log(BK_LOG_WARNING,
		    "%s: this export has already been imported; nothing was "
		    "changed",
		    im->staging.name);
		return (EX_OK);
	}
	bk_log(BK_LOG_ERROR,
	    "%s: a log with this name exists; delete it or choose another name",
	    im->staging.name);
	return (EX_CANTCREAT);
}

static int
verify_input(struct input *in)
{
	while (input_next(in) < EXPORT_END)
		continue;
	return (in->code);
}

static int
run(struct import *im)
{
	enum bk_status status = BK_ENONAME;
	int64_t *ids;
	size_t n;
	int code;

	if (input_next(&im->in) != EXPORT_LOG)
		return (im->in.code);
	im->settings = named_log_settings(&im->in.d.chain);
	log_settings_apply(&opt.settings, &im->settings);
	log_quorum_apply(opt.ensemble, opt.write, opt.ack, &im->settings);
	if (im->s != NULL)
		status =
		    named_log_ledger_ids(im->s, im->staging.name, &ids, &n);
	if (status == BK_ENONAME)
		return (opt.dry_run ? verify_input(&im->in) : import_log(im));
	if (status != BK_OK)
		return (report(im, status));
	if (!opt.dry_run && (status = staging_abandon(&im->staging)) != BK_OK)
		bk_log(BK_LOG_WARNING,
		    "%s: cannot delete the ledgers of an interrupted import: %s",
		    im->staging.name, bk_runtime_status_text(im->s, status));
	code = compare_existing(im, ids, n);
	free(ids);
	return (code);
}

static int
import(char *name)
{
	struct import im = {.staging.name = name};
	struct bk_loop *loop;
	int code;

	im.s = connect_cluster(
	    opt.dry_run ? NEED_STORE_IF_ANY : NEED_WRITABLE_CLUSTER);
	if (!opt.dry_run)
		rights_for_operands(im.s, BK_INTENT_MANAGE, &name, 1);
	if ((loop = im.s != NULL ? im.s->loop : bk_loop_new()) == NULL)
		return (bk_runtime_fail(BK_ESYS, "%s", name));
	im.staging.tree = im.s != NULL ? &im.s->tree : NULL;
	input_init(&im.in, loop, name,
	    opt.dry_run ? "entries checked" : "entries imported");
	code = run(&im);
	input_fini(&im.in);
	staging_fini(&im.staging);
	free(im.positions);
	if (im.s == NULL)
		bk_loop_free(loop);
	return (code);
}

int
command_import(int argc, char **argv)
{
	static const char *const examples[] = {
	    "bk-ledger import copy < numbers.export",
	    "bk-ledger import -n copy < numbers.export",
	    "bk-ledger export numbers | bk-ledger import --keep-time none old",
	    NULL};
	struct bk_opt opts[] = {
	    QUORUM_OPTS(opt, 0),
	    SETTINGS_OPTS(opt.settings),
	    {'n', "dry-run", BK_OPT_FLAG, .value = &opt.dry_run,
		.help = "verify the export, but store nothing"},
	    BK_COMMON_OPTS,
	    BK_OPT_END,
	};
	struct bk_program program = {.name = "bk-ledger",
	    .command = "import",
	    .usage = "[OPTION...] NAME",
	    .purpose = "create the named log NAME from an export on standard "
		       "input",
	    .examples = examples,
	    .opts = opts};
	int i = bk_opt_parse(&program, argc, argv);

	if (argc - i != 1)
		bk_usage("expected one log name; the export is read from "
			 "standard input");
	operand_require_names(argv + i, 1);
	log_quorum_apply(opt.ensemble, opt.write, opt.ack,
	    &(struct bk_chain){0});
	if (isatty(STDIN_FILENO))
		bk_usage("standard input is a terminal; redirect it from an "
			 "export");
	return (import(argv[i]));
}
