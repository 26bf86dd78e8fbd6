/* index.c - "bk-ledger index": builds or deletes the word indexes of named logs. */
#include "bk-ledger/ledgers/index.h"

#include "bk-ledger/common/command.h"
#include "bk-ledger/common/connection.h"
#include "bk-ledger/common/named_log.h"
#include "bk-ledger/common/operand.h"

#include "base/log.h"
#include "client/index/index_lock.h"
#include "client/index/index_sweep.h"
#include "client/index/index_update.h"
#include "config/keys/keyring_file.h"
#include "config/opt/common.h"
#include "config/opt/confirm.h"
#include "connect/rights.h"
#include "format/format.h"
#include "meta/chain/index_nodes.h"
#include "tool/progress.h"

#include <inttypes.h>
#include <sys/param.h>
#include <sysexits.h>

static struct {
	bool deletes;
	const char *key_file;
	struct bk_opt_list match;
} opt;

int
index_remove_leftovers(struct bk_runtime *s)
{
	enum bk_status status = bk_index_sweep(&s->tree);

	return (status == BK_OK ?
		EX_OK :
		bk_runtime_fail(status, "cannot delete the leftover indexes"));
}

static void
get_progress(void *arg, struct bk_progress_state *now)
{
	const struct bk_index_update *u = arg;

	now->n = (uint64_t)u->entries;
	now->bytes = (uint64_t)u->bytes;
	now->all_bytes = (uint64_t)MAX(u->planned_bytes, u->bytes);
}

static void
announce_result(const struct bk_index_update *u)
{
	char size[32], least[32];

	bk_human_size(u->entries > 0 ? u->bytes : u->waiting_bytes, size);
	bk_human_size(u->limits.min_bytes, least);
	if (u->entries > 0)
		bk_announce("%s: indexed %" PRId64 " entries, %s", u->name,
		    u->entries, size);
	else if (u->waiting_bytes > 0)
		bk_announce(
		    "%s: nothing to index yet: the closed ledgers without an index have %s, and an index needs %s",
		    u->name, size, least);
	else
		bk_announce("%s: nothing to index", u->name);
}

/* A pattern may match logs with different keys, or a log that is then deleted, and a
 * cron job must not fail because of them. */
static int
report_result(const struct bk_index_update *u, enum bk_status status,
    bool is_matched)
{
	bool lacks_key = status == BK_ESEALED || status == BK_ENOKEY;

	if (status == BK_OK) {
		announce_result(u);
	} else if (status == BK_EHELD) {
		bk_announce(
		    "%s: skipped, because another process is indexing it",
		    u->name);
	} else if (lacks_key && is_matched) {
		bk_announce(
		    "%s: skipped the encrypted ledgers; give their key with --seal",
		    u->name);
	} else if (u->unreadable >= 0) {
		return (
		    bk_runtime_fail(status, "%s: cannot index ledger %" PRId64,
			u->name, u->unreadable));
	} else if (status != BK_ENONAME || !is_matched) {
		return (bk_runtime_fail(status, "%s", u->name));
	}
	return (EX_OK);
}

static int
update_log(struct bk_runtime *s, const char *name, struct bk_keyring *keyring,
    bool is_matched)
{
	struct bk_index_update u = {.client = &s->client,
	    .name = name,
	    .keyring = keyring,
	    .limits = BK_INDEX_LIMITS};
	const struct bk_progress_work work = {.target = name,
	    .what = "entries indexed",
	    .look = get_progress,
	    .arg = &u};
	struct bk_progress *progress = bk_progress_new(s->loop, &work);
	enum bk_status status = bk_index_update(&u);

	bk_progress_free(progress);
	return (report_result(&u, status, is_matched));
}

static int
delete_indexes(struct bk_runtime *s, const char *name, bool is_matched)
{
	struct bk_chain chain;
	enum bk_status status = named_log_chain(s, name, &chain);

	if (status == BK_OK &&
	    (status = bk_index_lock(&s->tree, chain.id)) == BK_OK) {
		status = bk_index_remove_before(&s->tree, chain.id, UINT64_MAX);
		bk_index_unlock(&s->tree, chain.id);
	}
	if (status == BK_EHELD) {
		bk_log(BK_LOG_ERROR,
		    "%s: cannot delete the index while another process is building it",
		    name);
		return (EX_TEMPFAIL);
	}
	if (status == BK_OK || (status == BK_ENONAME && is_matched))
		return (EX_OK);
	return (bk_runtime_fail(status, "%s", name));
}

/* The first `nnamed` logs are operands, and the others match a pattern. */
static int
run(struct bk_runtime *s, const struct operands *logs, size_t nnamed,
    struct bk_keyring *keyring)
{
	enum bk_intent intent =
	    opt.deletes ? BK_INTENT_MANAGE : BK_INTENT_RECOVER;
	size_t refused = 0;
	int result = EX_OK, code;

	for (size_t i = 0; i < logs->n; i++) {
		const char *name = logs->texts[i];

		if ((code = bk_require_log(s, intent, name)) != EX_OK)
			refused++;
		else if (opt.deletes)
			code = delete_indexes(s, name, i >= nnamed);
		else
			code = update_log(s, name, keyring, i >= nnamed);
		result = code != EX_OK ? code : result;
	}
	if (refused > 0 && refused == logs->n)
		return (result);
	code = index_remove_leftovers(s);
	return (result != EX_OK ? result : code);
}

int
command_index(int argc, char **argv)
{
	static const char *const examples[] = {"bk-ledger index numbers",
	    "bk-ledger index --match '*'", "bk-ledger index --delete numbers",
	    NULL};
	struct bk_opt opts[] = {
	    MATCH_OPT(opt.match),
	    {0, "delete", BK_OPT_FLAG, .value = &opt.deletes,
		.help = "delete the indexes, and keep the logs"},
	    {0, "seal", BK_OPT_TEXT, .value = &opt.key_file, .arg = "FILE",
		.help = "use the keys in FILE for encrypted logs"},
	    BK_COMMON_OPTS,
	    BK_OPT_END,
	};
	struct bk_program program = {.name = "bk-ledger",
	    .command = "index",
	    .usage = "[OPTION...] NAME...",
	    .purpose =
		"index the words of named logs, so that bk-read --find reads less",
	    .examples = examples,
	    .opts = opts};
	int i = bk_opt_parse(&program, argc, argv), selected, code = EX_OK;
	enum cluster_need need = opt.deletes ? NEED_STORE : NEED_ALL_BOOKIES;
	struct bk_keyring *keyring = NULL;
	struct operands logs = {0};
	struct bk_runtime *s;

	operand_require_names(argv + i, argc - i);
	operand_check_patterns(&opt.match);
	if (i == argc && opt.match.n == 0)
		bk_usage("missing log name; --match '*' selects all logs");
	if (opt.deletes)
		bk_opt_warn_ignored((const char *[]){"seal", NULL},
		    "with --delete");
	s = opt.match.n > 0 ? connect_cluster(need) :
			      require_cluster(need, argc - i, argv + i);
	if (!opt.deletes && opt.key_file != NULL &&
	    (code = bk_keyring_open(opt.key_file, &keyring)) != EX_OK)
		return (code);
	selected = operands_select(&logs, s, argv + i, argc - i, &opt.match);
	if (s != NULL)
		code = run(s, &logs, (size_t)(argc - i), keyring);
	operands_fini(&logs);
	bk_keyring_close(keyring);
	return (code != EX_OK ? code : selected);
}
