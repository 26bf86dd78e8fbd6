/*
 * truncate.c - "bk-ledger truncate": deletes the oldest ledgers of a named log.
 *
 * Only whole ledgers are deleted, and never the last one. "--before L:E"
 * therefore keeps all of ledger L.
 */
#include "bk-ledger/ledgers/truncate.h"

#include "bk-ledger/common/command.h"
#include "bk-ledger/common/connection.h"
#include "bk-ledger/common/named_log.h"
#include "bk-ledger/common/operand.h"

#include "tool/opt/common.h"
#include "tool/opt/confirm.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sysexits.h>

static struct {
	bool dry_run, yes;
	const char *before;
	int64_t older, size, count;
} opt = {.size = -1, .count = -1};

/* Return the ledger id of the --before option, which is "L" or "L:E". */
static int64_t
before_ledger(void)
{
	char text[64];
	int64_t id, entry;
	char *colon;

	(void)snprintf(text, sizeof(text), "%s", opt.before);
	if ((colon = strchr(text, ':')) != NULL)
		*colon++ = '\0';
	if (bk_parse_int(text, 0, INT64_MAX, &id) != 0 ||
	    (colon != NULL && bk_parse_int(colon, 0, INT64_MAX, &entry) != 0))
		bk_usage("'%s' is not LEDGER or LEDGER:ENTRY", opt.before);
	return (id);
}

/* *drop is the number of oldest ledgers to delete. Raise it, if necessary, to
 * cover all ledgers before the one given with --before. Return -1 if that
 * ledger is not in the named log. */
static int
count_before(const struct bk_named_log_ledger *ledgers, size_t n, size_t *drop)
{
	int64_t id = before_ledger();
	size_t i;

	for (i = 0; i < n && ledgers[i].ledger_id != id; i++)
		;
	if (i == n)
		return (-1);
	*drop = i > *drop ? i : *drop;
	return (0);
}

static struct bk_retention
limits_from_options(void)
{
	return ((struct bk_retention){
	    .age_ms = opt.older / BK_MS,
	    .bytes = opt.size > 0 ? opt.size : 0,
	    /* --size 0 and --count 0 mean "keep only the last ledger". */
	    .count = opt.size == 0 || opt.count == 0 ? 1 :
		opt.count > 0                        ? opt.count :
						       0,
	});
}

/* List the ledgers of a named log in *places, oldest first. Set *drop to the
 * number that must be deleted to meet the limits `keep`, or the log's own
 * limits if `keep` is NULL. On success the caller frees *places. */
static enum bk_status
find_excess(struct bk_session *s, const char *name,
    const struct bk_retention *keep, bool dry_run,
    struct bk_named_log_ledger **ledgers, size_t *n, size_t *drop)
{
	enum bk_status status = named_log_ledgers(s, name, ledgers, n);
	uint64_t position = 0;

	*drop = 0;
	if (status != BK_OK)
		return (status);
	if ((status = named_log_retention_start(s, name, keep, dry_run,
		 &position)) != BK_OK)
		free(*ledgers);
	while (status == BK_OK && *drop + 1 < *n &&
	    (*ledgers)[*drop].position < position)
		(*drop)++;
	return (status);
}

static enum bk_status
drop_before(struct bk_session *s, const char *name, uint64_t position)
{
	struct bk_await w = {0};

	bk_named_log_truncate(&s->client, name, position, bk_await_done, &w);
	return (bk_await(&w, s->loop));
}

static int
truncate_log(struct bk_session *s, const char *name)
{
	struct bk_retention keep = limits_from_options();
	struct bk_named_log_ledger *ledgers;
	enum bk_status status;
	size_t n, drop;

	status = find_excess(s, name, &keep, opt.dry_run, &ledgers, &n, &drop);
	if (status != BK_OK)
		return (bk_session_fail(status, "%s", name));
	if (opt.before != NULL && count_before(ledgers, n, &drop) != 0) {
		free(ledgers);
		return (
		    bk_session_fail(BK_ENOLEDGER, "%s: %s", name, opt.before));
	}
	if (drop > 0 && !opt.dry_run)
		status = drop_before(s, name, ledgers[drop].position);
	for (size_t i = 0; status == BK_OK && i < drop; i++)
		(void)printf("%lld\n", (long long)ledgers[i].ledger_id);
	free(ledgers);
	return (status == BK_OK ? EX_OK : bk_session_fail(status, "%s", name));
}

int
truncate_to_limits(struct bk_session *s, const char *name, bool dry_run)
{
	struct bk_named_log_ledger *ledgers;
	enum bk_status status;
	size_t n, drop;

	status = find_excess(s, name, NULL, dry_run, &ledgers, &n, &drop);
	if (status != BK_OK)
		return (bk_session_fail(status, "%s", name));
	for (size_t i = 0; dry_run && i < drop; i++)
		(void)printf("%s\t%lld\n", name,
		    (long long)ledgers[i].ledger_id);
	if (drop > 0 && !dry_run)
		status = drop_before(s, name, ledgers[drop].position);
	free(ledgers);
	return (status == BK_OK ? EX_OK : bk_session_fail(status, "%s", name));
}

int
command_truncate(int argc, char **argv)
{
	static const char *const examples[] =
	    {"bk-ledger truncate --before 17:0 mylog",
		"bk-ledger truncate -y --older 30d mylog",
		"bk-ledger truncate -n --size 10G mylog", NULL};
	struct bk_opt opts[] = {
	    {0, "before", BK_OPT_TEXT, .value = &opt.before, .arg = "L[:E]",
		.help = "delete the ledgers before ledger L"},
	    {0, "older", BK_OPT_TIME, .value = &opt.older, .arg = "TIME",
		.help = "delete ledgers with no entry newer than TIME"},
	    {0, "size", BK_OPT_SIZE, .value = &opt.size, .arg = "SIZE",
		.help = "keep only the ledgers with the newest SIZE bytes"},
	    {0, "count", BK_OPT_INT, .value = &opt.count, .arg = "N",
		.help = "keep only the newest N ledgers", .max = INT64_MAX},
	    {'n', "dry-run", BK_OPT_FLAG, .value = &opt.dry_run,
		.help = "show what would be deleted, but delete nothing"},
	    {'y', "yes", BK_OPT_FLAG, .value = &opt.yes,
		.help = "do not ask for confirmation"},
	    BK_COMMON_OPTS,
	    BK_OPT_END,
	};
	struct bk_program program = {.name = "bk-ledger",
	    .command = "truncate",
	    .usage = "[OPTION...] NAME...",
	    .purpose = "delete the oldest ledgers of a named log",
	    .examples = examples,
	    .opts = opts};
	int i = bk_opt_parse(&program, argc, argv), status = EX_OK, code;
	struct bk_session *s;

	if (i == argc)
		bk_usage("missing log name");
	if (opt.before == NULL && opt.older == 0 && opt.size < 0 &&
	    opt.count < 0)
		bk_usage("missing limit; give --before, --older, --size or "
			 "--count");
	operand_require_names(argv + i, argc - i);
	bk_confirm(opt.yes || opt.dry_run, "truncate %s%s", argv[i],
	    argc - i > 1 ? " and more" : "");
	if ((s = connect_cluster(NEED_STORE)) == NULL)
		return (finish_without_cluster(argc - i, argv + i));
	for (; i < argc; i++) {
		code = truncate_log(s, argv[i]);
		status = code != EX_OK ? code : status;
	}
	return (finish_command(s, status));
}
