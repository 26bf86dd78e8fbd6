/*
 * cluster.c - "bk-ledger cluster": prints a summary of the cluster.
 *
 * An operand selects another action: "init" creates a cluster, "set" changes a
 * cluster-wide setting, and "destroy" deletes its metadata. "restored" skips
 * the ledger ids that may have been issued since a backup was taken, and
 * "protect" restricts the ZooKeeper nodes to given credentials. "moved" retires
 * an embedded store after a move to ZooKeeper, and "dismiss" forgets dead shippers
 * or the last backup.
 */
#include "bk-ledger/cluster/credentials.h"
#include "bk-ledger/cluster/destroy.h"
#include "bk-ledger/cluster/dismiss.h"
#include "bk-ledger/cluster/id_counter.h"
#include "bk-ledger/cluster/moved.h"
#include "bk-ledger/cluster/protect.h"
#include "bk-ledger/common/bookie/bookie_list.h"
#include "bk-ledger/common/bookie/repair_state.h"
#include "bk-ledger/common/command.h"
#include "bk-ledger/common/connection.h"
#include "bk-ledger/common/ledger.h"
#include "bk-ledger/common/releases.h"
#include "bk-ledger/common/restored.h"
#include "bk-ledger/common/rights.h"

#include "base/log/log.h"
#include "base/os/clock.h"
#include "base/text/text.h"
#include "bk-ledger/common/rows.h"
#include "config/opt/common.h"
#include "config/opt/confirm.h"
#include "meta/chain/lag_permission.h"
#include "meta/store/node.h"
#include "meta/underrep/underrep.h"

#include <bsd/string.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sysexits.h>

static struct {
	struct rows_style style;
	bool dry_run, force, verify, yes;
	const char *id, *reader;
} opt;

static const struct rows_column columns[] = {
    {'I', "id", false, false},
    {'k', "store", false, false},
    {'r', "root", false, false},
    {'y', "layout", false, false},
    {'b', "bookies", false, false},
    {'w', "writable", false, false},
    {'l', "ledgers", false, false},
    {'a', "auditor", false, true},
    {'R', "repair", false, true},
    {'d', "lost-delay", false, true},
    {'v', "oldest-release", false, true},
};

static const char *
layout_name(enum bk_layout layout)
{
	switch (layout) {
	case BK_LAYOUT_HIERARCHICAL:
		return ("hierarchical");
	case BK_LAYOUT_LONG:
		return ("longhierarchical");
	case BK_LAYOUT_LEGACY:
		return ("legacyhierarchical");
	case BK_LAYOUT_FLAT:
		return ("flat");
	}
	return ("unknown");
}

/* Verify the checksum over all nodes of the embedded metadata store. The store
 * itself logs any mismatch. */
static int
verify(struct bk_runtime *s)
{
	enum bk_status status = bk_node_verify(s->meta);

	if (status == BK_EBADMETA)
		return (EXIT_FAILURE);
	return (status == BK_OK ? EX_OK : bk_runtime_fail(status, "cluster"));
}

static int
show(struct bk_runtime *s)
{
	const char *release = "";
	char *instance;
	struct repair_state repair;
	struct bookie_list l;
	struct rows *o;
	enum bk_status status;
	int64_t *ids, writable = 0;
	size_t n, i;

	if ((status = bookie_list_read(s, &l)) != BK_OK)
		return (bk_runtime_fail(status, "cannot list the bookies"));
	if ((status = ledger_list_all(s, &ids, &n)) != BK_OK)
		return (bk_runtime_fail(status, "cannot list the ledgers"));
	if ((status = repair_state_read(s, bk_wall_ms(), &repair)) != BK_OK)
		return (
		    bk_runtime_fail(status, "cannot read the repair status"));
	status = bk_tree_instance(&s->tree, &instance);
	if (status != BK_OK && status != BK_ENONODE)
		return (bk_runtime_fail(status, "cluster"));
	for (i = 0; i < l.n; i++)
		writable += l.item[i].writable;
	o = rows_open(columns, sizeof(columns) / sizeof(columns[0]),
	    &opt.style);
	rows_text(o, 'I', instance != NULL ? instance : "");
	rows_text(o, 'k', s->meta->kind);
	rows_text(o, 'r', s->tree.root);
	rows_text(o, 'y', layout_name(s->tree.layout));
	rows_int(o, 'b', (int64_t)l.n);
	rows_int(o, 'w', writable);
	rows_int(o, 'l', (int64_t)n);
	rows_text(o, 'a', repair.auditor);
	rows_text(o, 'R', repair.off ? "off" : "on");
	if (repair.delay_s >= 0)
		rows_int(o, 'd', repair.delay_s);
	status = rows_prints(o, 'v') ? releases_oldest(s, &release) : BK_OK;
	rows_text(o, 'v', release);
	if (status == BK_OK)
		rows_emit(o);
	free(instance);
	free(ids);
	bookie_list_fini(&l);
	return (rows_close(o,
	    status == BK_OK ? EX_OK : bk_runtime_fail(status, "cluster")));
}

