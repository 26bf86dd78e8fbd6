/* logging.c - writes a daemon's log lines to standard error or syslog. */
#include "daemon/process/logging.h"

#include "base/log/stderr.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <syslog.h>
#include <time.h>
#include <unistd.h>

static bool with_time;
static bool with_level;

static const struct {
	const char *word;
	int priority; /* Priority for syslog(3). */
} severities[] = {
    [BK_LOG_NOTICE] = {"notice", LOG_NOTICE},
    [BK_LOG_ERROR] = {"error", LOG_ERR},
    [BK_LOG_WARNING] = {"warning", LOG_WARNING},
    [BK_LOG_INFO] = {"info", LOG_INFO},
    [BK_LOG_DEBUG] = {"debug", LOG_DEBUG},
};

bool
bk_logging_is_journal(int fd)
{
	const char *stream = getenv("JOURNAL_STREAM");
	uintmax_t device, inode;
	struct stat st;

	return (stream != NULL &&
	    sscanf(stream, "%ju:%ju", &device, &inode) == 2 &&
	    fstat(fd, &st) == 0 && st.st_dev == device && st.st_ino == inode);
}

static void
put_time(char *out, size_t len)
{
	struct timespec now;
	struct tm tm;
	char seconds[32], zone[8];

	out[0] = '\0';
	if (clock_gettime(CLOCK_REALTIME, &now) == -1 ||
	    localtime_r(&now.tv_sec, &tm) == NULL ||
	    strftime(seconds, sizeof(seconds), "%Y-%m-%dT%H:%M:%S", &tm) == 0 ||
	    strftime(zone, sizeof(zone), "%z", &tm) == 0)
		return;
	(void)snprintf(out, len, "%s.%03ld%s ", seconds, now.tv_nsec / 1000000,
	    zone);
}

static void
to_stderr(void *arg, enum bk_severity severity, const char *line)
{
	char out[1200], level[8] = "", time[64] = "";
	int n;

	(void)arg;
	if (with_level)
		(void)snprintf(level, sizeof(level), "<%d>",
		    severities[severity].priority);
	if (with_time)
		put_time(time, sizeof(time));
	n = snprintf(out, sizeof(out), "%s%s%s: %s: %s\n", level, time,
	    bk_log_program(), severities[severity].word, line);
	if (n > 0)
		bk_stderr_write(out, (size_t)n);
}

void
bk_logging_write_syslog(void *arg, enum bk_severity severity, const char *line)
{
	(void)arg;
	syslog(severities[severity].priority, "%s: %s",
	    severities[severity].word, line);
}

void
bk_logging_to_syslog(void)
{
	openlog(bk_log_program(), LOG_PID, LOG_DAEMON);
	bk_log_to(bk_logging_write_syslog, NULL);
}

void
bk_logging_init(const struct bk_logging_config *config)
{
	enum bk_severity max = BK_LOG_INFO;

	if (config->quiet)
		max = BK_LOG_ERROR;
	else if (config->verbose > 0)
		max = BK_LOG_DEBUG;
	bk_log_init(bk_log_program(), max, true);
	with_time = config->time;
	with_level = bk_logging_is_journal(STDERR_FILENO);
	if (config->syslog)
		bk_logging_to_syslog();
	else
		bk_log_to(to_stderr, NULL);
}
