/* reply_file.c - creates and reads the files in which commands reply. */
#include "hub-sub/process/reply_file.h"

#include "base/os/optional.h"
#include "base/text/text.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

int
anonymous_file(const char *label)
{
	int fd = memfd_create(label, MFD_CLOEXEC);

	if (fd == -1 && bk_is_unsupported(errno))
		fd = open(P_tmpdir, O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
	return (fd);
}

struct reply_file *
reply_file_new(int *fd)
{
	void *map;
	int error;

	if ((*fd = anonymous_file("retry")) == -1)
		return (NULL);
	map = mmap(NULL, REPLY_MAX, PROT_READ, MAP_SHARED, *fd, 0);
	if (map != MAP_FAILED)
		return (map);
	error = errno;
	(void)close(*fd);
	errno = error;
	return (NULL);
}

/* Reading the mapping of an empty file would raise SIGBUS. The kernel therefore makes
 * the copy, and fails with EFAULT instead. */
const char *
reply_file_read(const struct reply_file *f, const int scratch[2],
    char text[REPLY_MAX + 1])
{
	ssize_t n = write(scratch[1], f, REPLY_MAX);
	char *lines, *last;

	if (n <= 0 || (n = read(scratch[0], text, REPLY_MAX)) <= 0)
		return ("");
	text[n] = '\0';
	/* The limit may have cut the last line, and "30m" must not become "3". */
	if (strlen(text) == REPLY_MAX && (last = strrchr(text, '\n')) != NULL)
		*last = '\0';
	lines = bk_text_trim(text);
	last = strrchr(lines, '\n');
	return (last != NULL ? bk_text_trim(last) : lines);
}

void
reply_file_free(struct reply_file *f)
{
	if (f != NULL)
		(void)munmap(f, REPLY_MAX);
}
