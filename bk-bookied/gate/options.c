/* options.c - defines and parses the options of bk-gate. */
#include "bk-bookied/gate/options.h"

#include "daemon/process/process.h"
#include "daemon/settings/reload.h"

#include <string.h>
#include <sys/param.h>

/* File descriptors reserved for uses other than client connections. */
#define DESCRIPTORS_KEPT 64

static const char *const examples[] = {
    "bk-gate -C /etc/bk/config",
    "bk-gate -t",
    "bk-gate --cluster local:/srv/bk/store --key-file key --peers-file peers",
    NULL,
};

static const struct gate_options defaults = {
    .max_connections = 10000,
    .run.ready_fd = -1,
};

/* The settings that a reload applies, besides the security settings. */
static const char *const live[] = {"max-connections", NULL};

/* The command line, saved so that a reload can parse it again. */
static int argument_count;
static char **arguments;

static const struct bk_program *
program_for(struct gate_options *o)
{
	static struct bk_opt opts[40];
	static const struct bk_program program = {
	    .name = "bk-gate",
	    .usage = "[-t] [OPTION]...",
	    .purpose = "Serve an embedded metadata store to other machines.",
	    .examples = examples,
	    .opts = opts,
	};
	const struct bk_opt table[] = {
	    BK_LISTEN_OPT(&o->run, "3180"),
	    {0, "max-connections", BK_OPT_INT, BK_OPT_CONFIG,
		&o->max_connections, .arg = "N",
		.help = "maximum number of connections"},
	    {'t', "test", BK_OPT_FLAG, 0, &o->test,
		.help = "test the configuration and exit"},
	    BK_DAEMON_OPTS(&o->run),
	    BK_COMMON_OPTS,
	    BK_OPT_END,
	};

	_Static_assert(sizeof(table) <= sizeof(opts),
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
}

int
gate_options_reload(struct gate_options *o, struct bk_common *common)
{
	return (bk_reload_options(program_for(o), argument_count, arguments,
	    common));
}

size_t
gate_options_connections(const struct gate_options *o)
{
	long descriptors = bk_daemon_raise_descriptors() - DESCRIPTORS_KEPT;

	return ((size_t)MIN(o->max_connections, MAX(descriptors, 1)));
}
