/* options.c - defines and parses the options of hub-relay. */
#include "hub-relay/core/options.h"

#include "config/opt/common.h"
#include "connect/hubs.h"
#include "daemon/process/memory_limit.h"
#include "daemon/settings/reload.h"
#include "env/env.h"
#include "format/topic_name.h"

#include <string.h>

static const char *const examples[] = {
    "hub-relay --cluster zk://zk1/ledgers --listen 4080",
    "hub-relay -t --region ams --listen 4080",
    "hub-pub --keep 7d orders && hub-relay --list retention orders",
    NULL,
};

static const struct options defaults = {
    .memory = BK_MEMORY_DEFAULT,
    .max_connections = 10000,
    .session_timeout = 5 * BK_SECOND,
    .peer_keep = 7 * 86400 * BK_SECOND,
    .run.ready_fd = -1,
};

/* The settings that a reload applies, besides the security settings. */
static const char *const live[] = {"idle-exit", "max-connections", "memory",
    "peer", "peer-keep", "peer-keep-size", NULL};

/* The command line, saved so that a reload can parse it again. */
static int argument_count;
static char **arguments;

static bool
lists(const struct options *o, const char *what)
{
	return (o->list != NULL && strcmp(o->list, what) == 0);
}

static void
parse_operands(struct options *o, char **operands, int n)
{
	int wanted = lists(o, "topic") || lists(o, "retention");

	if (o->list != NULL && wanted == 0 && !lists(o, "hubs") &&
	    !lists(o, "topics") && !lists(o, "subscriptions") &&
	    !lists(o, "regions"))
		bk_usage("--list: expected hubs, topics, subscriptions, "
			 "regions, topic NAME or retention NAME");
	if (o->delete &&(o->list != NULL || o->wipe || o->test))
		bk_usage(
		    "--delete cannot be combined with --list, --wipe or -t");
	if (o->unlink != NULL &&
	    (o->list != NULL || o->wipe || o->test || o->keygen != NULL ||
		o->delete))
		bk_usage("--unlink cannot be combined with --delete, --keygen, "
			 "--list, --wipe or -t");
	if (o->unlink != NULL && o->unlink[0] == '\0')
		bk_usage("--unlink: missing region name");
	if (o->dry_run && !o->delete &&!o->wipe && !o->test &&
	    o->list == NULL && o->unlink == NULL)
		bk_usage("-n needs --delete, --unlink or --wipe; -t tests the "
			 "configuration");
	if (o->keygen != NULL && (o->test || o->dry_run || o->list != NULL))
		bk_usage("--keygen cannot be combined with --list, -n or -t");
	if (o->delete)
		wanted = 1;
	if (n < wanted && o->delete)
		bk_usage("--delete: missing topic name");
	if (n < wanted)
		bk_usage("--list %s: missing topic name", o->list);
	if (n > wanted)
		bk_usage("unexpected operand '%s'", operands[wanted]);
	if (wanted > 0)
		o->topic = bk_topic_argument(operands[0], false);
}

static void
complete_defaults(struct options *o, const struct bk_program *program)
{
	bk_memory_fit_default(program, 1);
	o->is_peer_keep_default =
	    bk_opt_find(program, "peer-keep")->origin == BK_FROM_DEFAULT;
}

/* Parse the options into `o`, which already holds the defaults. `reloaded` is
 * NULL except for a reload. The option tables are static, because the option
 * parser keeps pointers to them for reporting later usage errors. */
