/* gate_presence.c - locks and tests the file of an embedded store's gate. */
#include "meta/gate/gate_presence.h"

#include "base/file/shared_dir.h"
#include "base/log/log.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

static int
open_file(const char *dir, int flags)
{
	char path[PATH_MAX];

	(void)snprintf(path, sizeof(path), "%s/" BK_GATE_FILE, dir);
	return (open(path, flags | O_CLOEXEC | O_NOFOLLOW, 0600));
}

int
bk_gate_presence_lock(const char *dir, const char *address)
{
	struct flock lock = {.l_type = F_WRLCK, .l_whence = SEEK_SET};
	struct stat st;
	int fd, error;

	if (stat(dir, &st) == -1)
		return (-1);
	bk_dir_owner_begin(&st);
	fd = open_file(dir, O_RDWR | O_CREAT);
	error = errno;
	bk_dir_owner_end(&st);
	if (fd != -1 && fcntl(fd, F_OFD_SETLK, &lock) == 0) {
		bk_shared_dir_grant(&st, fd);
		/* A gate must start on a full disk, where only overwriting can succeed. */
		if (dprintf(fd, "%s\n", address) <= 0 ||
		    ftruncate(fd, (off_t)strlen(address) + 1) == -1)
			bk_log(BK_LOG_WARNING, "%s/" BK_GATE_FILE ": %s", dir,
			    strerror(errno));
		return (fd);
	}
	if (fd != -1) {
		error = errno;
		(void)close(fd);
	}
	errno = error;
	return (-1);
}

enum bk_gate_presence
bk_gate_presence_find(const char *dir, char *address, size_t size)
{
	struct flock lock = {.l_type = F_WRLCK, .l_whence = SEEK_SET};
	int fd = open_file(dir, O_RDONLY);
	bool is_locked;
	ssize_t len;

	if (fd == -1)
		return (BK_GATE_NONE);
	len = read(fd, address, size - 1);
	address[len > 0 ? len : 0] = '\0';
	address[strcspn(address, "\n")] = '\0';
	is_locked =
	    fcntl(fd, F_OFD_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
	(void)close(fd);
	return (is_locked ? BK_GATE_RUNNING : BK_GATE_STOPPED);
}