/* The connection to the metadata store for "cluster init". That command cannot
 * use bk_runtime_open(), which requires an existing cluster. */
struct store {
	struct bk_event connected;
	struct bk_loop *loop;
	struct bk_tree tree;
};

static void
state_changed(void *arg, enum bk_meta_state state, enum bk_status status,
    const char *reason)
{
	struct store *st = arg;

	if (state == BK_META_FAILED) {
		bk_log(BK_LOG_ERROR, "cluster: %s", reason);
		bk_event_complete(&st->connected, status);
	} else if (state == BK_META_NEW_SESSION || state == BK_META_CONNECTED) {
		bk_event_complete(&st->connected, BK_OK);
	}
}

static int
create_tree(struct store *st, const struct bk_cluster_uri *uri)
{
	enum bk_status status;

	if (uri->layout != NULL &&
	    bk_layout_by_name(uri->layout, &st->tree.layout) != 0)
		bk_usage("unknown ledger layout '%s'", uri->layout);
	if ((status = bk_event_wait(st->tree.meta->env, &st->connected,
		 BK_FOREVER)) != BK_OK)
		return (bk_status_exit(status));
	(void)strlcpy(st->tree.root, uri->root, sizeof(st->tree.root));
	if (opt.dry_run)
		return (EX_OK);
	status = bk_tree_init(&st->tree);
	if (status == BK_OK && bk_common.auth_file != NULL)
		status = protect_reserve(&st->tree);
	if (status == BK_OK)
		status = bk_lag_permission_set(&st->tree, true);
	if (status != BK_OK)
		return (bk_runtime_fail(status, "cluster %s", uri->root));
	return (EX_OK);
}

static int
init(void)
{
	struct bk_meta_config config = {.create = !opt.dry_run,
	    .session_timeout = 10 * BK_SECOND,
	    .connect_timeout = 10 * BK_SECOND,
	    .auth_file = bk_common.auth_file};
	struct bk_cluster_uri uri;
	struct store st;
	enum bk_status status;
	const char *why;
	int code;

	if (bk_common.cluster == NULL)
		bk_usage("no cluster specified; use --cluster or set "
			 "BK_CLUSTER");
	if (bk_cluster_uri_parse(bk_common.cluster, &uri, &why) != 0)
		bk_usage("cluster '%s': %s", bk_common.cluster, why);
	memset(&st, 0, sizeof(st));
	if ((st.loop = bk_loop_new()) == NULL)
		return (bk_runtime_fail(BK_ESYS, "cluster"));
	st.tree.meta = bk_meta_open(st.loop, &uri, &config, state_changed, &st,
	    &status, &why);
	if (st.tree.meta == NULL && status == BK_ENONODE && opt.dry_run) {
		code = EX_OK;
	} else if (st.tree.meta == NULL) {
		bk_log(BK_LOG_ERROR, "cluster: %s", why);
		code = bk_status_exit(status);
	} else {
		code = create_tree(&st, &uri);
	}
	bk_meta_close(st.tree.meta);
	bk_loop_free(st.loop);
	bk_cluster_uri_fini(&uri);
	return (code);
}

/* Apply a cluster-wide setting. The only one is "lost-delay=TIME". */
static int
apply_setting(struct bk_runtime *s, const char *setting)
{
	enum bk_status status;
	const char *name, *why;
	char copy[128], *value;
	int64_t delay;

	if ((size_t)snprintf(copy, sizeof(copy), "%s", setting) >=
		sizeof(copy) ||
	    (name = bk_text_setting(copy, &value, &why)) == NULL ||
	    value == NULL || !bk_text_same_name(name, "lost-delay"))
		bk_usage("invalid setting '%s'; expected lost-delay=TIME",
		    setting);
	if (bk_parse_time(value, &delay, &why) != 0)
		bk_usage("'%s' %s", value, why);
	if (opt.dry_run)
		return (EX_OK);
	if ((status = bk_underrep_open(&s->tree)) == BK_OK)
		status = bk_underrep_set_delay(&s->tree, delay / BK_SECOND);
	return (status == BK_OK ? EX_OK : bk_runtime_fail(status, "cluster"));
}

