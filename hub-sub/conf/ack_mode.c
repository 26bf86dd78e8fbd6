/* ack_mode.c - checks which --ack modes a file descriptor supports. */
#include "hub-sub/conf/ack_mode.h"

#include <fcntl.h>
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
	return (ACK_WRITE); /* anything else, such as a terminal or /dev/null */
}

bool
ack_mode_supported(enum ack ack)
{
	return ((ack != ACK_READ && ack != ACK_SYNC) || ack == ack_default());
}

bool
ack_fd_usable(int fd)
{
	int flags = fcntl(fd, F_GETFL);
	struct stat st;

	return (flags != -1 && (flags & O_ACCMODE) != O_WRONLY &&
	    fstat(fd, &st) == 0 &&
	    (S_ISFIFO(st.st_mode) || S_ISSOCK(st.st_mode) || isatty(fd)));
}

bool
output_is_remote(void)
{
	int domain = AF_UNIX;
	socklen_t len = sizeof(domain);

	(void)getsockopt(STDOUT_FILENO, SOL_SOCKET, SO_DOMAIN, &domain, &len);
	return (domain != AF_UNIX);
}
