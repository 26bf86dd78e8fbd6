/* taken.c - asking the system what became of our output. */
#include "hub-sub/taken.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/sockios.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

enum ack
ack_default(void)
{
	struct stat st;

	if (fstat(STDOUT_FILENO, &st) == 0) {
		if (S_ISFIFO(st.st_mode) || S_ISSOCK(st.st_mode))
			return (ACK_READ);
		if (S_ISREG(st.st_mode))
			return (ACK_SYNC);
	}
	return (ACK_WRITE); /* a terminal, /dev/null */
}

bool
ack_fits(enum ack ack)
{
	return ((ack != ACK_READ && ack != ACK_SYNC) || ack == ack_default());
}

bool
ack_reads(int fd)
{
	int flags = fcntl(fd, F_GETFL);
	struct stat st;

	return (flags != -1 && (flags & O_ACCMODE) != O_WRONLY &&
	    fstat(fd, &st) == 0 &&
	    (S_ISFIFO(st.st_mode) || S_ISSOCK(st.st_mode) || isatty(fd)));
}

/* Returns 0 if standard output is not a socket. */
static int
socket_option(int name)
{
	int value;
	socklen_t len = sizeof(value);

	if (getsockopt(STDOUT_FILENO, SOL_SOCKET, name, &value, &len) == -1)
		return (0);
	return (value);
}

bool
output_is_remote(void)
{
	int domain = socket_option(SO_DOMAIN);

	return (domain != 0 && domain != AF_UNIX);
}

/* Count the bytes that the reader, or the peer's system, has not received yet.
 * Closing a Unix socket discards its unread data, which then looks as if it had
 * been read. The kernel sets ECONNRESET before it discards anything, so the
 * error must be checked after the queue length. */
static int
count_queued(struct taken *t, int *n)
{
	if (socket_option(SO_DOMAIN) == 0)
		return (ioctl(STDOUT_FILENO, FIONREAD, n));
	if (ioctl(STDOUT_FILENO, SIOCOUTQ, n) == -1)
		return (-1);
	t->reset |= socket_option(SO_ERROR) == ECONNRESET;
	return (0);
}

int
taken_update(struct taken *t, enum ack ack, uint64_t written)
{
	int queued = 0;

	if (ack == ACK_SYNC && written > t->bytes &&
	    fdatasync(STDOUT_FILENO) == -1)
		return (-1);
	if (ack == ACK_READ && count_queued(t, &queued) == -1)
		return (-1);
	if (!t->reset && written > t->bytes + (uint64_t)queued)
		t->bytes = written - (uint64_t)queued;
	return (0);
}
