/* inetd.c - passes a connection from inetd to the running bookie. */
#include "bk-bookied/daemon/inetd.h"
#include "base/log.h"
#include "bk-bookied/daemon/admin_socket.h"

#include <errno.h>
#include <string.h>
#include <sysexits.h>
#include <unistd.h>

int
inetd_forward(const char *dir)
{
	if (admin_send_connection(dir, STDIN_FILENO) == 0)
		return (EX_OK);
	if (errno == ENOENT || errno == ECONNREFUSED) {
		bk_log(BK_LOG_ERROR,
		    "%s: no bookie is running on this directory", dir);
		return (EX_UNAVAILABLE);
	}
	bk_log(BK_LOG_ERROR, "%s: cannot pass the connection to the bookie: %s",
	    dir, strerror(errno));
	return (errno == EACCES || errno == EPERM ? EX_NOPERM : EX_OSERR);
}
