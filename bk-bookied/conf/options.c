/* options.c - the option table of bk-bookied. */
#include "bk-bookied/conf/options.h"

#include "base/log/log.h"
#include "config/opt/common.h"
#include "config/opt/config.h"
#include "daemon/process/memory_limit.h"
#include "daemon/settings/reload.h"
#include "env/env.h"
#include "meta/bookie/registry.h"

#include <stdlib.h>
#include <string.h>
#include <sysexits.h>

#define MIB (INT64_C(1024) * 1024)

static const char *const examples[] = {
    "bk-bookied --local 3",
    "bk-bookied --cluster local:/srv/store --listen 3181 --data /srv/bk",
    "bk-bookied --cluster zk://zk1/ledgers --listen 3181 --data /srv/bk",
    NULL,
};

static const struct options defaults = {
    .memory = BK_MEMORY_DEFAULT,
    .journal_size = 64 * MIB,
    .ballast = -1,
    .disk_full = BK_DISK_FULL_DEFAULT,
    .gc_interval = -1,
    .compact_rate = 64 * MIB,
    .scrub_every = 14 * 24 * 3600 * BK_SECOND,
    .max_connections = 10000,
    .session_timeout = 10 * BK_SECOND,
    .run.ready_fd = -1,
};

/* The settings that a reload applies, besides the security settings. */
static const char *const live[] = {"compact-rate", "gc-interval", "read-only",
    "scrub-every", NULL};

/* The command line, saved for options_reload(). */
static int argument_count;
static char **arguments;

/*
 * The option table is static because usage errors that are reported after
 * parsing still refer to it.
 */
static struct bk_opt opts[80];
static const struct bk_program program = {
    .name = "bk-bookied",
    .usage = "[-t] [--local N] [--data DIR]... [OPTION]...",
    .purpose = "Run a bookie, the server that stores ledger entries.",
    .examples = examples,
    .opts = opts,
};

/* Parse the options into `o`, which already holds the defaults. `reloaded` is NULL
 * except for a reload. */
