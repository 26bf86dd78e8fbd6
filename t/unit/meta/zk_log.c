/* zk_log.c - the lines of ZooKeeper's client, as we show them. */
#include "meta/zk/zk_log.h"
#include "base/log.h"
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
client_lines(void)
{
	char line[200];

	bk_log_init("t", BK_LOG_INFO, false);
	bk_log_to(keep_line, NULL);
	for (int i = 0; i < 100; i++) {
		(void)snprintf(line, sizeof(line),
		    "2026-12-01 05:00:00,%03d:12:ZOO_ERROR@f@%d: Socket "
		    "[10.0.0.1:2181] zk retcode=-4: refused\n",
		    i, 100);
		bk_zk_log(line);
	}
	is_int(nlines, 1, "the same line is shown once");
	ok(strstr(last_line,
	       "zookeeper: Socket [10.0.0.1:2181] zk retcode=-4: refused") !=
		NULL,
	    "as it is, without time and place");
	bk_zk_log("2026-12-01 05:00:00,1:12:ZOO_WARN@g@1: something else");
	is_int(nlines, 2, "another one is shown");
	bk_zk_log("2026-12-01 05:00:00,1:12:ZOO_INFO@g@1: chatter");
	is_int(nlines, 2, "chatter is not");
	bk_zk_log("odd");
	is_int(nlines, 3, "a line of another form is shown");
	bk_log_init("t", BK_LOG_WARNING, false);
	bk_log_to(NULL, NULL);
}

int
main(void)
{
	client_lines();
	return (tap_done());
}
