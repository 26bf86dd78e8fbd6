/*
 * set.c - "bk-ledger set": changes the quorum, rollover and retention settings
 * of named logs.
 *
 * A running writer watches the settings. It applies new rollover limits at
 * once, and new retention limits and a new quorum from its next ledger on.
 */
#include "bk-ledger/ledgers/set.h"

#include "bk-ledger/common/command/command.h"
#include "bk-ledger/common/command/connection.h"
#include "bk-ledger/common/command/operand.h"
#include "bk-ledger/common/command/rights.h"
#include "bk-ledger/common/command/store_error.h"
#include "bk-ledger/common/ledger/named_log.h"
#include "bk-ledger/ledgers/truncate.h"

#include "base/log/log.h"
#include "base/saturate.h"
#include "client/clock/age_clock.h"
#include "client/name/named_log.h"
#include "config/opt/common.h"
#include "config/opt/confirm.h"

#include <string.h>
#include <sysexits.h>

static struct {
	int64_t ensemble, write, ack;
	struct log_settings settings;
	struct bk_chain changes; /* A member that is -1 stays unchanged. */
	bool dry_run, yes;
	struct bk_opt_list match;
} opt = {.settings = SETTINGS_NOT_GIVEN};

/* True if a new limit deletes data of at least one log at once. */
static bool deletes;
/* The data that the prompt offers to delete. */
static struct amount selected;
/* The first log whose loss could not be measured, or NULL. */
static const char *uncounted;

void
log_settings_apply(const struct log_settings *s, struct bk_chain *c)
{
	if (s->roll_size >= 0)
		c->roll_bytes = s->roll_size;
	if (s->roll_time >= 0)
		c->roll_age_ms = s->roll_time / BK_MS;
	if (s->keep_size >= 0)
		c->keep_bytes = s->keep_size;
	if (s->keep_time >= 0)
		c->keep_age_ms = s->keep_time / BK_MS;
	if (s->keep_count >= 0)
		c->keep_count = s->keep_count;
}

static bool
is_anything_given(void)
{
	const struct log_settings *s = &opt.settings;

	return (opt.ensemble != 0 || s->roll_size >= 0 || s->roll_time >= 0 ||
	    s->keep_size >= 0 || s->keep_time >= 0 || s->keep_count >= 0);
}

void
log_quorum_apply(int64_t ensemble, int64_t write, int64_t ack,
    struct bk_chain *c)
{
	struct bk_ledger_params p = {.ensemble_size = (int)ensemble,
	    .write_quorum = (int)write,
	    .ack_quorum = (int)ack};

	if (ensemble == 0 && write == 0 && ack == 0)
		return;
	if (bk_ledger_params_check(&p) != BK_OK)
		bk_usage("-E, -W and -A must be given together, with %d >= E "
			 ">= W >= A >= 1",
		    BK_ENSEMBLE_MAX);
	c->ensemble_size = p.ensemble_size;
	c->write_quorum = p.write_quorum;
	c->ack_quorum = p.ack_quorum;
	c->allow_degraded = 0;
}

static bool
needs_confirmation(void)
{
	return (!opt.yes && !opt.dry_run);
}

static bool
cannot_confirm(void)
{
	return (needs_confirmation() && !bk_can_confirm());
}

/* Return `limit` if it is stricter than the stored one, or else 0 for no limit.
 * A dry run also reports what the stored limits are about to delete. */
static int64_t
limit_to_preview(int64_t limit, int64_t stored)
{
	return (opt.dry_run || stored == 0 || limit < stored ? limit : 0);
}

static enum bk_status
measure_loss(struct bk_runtime *s, const char *name,
    const struct bk_chain *stored, struct amount *a)
{
	struct bk_chain c = *stored;
	struct bk_retention limits = {0};

	log_settings_apply(&opt.settings, &c);
	limits.age_ms = limit_to_preview(c.keep_age_ms, stored->keep_age_ms);
	limits.bytes = limit_to_preview(c.keep_bytes, stored->keep_bytes);
	limits.count = limit_to_preview(c.keep_count, stored->keep_count);
	if (limits.age_ms > 0 || limits.bytes > 0 || limits.count > 0)
		return (truncate_preview(s, name, &limits, a));
	return (BK_OK);
}

/* Say how much of a log the new limits delete at once. */
static int
preview_log(struct bk_runtime *s, const struct bk_operand *t)
{
	struct amount a = {0};
	struct bk_chain stored;
	enum bk_status status = named_log_chain(s, t->text, &stored);

	/* update_log() changes no log that is gone or undecodable. */
	if (status != BK_OK &&
	    store_error(status, SKIP_CORRUPT | SKIP_NEWER) == BK_OK)
		return (EX_OK);
	if (status == BK_OK)
		status = measure_loss(s, t->text, &stored, &a);
	if (status != BK_OK)
		bk_log(BK_LOG_WARNING,
		    "%s: cannot tell what the new limits will delete: %s",
		    t->text, bk_runtime_status_text(s, status));
	else if (a.ledgers > 0 && !cannot_confirm())
		bk_log(BK_LOG_WARNING, "%s: the new limits %s delete %s",
		    t->text, opt.dry_run ? "would" : "will", amount_text(&a));
	selected.ledgers += a.ledgers;
	bk_add_saturated(&selected.entries, a.entries);
	bk_add_saturated(&selected.bytes, a.bytes);
	selected.is_partial |= a.is_partial || status != BK_OK;
	if (selected.is_partial && uncounted == NULL)
		uncounted = t->text;
	deletes |= status != BK_OK || a.ledgers > 0;
	return (EX_OK);
}