static int
parse(struct options *o, struct bk_common *reloaded)
{
	const struct bk_opt table[] = {
	    {0, "journal", BK_OPT_LIST, BK_OPT_CONFIG, &o->journal,
		.arg = "DIR", .help = "journal directory (repeatable)"},
	    {0, "data", BK_OPT_LIST, BK_OPT_CONFIG, &o->data, .arg = "DIR",
		.help = "data directory for entries (repeatable)"},
	    BK_LISTEN_OPT(&o->run, "3181"),
	    {0, "advertise", BK_OPT_TEXT, BK_OPT_CONFIG, &o->advertise,
		.arg = "HOST:PORT", .help = "address to advertise to clients"},
	    {0, "id", BK_OPT_TEXT, BK_OPT_CONFIG, &o->id, .arg = "ID",
		.help = "bookie id (default: advertised address)"},
	    {0, "instance", BK_OPT_TEXT, BK_OPT_HIDDEN, &bk_common.instance,
		.arg = "NAME", .help = "run a further bookie of this machine"},
	    {0, "rack", BK_OPT_TEXT, BK_OPT_CONFIG | BK_OPT_HIDDEN, &o->rack,
		.arg = "PATH", .help = "rack name, used for replica placement"},
	    {0, "memory", BK_OPT_SIZE, BK_OPT_CONFIG, &o->memory, .arg = "SIZE",
		.help = "memory for unflushed entries (64M)",
		.min = BK_BOOKIE_MEMORY_MIN, .max = INT64_MAX},
	    {0, "journal-size", BK_OPT_SIZE, BK_OPT_CONFIG | BK_OPT_HIDDEN,
		&o->journal_size, .arg = "SIZE",
		.help = "maximum size of a journal segment"},
	    {0, "ballast", BK_OPT_SIZE, BK_OPT_CONFIG | BK_OPT_HIDDEN,
		&o->ballast, .arg = "SIZE",
		.help = "disk space reserved per data directory"},
	    {0, "disk-full", BK_OPT_INT, BK_OPT_CONFIG | BK_OPT_HIDDEN,
		&o->disk_full, .arg = "PERCENT",
		.help = "become read-only at this disk usage"},
	    {0, "disk-resume", BK_OPT_INT, BK_OPT_CONFIG | BK_OPT_HIDDEN,
		&o->disk_resume, .arg = "PERCENT",
		.help = "become writable below this disk usage"},
	    {0, "gc-interval", BK_OPT_TIME, BK_OPT_CONFIG | BK_OPT_HIDDEN,
		&o->gc_interval, .arg = "TIME",
		.help = "time between checks for deleted ledgers"},
	    {0, "compact-rate", BK_OPT_SIZE, BK_OPT_CONFIG | BK_OPT_HIDDEN,
		&o->compact_rate, .arg = "SIZE",
		.help = "compaction limit in bytes per second"},
	    {0, "scrub-every", BK_OPT_TIME, BK_OPT_CONFIG | BK_OPT_HIDDEN,
		&o->scrub_every, .arg = "TIME",
		.help = "verify all files once in this period"},
	    {0, "max-connections", BK_OPT_INT, BK_OPT_CONFIG | BK_OPT_HIDDEN,
		&o->max_connections, .arg = "N",
		.help = "maximum number of client connections"},
	    {0, "session-timeout", BK_OPT_TIME, BK_OPT_CONFIG | BK_OPT_HIDDEN,
		&o->session_timeout, .arg = "TIME",
		.help = "ZooKeeper session timeout"},
	    {0, "read-only", BK_OPT_FLAG, BK_OPT_CONFIG, &o->read_only,
		.help = "refuse new entries"},
	    {0, "accept-damage", BK_OPT_FLAG, BK_OPT_HIDDEN, &o->accept_damage,
		.help = "start even if files are damaged or lost"},
	    {0, "idle-exit", BK_OPT_TIME, BK_OPT_CONFIG | BK_OPT_HIDDEN,
		&o->idle_exit, .arg = "TIME",
		.help = "exit after being idle for this long", .min = BK_MS,
		.max = INT64_MAX},
	    {0, "stay-listed", BK_OPT_FLAG, BK_OPT_CONFIG | BK_OPT_HIDDEN,
		&o->stay_listed,
		.help = "stay registered after the bookie exits"},
	    {0, "local", BK_OPT_INT, 0, &o->local, .arg = "N",
		.help = "run N local bookies for testing", .min = 1, .max = 99},
	    {0, "tls-only", BK_OPT_FLAG, BK_OPT_CONFIG | BK_OPT_HIDDEN,
		&bk_common.tls.only, .help = "refuse unencrypted connections"},
	    {0, "tls-client-auth", BK_OPT_FLAG, BK_OPT_CONFIG | BK_OPT_HIDDEN,
		&bk_common.tls.client_auth,
		.help = "require TLS with a client certificate"},
	    {0, "keygen", BK_OPT_TEXT, BK_OPT_HIDDEN, &o->keygen, .arg = "FILE",
		.help = "generate a key for --key-file and exit"},
	    {'t', "test", BK_OPT_FLAG, 0, &o->test,
		.help = "test the configuration and exit"},
	    {0, "inspect", BK_OPT_FLAG, 0, &o->inspect,
		.help = "list the bookie's files, or dump FILE"},
	    {'J', "json", BK_OPT_FLAG, BK_OPT_HIDDEN, &o->json,
		.help = "print one JSON object per line"},
	    {0, "live", BK_OPT_FLAG, BK_OPT_HIDDEN, &o->live,
		.help = "with --inspect, show only indexed extents"},
	    {0, "check", BK_OPT_FLAG, BK_OPT_HIDDEN, &o->check,
		.help = "check all files for damage and exit"},
	    {0, "rebuild-index", BK_OPT_FLAG, BK_OPT_HIDDEN, &o->rebuild_index,
		.help = "rebuild the index files and exit"},
	    {0, "add-dir", BK_OPT_TEXT, BK_OPT_HIDDEN, &o->add_dir,
		.arg = "DIR", .help = "add a data directory and exit"},
	    {0, "wipe", BK_OPT_FLAG, BK_OPT_HIDDEN, &o->wipe,
		.help = "delete all data if no ledger needs it"},
	    {0, "init", BK_OPT_FLAG, BK_OPT_HIDDEN, &o->init,
		.help = "initialize a new bookie and exit"},
	    {0, "upgrade", BK_OPT_FLAG, BK_OPT_HIDDEN, &o->upgrade,
		.help = "check the format versions of all files"},
	    {'n', "dry-run", BK_OPT_FLAG, BK_OPT_HIDDEN, &o->dry_run,
		.help = "show what would be done; change nothing"},
	    {'y', "yes", BK_OPT_FLAG, BK_OPT_HIDDEN, &o->yes,
		.help = "do not ask for confirmation"},
	    BK_DAEMON_OPTS(&o->run),
	    BK_COMMON_OPTS,
	    BK_OPT_END,
	};
	int first;

	static_assert(sizeof(table) <= sizeof(opts), "more options");
	memcpy(opts, table, sizeof(table));
	if (reloaded != NULL)
		return (bk_reload_options(&program, argument_count, arguments,
		    reloaded));
	first = bk_opt_parse(&program, argument_count, arguments);
	bk_reload_init(&program, live);
	o->operands = arguments + first;
	o->noperands = argument_count - first;
	if (o->noperands > 0 && !o->inspect)
		bk_usage("unexpected operand '%s'", arguments[first]);
	if (o->inspect + o->check + o->rebuild_index + o->wipe + o->init +
		o->upgrade + (o->add_dir != NULL) >
	    1)
		bk_usage("give only one of --inspect, --check, "
			 "--rebuild-index, --add-dir, --wipe, --init and "
			 "--upgrade");
	if (o->dry_run && (o->init || o->upgrade))
		bk_usage("--dry-run cannot be used with --init or --upgrade");
	if (o->dry_run && !o->test && !o->inspect && !o->check &&
	    !o->rebuild_index && !o->wipe && o->add_dir == NULL)
		bk_usage("-n needs --wipe, --rebuild-index or --add-dir; -t "
			 "tests the configuration");
	if (bk_common.instance != NULL &&
	    !bk_bookie_id_strict(bk_common.instance))
		bk_usage("--instance: the name may contain only letters, "
			 "digits, '.', '_', '-' and ':'");
	if (o->keygen != NULL && (o->test || o->dry_run))
		bk_usage("--keygen cannot be combined with -n or -t");
	if (!o->inspect)
		bk_opt_warn_ignored((const char *[]){"live", "json", NULL},
		    "without --inspect");
	return (0);
}

