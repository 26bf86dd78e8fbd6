/*
 * slow_sender.c - a library that lets a test decide how far its process gets.
 *
 * Before each call of sendmsg(2), the library writes one block to the named pipe "gate" in
 * the current directory. The pipe holds only one block, so the process waits until the test
 * reads from it.
 */
#include <dlfcn.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#define BLOCK 4096

ssize_t
sendmsg(int fd, const struct msghdr *message, int flags)
{
	static const char block[BLOCK];
	static int gate = -1;
	ssize_t (*next)(int, const struct msghdr *, int);

	if (gate == -1) {
		gate = open("gate", O_WRONLY | O_CLOEXEC);
		(void)fcntl(gate, F_SETPIPE_SZ, BLOCK);
	}
	if (write(gate, block, sizeof(block)) == -1 && gate == -1)
		abort();
	*(void **)&next = dlsym(RTLD_NEXT, "sendmsg");
	return (next(fd, message, flags));
}