static int
parse(struct options *o, struct bk_common *reloaded)
{
	static struct bk_opt opts[64];
	static struct bk_opt_list unlinked;
	static const struct bk_program program = {
	    .name = "hub-relay",
	    .usage = "[-t] [OPTION]... | --list WHAT | --delete [-y] TOPIC",
	    .purpose = "Run a hub, the publish/subscribe server for topics.",
	    .examples = examples,
	    .opts = opts,
	};
	const struct bk_opt table[] = {
	    BK_LISTEN_OPT(&o->run, "4080"),
	    {0, "advertise", BK_OPT_TEXT, BK_OPT_CONFIG, &o->advertise,
		.arg = "HOST:PORT", .help = "address to advertise to clients"},
	    {0, "region", BK_OPT_TEXT, BK_OPT_CONFIG, &o->region, .arg = "NAME",
		.help = "name of this region (default: standalone)"},
	    {0, "peer", BK_OPT_LIST, BK_OPT_CONFIG, &o->peers,
		.arg = "NAME=ADDR,...",
		.help = "replicate with this remote region's hubs"},
	    {0, "peer-address", BK_OPT_TEXT, BK_OPT_CONFIG | BK_OPT_HIDDEN,
		&o->peer_address, .arg = "HOST:PORT",
		.help = "address to advertise to remote regions"},
	    {0, "peer-keep", BK_OPT_TIME,
		BK_OPT_CONFIG | BK_OPT_HIDDEN | BK_OPT_RETENTION, &o->peer_keep,
		.arg = "TIME",
		.help = "retain messages for an unreachable region (default: "
			"7d)"},
	    {0, "peer-keep-size", BK_OPT_SIZE,
		BK_OPT_CONFIG | BK_OPT_HIDDEN | BK_OPT_RETENTION,
		&o->peer_keep_size, .arg = "SIZE",
		.help = "bytes per shard to retain for an unreachable region "
			"(default: all)"},
	    {0, "shards", BK_OPT_INT, BK_OPT_CONFIG | BK_OPT_HIDDEN, &o->shards,
		.arg = "N",
		.help = "number of shards; fixed when the region is created"},
	    {0, "memory", BK_OPT_SIZE, BK_OPT_CONFIG, &o->memory, .arg = "SIZE",
		.help = "size of the message cache (default: 64M)"},
	    {0, "ledger-size", BK_OPT_SIZE, BK_OPT_CONFIG | BK_OPT_HIDDEN,
		&o->ledger_size, .arg = "SIZE",
		.help = "start a new ledger at this size (default: 32M)"},
	    {'E', "ensemble", BK_OPT_INT, BK_OPT_CONFIG | BK_OPT_HIDDEN,
		&o->ensemble, .arg = "N",
		.help = "number of bookies per ledger"},
	    {'W', "write-quorum", BK_OPT_INT, BK_OPT_CONFIG | BK_OPT_HIDDEN,
		&o->write_quorum, .arg = "N",
		.help = "number of replicas of each message"},
	    {'A', "ack-quorum", BK_OPT_INT, BK_OPT_CONFIG | BK_OPT_HIDDEN,
		&o->ack_quorum, .arg = "N",
		.help = "number of replicas that must confirm a write"},
	    {0, "max-connections", BK_OPT_INT, BK_OPT_CONFIG | BK_OPT_HIDDEN,
		&o->max_connections, .arg = "N",
		.help = "maximum number of connections"},
	    {0, "session-timeout", BK_OPT_TIME, BK_OPT_CONFIG | BK_OPT_HIDDEN,
		&o->session_timeout, .arg = "TIME",
		.help = "ZooKeeper session timeout"},
	    {0, "idle-exit", BK_OPT_TIME, BK_OPT_CONFIG, &o->idle_exit,
		.arg = "TIME", .help = "exit after this long without clients",
		.min = BK_MS, .max = INT64_MAX},
	    {0, "list", BK_OPT_TEXT, 0, &o->list, .arg = "WHAT",
		.help = "hubs, topics, subscriptions, regions, topic NAME"},
	    {0, "delete", BK_OPT_FLAG, BK_OPT_HIDDEN, &o->delete,
		.help = "delete a topic with its messages and subscriptions"},
	    {'J', "json", BK_OPT_FLAG, 0, &o->json,
		.help = "with --list: print one JSON object per line"},
	    BK_HUBS_OPT(o->hub),
	    {0, "keygen", BK_OPT_TEXT, BK_OPT_HIDDEN, &o->keygen, .arg = "FILE",
		.help = "generate a key for --key-file and exit"},
	    {0, "restored", BK_OPT_FLAG, BK_OPT_HIDDEN, &o->restored,
		.help = "declare that the region was restored from a backup"},
	    {0, "unlink", BK_OPT_LIST, BK_OPT_HIDDEN, &unlinked,
		.arg = "REGION", .help = "end the link to a retired region"},
	    {0, "wipe", BK_OPT_FLAG, BK_OPT_HIDDEN, &o->wipe,
		.help = "delete the region with all its topics"},
	    {'n', "dry-run", BK_OPT_FLAG, BK_OPT_HIDDEN, &o->dry_run,
		.help = "with --delete, --unlink or --wipe: only check"},
	    {'y', "yes", BK_OPT_FLAG, BK_OPT_HIDDEN, &o->yes,
		.help = "do not ask for confirmation"},
	    {'t', "test", BK_OPT_FLAG, 0, &o->test,
		.help = "test the configuration and exit"},
	    BK_DAEMON_OPTS(&o->run),
	    BK_COMMON_OPTS,
	    BK_OPT_END,
	};
	int first;

	static_assert(sizeof(table) <= sizeof(opts),
	    "opts is too small for the table");
	memcpy(opts, table, sizeof(table));
	if (reloaded != NULL) {
		int result = bk_reload_options(&program, argument_count,
		    arguments, reloaded);

		complete_defaults(o, &program);
		return (result);
	}
	first = bk_opt_parse(&program, argument_count, arguments);
	complete_defaults(o, &program);
	bk_reload_init(&program, live);
	if (unlinked.n > 1)
		bk_usage(
		    "--unlink can be given only once; run one command for each region");
	if (unlinked.n == 1)
		o->unlink = unlinked.values[0];
	o->has_region_option =
	    bk_opt_find(&program, "region")->origin == BK_FROM_LINE;
	parse_operands(o, arguments + first, argument_count - first);
	return (0);
}

void
options_parse(struct options *o, int argc, char **argv)
{
	argument_count = argc;
	arguments = argv;
	*o = defaults;
	(void)parse(o, NULL);
}

int
options_reload(struct options *o, struct bk_common *common)
{
	*o = defaults;
	return (parse(o, common));
}

struct bk_guards
options_guards(const struct options *o)
{
	return ((struct bk_guards){.daemon = BK_GUARDS_HUB,
	    .advertise = o->advertise,
	    .lacks_address = o->run.listen.n == 0 && o->advertise == NULL,
	    .has_regions = o->peers.n > 0});
}