/*
 * Set disk-resume to its default if it is unset. If disk-resume exceeds
 * disk-full, log an error and return the exit status; otherwise return EX_OK.
 */
static int
resolve_thresholds(struct options *o)
{
	const struct bk_opt *resume = bk_opt_find(&program, "disk-resume");

	if (o->disk_resume == 0)
		o->disk_resume = o->disk_full > 5 ? o->disk_full - 5 : 1;
	if (o->disk_resume <= o->disk_full)
		return (EX_OK);
	bk_log(BK_LOG_ERROR, "%s: disk-resume must not exceed disk-full",
	    resume->origin == BK_FROM_LINE ? "--disk-resume" : resume->where);
	return (resume->origin == BK_FROM_LINE ? EX_USAGE : EX_CONFIG);
}

void
options_parse(struct options *o, int argc, char **argv)
{
	int status;

	argument_count = argc;
	arguments = argv;
	*o = defaults;
	(void)parse(o, NULL);
	bk_memory_fit_default(&program, o->local > 0 ? o->local : 1);
	if ((status = resolve_thresholds(o)) != EX_OK)
		exit(status);
}

int
options_reload(struct options *o, struct bk_common *common)
{
	*o = defaults;
	if (parse(o, common) != 0)
		return (-1);
	bk_memory_fit_default(&program, o->local > 0 ? o->local : 1);
	return (resolve_thresholds(o) == EX_OK ? 0 : -1);
}

void
options_warn_delegated(const struct options *o)
{
	/* Local bookies find the configuration files themselves, except one
	 * that -C names. */
	bool has_own_file = o->local > 0 &&
	    bk_opt_find(&program, "config")->origin == BK_FROM_LINE;

	for (const struct bk_opt *opt = opts; opt->name != NULL; opt++)
		if ((opt->origin == BK_FROM_LINE ||
			(opt->origin == BK_FROM_FILE && has_own_file)) &&
		    (bk_guards_is_setting(opt->name) ||
			opt->value == &o->run.user))
			bk_log(BK_LOG_WARNING,
			    "--%s is ignored with --local and in inetd's "
			    "nowait mode; set it for the bookie that serves "
			    "the clients",
			    opt->name);
}

struct bk_guards
options_guards(const struct options *o)
{
	return ((struct bk_guards){.daemon = BK_GUARDS_BOOKIE,
	    .advertise = o->advertise,
	    .lacks_address = o->run.listen.n == 0 && o->advertise == NULL});
}
