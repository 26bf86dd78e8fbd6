/* inetd.c - sets up keepalive and logging for a program whose standard input is
 * a network connection. */
#include "daemon/inetd.h"

#include "daemon/logging.h"
#include "daemon/peer.h"

#include <sys/stat.h>
#include <unistd.h>

bool
bk_inetd_begin(bool keep)
{
	struct stat in, err;

	if (fstat(STDIN_FILENO, &in) == -1 || !S_ISSOCK(in.st_mode))
		return (false);
	bk_peer_keep_alive(STDIN_FILENO);
	if (!keep && fstat(STDERR_FILENO, &err) == 0 &&
	    err.st_dev == in.st_dev && err.st_ino == in.st_ino)
		bk_logging_to_syslog();
	return (true);
}
