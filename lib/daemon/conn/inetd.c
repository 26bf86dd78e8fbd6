/* inetd.c - sets up keepalive and logging for a program whose standard input is
 * a network connection. */
#include "daemon/conn/inetd.h"

#include "config/opt/common.h"
#include "daemon/conn/peer.h"
#include "daemon/process/logging.h"

#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

bool
bk_inetd_has_stderr(void)
{
	struct stat in, err;

	return (fstat(STDIN_FILENO, &in) == 0 && S_ISSOCK(in.st_mode) &&
	    fstat(STDERR_FILENO, &err) == 0 && err.st_dev == in.st_dev &&
	    err.st_ino == in.st_ino);
}

bool
bk_inetd_begin(bool keep)
{
	struct stat in;

	if (fstat(STDIN_FILENO, &in) == -1 || !S_ISSOCK(in.st_mode))
		return (false);
	bk_peer_keep_alive(STDIN_FILENO);
	if (!keep && bk_inetd_has_stderr())
		bk_logging_to_syslog();
	return (true);
}

/* If a sender has closed its socket, any data for it resets the connection, and its
 * kernel discards what it has not yet transmitted. Writing to the sender is therefore
 * safe only after the end of its input has arrived. */
static void
log_as_receiver(void *arg, enum bk_severity severity, const char *line)
{
	struct pollfd sender = {.fd = STDERR_FILENO, .events = POLLRDHUP};

	bk_logging_write_syslog(arg, severity, line);
	if (bk_common.verbose > 0 && poll(&sender, 1, 0) == 1)
		bk_log_to_stderr(severity, line);
}

void
bk_inetd_begin_receiver(const char *program)
{
	bk_log_init(program, BK_LOG_WARNING, false);
	if (bk_inetd_begin(false) && bk_inetd_has_stderr())
		bk_log_to(log_as_receiver, NULL);
}
