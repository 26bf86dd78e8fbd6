/*
 * zk_log.c - tests of forwarding the ZooKeeper client's log lines.
 *
 * needs: ZooKeeper client
 */
#include "meta/zk/zk_log.h"
#include "base/log/log.h"
#include "t/lib/tap.h"

#include <string.h>

static unsigned nlines;
static char last_line[300];

static void
keep_line(void *arg, enum bk_severity severity, const char *line)
{
	(void)arg;
	(void)severity;
	nlines++;
	(void)snprintf(last_line, sizeof(last_line), "%s", line);
}

static void
test_log_filter(void)
{
	char line[200];

	tap_case("the ZooKeeper client's log lines are trimmed and "
		 "rate-limited");
	bk_log_init("t", BK_LOG_INFO, false);
	bk_log_to(keep_line, NULL);
	bk_zk_log("2026-12-01 05:00:00,1:12:ZOO_ERROR@g@1: Host is down");
	is_int(nlines, 0, "a line is logged only at the debug level");
	bk_log_init("t", BK_LOG_DEBUG, false);
	bk_log_to(keep_line, NULL);
	for (int i = 0; i < 100; i++) {
		(void)snprintf(line, sizeof(line),
		    "2026-12-01 05:00:00,%03d:12:ZOO_ERROR@f@%d: Socket "
		    "[10.0.0.1:2181] zk retcode=-4: refused\n",
		    i, 100);
		bk_zk_log(line);
	}
	is_int(nlines, 1, "a repeated line is logged once");
	ok(strstr(last_line,
	       "zookeeper: Socket [10.0.0.1:2181] zk retcode=-4: refused") !=
		NULL,
	    "the time and location are removed");
	bk_zk_log("2026-12-01 05:00:00,1:12:ZOO_WARN@g@1: something else");
	is_int(nlines, 2, "a different line is logged");
	bk_zk_log("odd");
	is_int(nlines, 3, "a line in an unknown format is logged");
	bk_log_init("t", BK_LOG_WARNING, false);
	bk_log_to(NULL, NULL);
}

int
main(void)
{
	test_log_filter();
	return (tap_done());
}