static bool
needs_preview(void)
{
	const struct log_settings *s = &opt.settings;

	return ((s->keep_size > 0 || s->keep_time > 0 || s->keep_count > 0) &&
	    (opt.dry_run || needs_confirmation() || bk_announces()));
}

/* The number of logs that only a pattern has selected. They follow the operands. */
static int nmatched;

static int
exit_status(const struct bk_operand *t, enum bk_status status)
{
	return (operand_report_change(t->text, status, t->nlater < nmatched));
}

static int
check_readable(struct bk_runtime *s, const struct bk_operand *t)
{
	struct bk_chain chain;

	return (exit_status(t, named_log_chain(s, t->text, &chain)));
}

static int
update_log(struct bk_runtime *s, const struct bk_operand *t)
{
	enum bk_status status =
	    bk_named_log_set(&s->client, t->text, &opt.changes);
	struct bk_age_clock clock;

	if (status != BK_OK)
		return (exit_status(t, status));
	/* A jump of the clock is noticed only after a first reading. */
	if (opt.settings.keep_time > 0)
		(void)bk_age_clock_read(&s->tree, s->client.embedded,
		    BK_CLOCK_WATCH, &clock);
	return (EX_OK);
}

/* Pass on an exit status, and say how to configure a log that is missing. */
static int
suggest_create(int status)
{
	if (status == EX_NOINPUT)
		bk_log(BK_LOG_ERROR,
		    "to configure a log before its first entry, give the same "
		    "options to 'bk-ledger create'");
	return (status);
}

static int
update_all(struct bk_runtime *s, char **names, int n)
{
	int status;

	if (s == NULL)
		return (suggest_create(report_no_cluster(n, names)));
	if (!opt.dry_run)
		rights_for_operands(s, BK_INTENT_MANAGE, names, n);
	status = bk_operands_check_exist(s, names, n - nmatched);
	if (status == EX_OK && needs_preview())
		status = bk_operands_check(s, names, n, preview_log);
	if (status == EX_OK && uncounted != NULL && cannot_confirm())
		return (bk_refuse_uncounted(uncounted));
	if (status == EX_OK && deletes && needs_confirmation())
		operand_confirm(cannot_confirm() ?
			"delete the oldest entries of" :
			"change the limits of",
		    names, n, amount_text(&selected));
	if (status == EX_OK)
		status = bk_operands_apply(s, names, n,
		    opt.dry_run ? check_readable : update_log);
	return (suggest_create(status));
}

int
command_set(int argc, char **argv)
{
	static const char *const examples[] = {"bk-ledger create mylog",
	    "bk-ledger set --keep-time 30d mylog",
	    "bk-ledger set --keep-size 10G --roll-size 1G mylog",
	    "bk-ledger set --keep-time none mylog", NULL};
	struct bk_opt opts[] = {
	    QUORUM_OPTS(opt, 0),
	    SETTINGS_OPTS(opt.settings),
	    {'n', "dry-run", BK_OPT_FLAG, .value = &opt.dry_run,
		.help = "show what would be deleted, but change nothing"},
	    {'y', "yes", BK_OPT_FLAG, .value = &opt.yes,
		.help = "do not ask for confirmation"},
	    MATCH_OPT(opt.match),
	    BK_COMMON_OPTS,
	    BK_OPT_END,
	};
	struct bk_program program = {.name = "bk-ledger",
	    .command = "set",
	    .usage = "[OPTION...] NAME...",
	    .purpose = "change a named log's quorum, rollover and retention; 0 "
		       "removes a limit",
	    .examples = examples,
	    .opts = opts};
	int i = bk_opt_parse(&program, argc, argv), status;
	struct operands list = {0};
	struct bk_runtime *s;

	memset(&opt.changes, -1, sizeof(opt.changes));
	log_quorum_apply(opt.ensemble, opt.write, opt.ack, &opt.changes);
	log_settings_apply(&opt.settings, &opt.changes);
	operand_check_patterns(&opt.match);
	if (i == argc && opt.match.n == 0)
		bk_usage("missing log name");
	if (!is_anything_given())
		bk_usage("nothing to change; give a quorum, --roll-* or "
			 "--keep-* option");
	operand_require_names(argv + i, argc - i);
	/* Only the bookies know the size of an open ledger. */
	s = connect_cluster(needs_preview() ? NEED_REGISTRY : NEED_STORE);
	if ((status = operands_select(&list, s, argv + i, argc - i,
		 &opt.match)) == EX_OK) {
		nmatched = (int)list.n - (argc - i);
		status = update_all(s, list.texts, (int)list.n);
	}
	operands_fini(&list);
	return (status);
}
