/* zk_probe.c - diagnose ZooKeeper servers that do not respond. */
#include "meta/zk/zk_probe.h"

#include "loop/core/addr.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define PROBE_TIMEOUT (2 * BK_SECOND)

/* A minimal TLS 1.2 ClientHello: one cipher suite, no session or extensions. */
static const uint8_t hello[] = {
    0x16, 0x03, 0x01, 0x00, 0x2d, /* record: handshake, 45 bytes */
    0x01, 0x00, 0x00, 0x29,       /* ClientHello, 41 bytes */
    0x03, 0x03,                   /* TLS 1.2 */
    0x62, 0x6b, 0x62, 0x6b, 0x62, 0x6b, 0x62, 0x6b, /* client random (fixed) */
    0x62, 0x6b, 0x62, 0x6b, 0x62, 0x6b, 0x62, 0x6b, 0x62, 0x6b, 0x62, 0x6b,
    0x62, 0x6b, 0x62, 0x6b, 0x62, 0x6b, 0x62, 0x6b, 0x62, 0x6b, 0x62, 0x6b,
    0x00,                   /* session id */
    0x00, 0x02, 0xc0, 0x2f, /* cipher suites */
    0x01, 0x00,             /* no compression */
};

struct bk_zk_probe {
	struct bk_loop *loop;
	const struct bk_zk_hosts *hosts;
	size_t next;
	bk_zk_probe_cb *done;
	void *arg;
	struct bk_dial *dial;
	struct bk_fd *watch;
	struct bk_timer *timer;
	int fd;
	enum bk_status status;
	char reason[400];
};

static void probe_next(struct bk_zk_probe *p);

static void
disconnect(struct bk_zk_probe *p)
{
	bk_dial_cancel(p->dial);
	bk_fd_free(p->watch);
	bk_timer_stop(p->timer);
	if (p->fd != -1)
		(void)close(p->fd);
	p->dial = NULL;
	p->watch = NULL;
	p->fd = -1;
}

void
bk_zk_probe_cancel(struct bk_zk_probe *p)
{
	if (p == NULL)
		return;
	disconnect(p);
	bk_timer_free(p->timer);
	free(p);
}

/* Record why one server is unusable, and probe the next. Only the first reason
 * is kept, except that "requires TLS" replaces an earlier reason. */
static void
found(struct bk_zk_probe *p, enum bk_status status, const char *text)
{
	uint16_t port;
	const char *name = bk_zk_hosts_name(p->hosts, p->next, &port);
	bool v6;

	if (p->status == BK_OK || status == BK_ETLS) {
		p->status = status;
		v6 = strchr(name, ':') != NULL;
		(void)snprintf(p->reason, sizeof(p->reason),
		    v6 ? "[%s]:%u: %s" : "%s:%u: %s", name, (unsigned)port,
		    text);
	}
	p->next++;
	probe_next(p);
}

static void
on_readable(void *arg, int fd, int what)
{
	struct bk_zk_probe *p = arg;
	uint8_t record[3];
	ssize_t n;

	(void)what;
	n = recv(fd, record, sizeof(record), 0);
	if (n == -1 && (errno == EAGAIN || errno == EINTR))
		return;
	if (n >= 2 && (record[0] == 0x15 || record[0] == 0x16) &&
	    record[1] == 0x03)
		found(p, BK_ETLS,
		    "the ZooKeeper server requires TLS, which is not "
		    "supported");
	else if (n > 0)
		found(p, BK_ESTORE, "not a ZooKeeper server");
	else
		found(p, BK_ESTORE,
		    "the server closed the connection without responding");
}

static void
on_timeout(void *arg)
{
	found(arg, BK_ESTORE,
	    "the server accepted the connection but did not respond");
}

static void
on_connected(void *arg, int fd, int error)
{
	struct bk_zk_probe *p = arg;

	p->dial = NULL;
	if (fd == -1) {
		found(p, BK_ESTORE,
		    bk_zk_hosts_known(p->hosts, p->next) ?
			bk_dial_strerror(error) :
			"unknown host");
		return;
	}
	p->fd = fd;
	p->watch = bk_fd_new(p->loop, fd, BK_READABLE, on_readable, p);
	/* Ignore a send error, because the following read then fails too. */
	(void)send(fd, hello, sizeof(hello), MSG_NOSIGNAL);
	bk_timer_set(p->timer, PROBE_TIMEOUT);
}

static void
finish(struct bk_zk_probe *p)
{
	bk_zk_probe_cb *done = p->done;
	struct bk_zk_probe copy = *p;

	bk_zk_probe_cancel(p);
	done(copy.arg, copy.status, copy.reason);
}

static void
probe_next(struct bk_zk_probe *p)
{
	const char *name;
	uint16_t port;

	disconnect(p);
	if (p->next == bk_zk_hosts_count(p->hosts)) {
		finish(p);
		return;
	}
	name = bk_zk_hosts_name(p->hosts, p->next, &port);
	p->dial = bk_dial(p->loop, name, port, PROBE_TIMEOUT, on_connected, p);
	if (p->dial == NULL)
		found(p, BK_ENOMEM, "out of memory");
}

static void
begin(void *arg)
{
	probe_next(arg);
}

static void
timer(void *arg)
{
	struct bk_zk_probe *p = arg;

	if (p->fd == -1)
		begin(p);
	else
		on_timeout(p);
}

struct bk_zk_probe *
bk_zk_probe_new(struct bk_loop *loop, const struct bk_zk_hosts *hosts,
    bk_zk_probe_cb *done, void *arg)
{
	struct bk_zk_probe *p;

	p = calloc(1, sizeof(*p));
	if (p == NULL)
		return (NULL);
	p->loop = loop;
	p->hosts = hosts;
	p->done = done;
	p->arg = arg;
	p->fd = -1;
	p->timer = bk_timer_new(loop, timer, p);
	if (p->timer == NULL) {
		free(p);
		return (NULL);
	}
	bk_timer_set(p->timer, 0);
	return (p);
}
