/* ports_file.c - tests writing the file of a daemon's --ports-file option. */
#include "base/log/log.h"
#include "daemon/conn/sockets.h"
#include "t/lib/tap.h"

#include <limits.h>
#include <string.h>
#include <sysexits.h>

static void
on_log(void *arg, enum bk_severity severity, const char *line)
{
	bool *explained = arg;

	*explained = severity == BK_LOG_ERROR &&
	    strstr(line, "--ports-file: the path is too long") != NULL;
}

int
main(void)
{
	const struct bk_sockets none = {.n = 0};
	char path[PATH_MAX] = "";
	bool explained = false;

	/* This is the shortest path that leaves no space for ".new". */
	tap_case("a ports file path near PATH_MAX is rejected with a message");
	memset(path, 'x', PATH_MAX - strlen(".new"));
	bk_log_to(on_log, &explained);
	is_int(bk_sockets_write_file(&none, path), EX_CONFIG,
	    "the exit status");
	ok(explained, "the reason is logged");
	return (tap_done());
}
