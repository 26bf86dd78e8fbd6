/* tcp_info.h - reads the kernel's figures for a TCP connection, on any version of Linux. */
#ifndef BK_TCP_INFO_H
#define BK_TCP_INFO_H

#include <linux/tcp.h>
#include <netinet/in.h>
#include <stddef.h>
#include <sys/socket.h>

/* Whether a result of `len` bytes includes a member of struct tcp_info. New versions of
 * Linux append members, so that all earlier members are then included too. */
#define BK_TCP_INFO_HAS(len, member) \
	((len) >= offsetof(struct tcp_info, member) + \
		sizeof(((struct tcp_info *)NULL)->member))

/* Return how many bytes of `info` the kernel has filled, or 0 if the socket does not use
 * TCP. The remaining members are 0. */
static inline size_t
bk_tcp_info(int fd, struct tcp_info *info)
{
	socklen_t len = sizeof(*info);

	*info = (struct tcp_info){0};
	return (
	    getsockopt(fd, IPPROTO_TCP, TCP_INFO, info, &len) == 0 ? len : 0);
}

#endif
