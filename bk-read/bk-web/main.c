/* main.c - the entry point and the command line of bk-web. */
#include "bk-read/bk-web/server.h"
#include "config/opt/common.h"

static const char *address;
static int64_t max_searches = 32;

static struct bk_opt table[] = {
    /* The setting listen belongs to the daemons, and does not apply. */
    {0, "listen", BK_OPT_TEXT, .value = &address, .arg = "ADDR",
	.help = "listen on this loopback PORT, or on unix:PATH"},
    {0, "max-searches", BK_OPT_INT, .value = &max_searches, .arg = "N",
	.help = "run at most N searches at once", .min = 1, .max = 200},
    BK_COMMON_OPTS,
    BK_OPT_END,
};

static const char *const examples[] = {
    "bk-web",
    "bk-web --listen 8080",
    "bk-web --listen unix:web.socket",
    nullptr,
};

static const struct bk_program program = {
    .name = "bk-web",
    .usage = "[OPTION]...",
    .purpose =
	"Serve a page that searches logs in a browser, and print its address.",
    .examples = examples,
    .opts = table,
};

int
main(int argc, char **argv)
{
	int first = bk_opt_parse(&program, argc, argv);

	if (first < argc)
		bk_usage("unexpected argument '%s'", argv[first]);
	return (server_run(address, (size_t)max_searches, table));
}
