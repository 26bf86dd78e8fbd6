/* options.c - defines and parses the options of bk-gate. */
#include "bk-bookied/bk-gate/options.h"

#include "base/file/file_stamp.h"
#include "config/opt/config_table.h"
#include "daemon/process/process.h"
#include "daemon/settings/reload.h"

#include <bsd/stdlib.h>
#include <bsd/string.h>
#include <sys/param.h>

/* File descriptors reserved for uses other than client connections. */
#define DESCRIPTORS_KEPT 64

static const char *const examples[] = {
    "bk-ledger cluster init --cluster local:/srv/store",
    "k=$(bk-bookied --keygen key) && echo \"server $k\" >> peers",
    "bk-gate --cluster local:/srv/store --key-file key --peers-file peers",
    NULL,
};

static const struct gate_options defaults = {
    .max_connections = 10000,
    .run.ready_fd = -1,
};

/* The settings that a reload applies, besides the security settings. */
static const char *const live[] = {"max-connections", "servers", NULL};

/* The command line, saved so that a reload can parse it again. */
static int argument_count;
static char **arguments;

static struct gate_defaults passed_on;

static const char *
setting(const char *program, const char *name)
{
	const struct bk_config_entry *e = bk_config_next(program, name, NULL);

	return (e != NULL ? e->line.value : "");
}

/* Return a quorum setting, or 0. Hubs inherit it too, so a setting for bk-add alone does
 * not count. */
static uint32_t
copies(const char *name)
{
	return (
	    (uint32_t)strtonum(setting("bk-gate", name), 1, INT32_MAX, NULL));
}

static void
note_defaults(void)
{
	struct bk_default_retention *d = &passed_on.retention;

	(void)strlcpy(d->keep_time, setting("bk-add", "keep-time"),
	    sizeof(d->keep_time));
	(void)strlcpy(d->keep_size, setting("bk-add", "keep-size"),
	    sizeof(d->keep_size));
	passed_on.ensemble = copies("ensemble");
	passed_on.write_quorum = copies("write-quorum");
	passed_on.ack_quorum = copies("ack-quorum");
}

const struct gate_defaults *
gate_options_defaults(void)
{
	static struct stat stamp;
	const char *path =
	    bk_common.config != NULL ? bk_common.config : BK_CONFIG_SYSTEM;

	if (bk_file_restamp(path, &stamp) && bk_file_is_rereadable(&stamp) &&
	    bk_config_load() == 0)
		note_defaults();
	return (&passed_on);
}

static const struct bk_program *
program_for(struct gate_options *o)
{
	static struct bk_opt opts[40];
	static const struct bk_program program = {
	    .name = "bk-gate",
	    .usage = "[-t] [OPTION]...",
	    .purpose = "Serve a metadata store to other machines.",
	    .examples = examples,
	    .opts = opts,
	};
	const struct bk_opt table[] = {
	    BK_LISTEN_OPT(&o->run, "3180"),
	    {0, "max-connections", BK_OPT_INT, BK_OPT_CONFIG,
		&o->max_connections, .arg = "N",
		.help = "maximum number of connections"},
	    {0, "servers", BK_OPT_TEXT, BK_OPT_CONFIG, &o->servers,
		.arg = "HOST,...",
		.help = "the gates that clients may move to"},
	    {'t', "test", BK_OPT_FLAG, 0, &o->test,
		.help = "test the configuration and exit"},
	    BK_DAEMON_OPTS(&o->run),
	    BK_COMMON_OPTS,
	    BK_OPT_END,
	};

	static_assert(sizeof(table) <= sizeof(opts),
	    "opts is too small for the table");
	memcpy(opts, table, sizeof(table));
	*o = defaults;
	return (&program);
}

void
gate_options_parse(struct gate_options *o, int argc, char **argv)
{
	const struct bk_program *program = program_for(o);
	int first = bk_opt_parse(program, argc, argv);

	if (first < argc)
		bk_usage("unexpected argument '%s'", argv[first]);
	argument_count = argc;
	arguments = argv;
	bk_reload_init(program, live);
	note_defaults();
}

int
gate_options_reload(struct gate_options *o, struct bk_common *common)
{
	if (bk_reload_options(program_for(o), argument_count, arguments,
		common) == -1)
		return (-1);
	note_defaults();
	return (0);
}

size_t
gate_options_connections(const struct gate_options *o, bool is_embedded)
{
	long descriptors = bk_daemon_raise_descriptors() - DESCRIPTORS_KEPT;

	/* A link to ZooKeeper needs two more descriptors. */
	if (!is_embedded)
		descriptors /= 3;
	return ((size_t)MIN(o->max_connections, MAX(descriptors, 1)));
}
