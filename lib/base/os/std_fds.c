/* std_fds.c - keeps other files off the standard descriptors. */
#include "base/os/std_fds.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

int
bk_std_fds_reserve(void)
{
	static const int refusing[] = {O_WRONLY, O_RDONLY, O_RDONLY};

	for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++)
		if (fcntl(fd, F_GETFD) == -1 && errno == EBADF &&
		    open("/dev/null", refusing[fd]) == -1)
			return (-1);
	return (0);
}