static int
finish_restore(struct bk_runtime *s)
{
	int64_t counter;
	int status = id_counter_read(s, &counter);

	if (status != EX_OK || opt.dry_run)
		return (status);
	status = id_counter_advance(s, counter);
	return (status == EX_OK ? restored_mark_all(s) : status);
}

static int
verify_and_show(struct bk_runtime *s)
{
	int status = opt.verify ? verify(s) : EX_OK;

	return (status == EX_OK ? show(s) : status);
}

int
command_cluster(int argc, char **argv)
{
	static const char *const examples[] = {"bk-ledger cluster",
	    "bk-ledger cluster -o '%I\\n'",
	    "bk-ledger cluster set lost-delay=10m",
	    "bk-ledger cluster init --cluster zk://zk1,zk2,zk3/ledgers", NULL};
	struct bk_opt opts[] = {
	    {'n', "dry-run", BK_OPT_FLAG, .value = &opt.dry_run,
		.help = "check the request, but change nothing"},
	    {0, "id", BK_OPT_TEXT, .value = &opt.id, .arg = "ID",
		.help = "id of the cluster to destroy, as a safeguard"},
	    {'y', "yes", BK_OPT_FLAG, .value = &opt.yes,
		.help = "do not ask for confirmation"},
	    {0, "force", BK_OPT_FLAG, .value = &opt.force,
		.help = "protect even if running programs lose access"},
	    {0, "read-only", BK_OPT_TEXT, .value = &opt.reader, .arg = "FILE",
		.added = 5,
		.help = "protect: let the credentials in FILE only read"},
	    {0, "verify", BK_OPT_FLAG, .value = &opt.verify,
		.help = "check the embedded metadata store for corruption"},
	    ROWS_OPTS(opt.style),
	    BK_COMMON_OPTS,
	    BK_OPT_END,
	};
	struct bk_program program = {.name = "bk-ledger",
	    .command = "cluster",
	    .usage = "[ACTION] ...",
	    .purpose =
		"show, create, configure, upgrade or destroy the cluster\n"
		"ACTION: init upgrade credentials protect restored moved destroy dismiss set",
	    .examples = examples,
	    .opts = opts};
	int i = bk_opt_parse(&program, argc, argv), status;
	bool inits = argc - i == 1 && strcmp(argv[i], "init") == 0;
	bool sets = argc - i == 2 && strcmp(argv[i], "set") == 0;
	bool restores = argc - i == 1 && strcmp(argv[i], "restored") == 0;
	bool ends = argc - i == 1 && strcmp(argv[i], "destroy") == 0;
	bool moves = argc - i == 2 && strcmp(argv[i], "moved") == 0;
	bool dismisses = argc - i == 2 && strcmp(argv[i], "dismiss") == 0;
	bool upgrades = argc - i == 1 && strcmp(argv[i], "upgrade") == 0;
	bool protects = i < argc && strcmp(argv[i], "protect") == 0;
	struct bk_runtime *s;

	if (opt.reader != NULL && !protects)
		bk_usage("--read-only applies only to protect");
	if (argc - i == 2 && strcmp(argv[i], "credentials") == 0)
		return (credentials_create(argv[i + 1], opt.dry_run));
	if (i < argc && !protects && !inits && !sets && !restores && !ends &&
	    !moves && !dismisses && !upgrades)
		bk_usage(
		    "invalid operands; expected none, init, upgrade, credentials DIR, protect, set "
		    "lost-delay=TIME, restored, moved URI, dismiss HOST, dismiss backup or destroy");
	if (ends != (opt.id != NULL))
		bk_usage("destroy and --id ID must be used together");
	if (i < argc)
		bk_opt_warn_ignored((const char *[]){"verify", "json", "format",
					"human", NULL},
		    "with an operand");
	if (opt.force && !protects)
		bk_usage("--force applies only to protect");
	if (protects)
		return (protect_cluster(argv + i + 1, opt.reader, opt.force,
		    opt.dry_run));
	if (inits)
		return (init());
	s = require_cluster(NEED_REGISTRY, moves || dismisses,
	    argv + i + dismisses);
	if (i < argc && !opt.dry_run)
		rights_for_cluster(s, BK_INTENT_ADMINISTER);
	if (ends)
		status = destroy_cluster(s, opt.id, opt.yes, opt.dry_run);
	else if (moves)
		status = moved_retire_store(s, argv[i + 1], opt.dry_run);
	else if (dismisses)
		status = dismiss_record(s, argv[i + 1], opt.dry_run);
	else if (upgrades)
		status = releases_upgrade(s, opt.yes, opt.dry_run);
	else if (restores)
		status = finish_restore(s);
	else
		status =
		    sets ? apply_setting(s, argv[i + 1]) : verify_and_show(s);
	return (status);
}
