/*
 * restore.c - "bk-ledger restore": fills an empty cluster from a backup.
 *
 * The whole backup is verified before the cluster is changed. The ledgers are stored next,
 * and then the logs and shards that list them. The cluster keeps its own identity.
 */
#include "bk-ledger/backup/restore_impl.h"
#include "bk-ledger/common/command/age_limits.h"
#include "bk-ledger/common/command/command.h"
#include "bk-ledger/common/command/connection.h"
#include "bk-ledger/common/command/rights.h"

#include "base/xalloc.h"
#include "config/opt/common.h"
#include "meta/ledger/tree.h"

#include <stdlib.h>
#include <sys/param.h>
#include <sysexits.h>

static struct {
	const char *from, *age_limits;
	bool dry_run, lose_entries;
} opt;

static enum bk_status
verify(struct restore *r, const char *name)
{
	enum bk_status status = restore_verify(r, name);
	bool has_damaged_files = status == BK_OK && r->ndamaged > 0;

	if (status == BK_EDAMAGE || (has_damaged_files && !r->loses_entries))
		return (restore_refuse_damage(r, opt.dry_run));
	return (status);
}

/* Verify the backups before the newest, from newer to older, until one is damaged. Their gaps
 * are no fault, because nothing can fill them any more. */
static enum bk_status
verify_older(struct restore *r)
{
	enum bk_status status = BK_OK;

	for (size_t n = r->dir.nmanifests; status == BK_OK && n > 1; n--) {
		struct restore newer = *r;

		*r = (struct restore){.dir = newer.dir, .verified = &newer};
		status = verify(r, r->dir.manifests[n - 2]->d_name);
		r->verified = NULL;
		restore_fini(&newer);
	}
	return (status);
}

/* Verify what the options select, and refuse an incomplete backup without
 * --lose-entries. */
static enum bk_status
verify_selected(struct restore *r)
{
	enum bk_status status = verify(r, opt.from);
	bool is_refused =
	    status == BK_OK && !r->is_complete && !r->loses_entries;

	if (is_refused)
		restore_explain_gaps(r);
	if (status == BK_OK && opt.dry_run && opt.from == NULL)
		status = verify_older(r);
	if (status != BK_OK || !is_refused)
		return (status);
	r->dir.code = opt.dry_run ? EXIT_FAILURE : EX_DATAERR;
	return (BK_ECANCELED);
}

/* Cookies are counted, because a bookie that is merely down must not lower the number of
 * copies. */
static enum bk_status
count_bookies(struct restore *r)
{
	size_t running = bk_registry_count(r->s->registry);
	struct bk_node cookies;
	enum bk_status status = bk_tree_list(&r->s->tree, "/cookies", &cookies);

	r->nbookies = (int)MAX(cookies.nchildren, running);
	bk_node_fini(&cookies);
	if (status == BK_OK && running == 0)
		return (directory_fail(&r->dir, EX_UNAVAILABLE,
		    "cannot restore, because no bookie is running; start all bookies first"));
	return (status);
}

static enum bk_status
fill_cluster(struct restore *r)
{
	enum bk_status status;

	if ((status = count_bookies(r)) != BK_OK ||
	    (status = restore_begin(r)) != BK_OK)
		return (status);
	if ((status = restore_ledgers(r)) == BK_OK &&
	    (status = restore_nodes(r)) == BK_OK &&
	    (status = restore_owners(r)) == BK_OK &&
	    (status = restore_end(r)) == BK_OK) {
		restore_report_gaps(r);
		if (!restore_report_losses(r, "recorded as lost") &&
		    r->is_complete)
			return (BK_OK);
		return (directory_fail(&r->dir, EXIT_FAILURE,
		    "everything else was restored"));
	}
	/* No check can foresee every refusal, and repeating the command would not help. */
	if (r->is_refused && !r->is_resumed && restore_undo(r) == BK_OK)
		return (directory_fail(&r->dir, r->dir.code,
		    "the restore was undone, so the cluster accepts writers; remove the cause, run 'bk-ledger compact', and restore again"));
	if (r->is_superseded)
		return (status);
	if (r->dir.code == EX_OK)
		r->dir.code = bk_runtime_fail(status, "%s", r->dir.path);
	return (directory_fail(&r->dir, r->dir.code,
	    "the cluster refuses writers until a restore has finished; run the same command again to continue"));
}

static enum bk_status
restore(struct restore *r)
{
	const struct bk_progress_work work = {r->dir.path, "ledgers restored",
	    bk_progress_copy, &r->progress, false};
	struct bk_progress *progress;
	enum bk_status status;

	if (opt.age_limits == NULL &&
	    (status = restore_refuse_expiry(r)) != BK_OK)
		return (status);
	r->s = connect_cluster(NEED_WRITABLE_CLUSTER);
	rights_beyond_appending(r->s, true, NULL);
	rights_for_cluster(r->s, BK_INTENT_ADMINISTER);
	rights_for_cluster(r->s, BK_INTENT_WRITE);
	r->progress.n = r->progress.bytes = 0;
	progress = xnonnull(bk_progress_new(r->s->loop, &work));
	status = fill_cluster(r);
	bk_progress_free(progress);
	return (status);
}

int
command_restore(int argc, char **argv)
{
	static const char *const examples[] = {
	    "seq 1 9 | bk-add numbers && bk-ledger backup backups",
	    "bk-ledger restore -n backups",
	    "XDG_STATE_HOME=~/new bk-ledger restore --age-limits drop backups",
	    NULL};
	struct bk_opt opts[] = {
	    {0, "from", BK_OPT_TEXT, .value = &opt.from, .arg = "MANIFEST",
		.help = "use an older backup from DIR/manifests"},
	    {0, "age-limits", BK_OPT_TEXT, .value = &opt.age_limits,
		.arg = "keep|drop",
		.help = "keep or remove the --keep-time of the logs"},
	    {0, "lose-entries", BK_OPT_FLAG, .value = &opt.lose_entries,
		.help = "restore a damaged or incomplete backup"},
	    {'n', "dry-run", BK_OPT_FLAG, .value = &opt.dry_run,
		.help = "only verify the backups, without a cluster"},
	    BK_COMMON_OPTS,
	    BK_OPT_END,
	};
	struct bk_program program = {.name = "bk-ledger",
	    .command = "restore",
	    .usage = "[OPTION...] DIR",
	    .purpose =
		"fill an empty cluster from a backup in the directory DIR",
	    .examples = examples,
	    .opts = opts};
	int i = bk_opt_parse(&program, argc, argv);
	struct restore r = {0};
	enum bk_status status;

	if (argc - i != 1)
		bk_usage("expected one directory");
	r.drops_limits = age_limits_are_dropped(opt.age_limits);
	r.loses_entries = opt.lose_entries && !opt.dry_run;
	if (opt.from != NULL && strchr(opt.from, '/') != NULL)
		opt.from = strrchr(opt.from, '/') + 1;
	if ((status = directory_open(&r.dir, argv[i], false)) == BK_OK)
		status = verify_selected(&r);
	if (status == BK_OK && !opt.dry_run)
		status = restore(&r);
	restore_fini(&r);
	return (directory_close(&r.dir, status));
}
