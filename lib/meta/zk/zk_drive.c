/*
 * zk_drive.c - run ZooKeeper's C client from the event loop.
 *
 * Each run passes socket events to zookeeper_process(), and then calls
 * zookeeper_interest() for the next events and timeout. Both can run user
 * callbacks, which may close the store, so closing the client is deferred until
 * they have returned.
 */
#include "meta/zk/meta_zk.h"

#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#define MESSAGES_PER_RUN 1000
#define RETRY (20 * BK_MS)

static void drive(struct meta_zk *m, int events);

/* Return whether the ZooKeeper client handle exists and may still be used. */
static bool
is_usable(const struct meta_zk *m)
{
	return (
	    !m->q.closed && !m->expired && m->failed == BK_OK && m->zh != NULL);
}

/* Stop polling the ZooKeeper client's socket, and close our duplicate of it.
 * The loop polls a duplicate because the client may close its socket at any
 * time, and a new socket often reuses the descriptor number. */

void
bk_zk_forget_fd(struct meta_zk *m)
{
	if (m->fd == NULL)
		return;
	if (m->link != NULL)
		bk_zk_link_drop_socket(m);
	bk_fd_free(m->fd);
	(void)close(m->dup);
	m->fd = NULL;
}

static void
fd_ready(void *arg, int fd, int what)
{
	struct meta_zk *m = arg;

	(void)fd;
	drive(m, what == BK_READABLE ? ZOOKEEPER_READ : ZOOKEEPER_WRITE);
}

static void
begin_fd(struct meta_zk *m, int fd, ino_t ino, int want)
{
	(void)fcntl(fd, F_SETFD, FD_CLOEXEC);
	m->ino = ino;
	m->dialed = bk_clock_now();
	m->abandoned = false;
	m->dup = fcntl(fd, F_DUPFD_CLOEXEC, 0);
	if (m->dup != -1)
		m->fd = bk_fd_new(m->q.loop, m->dup, want, fd_ready, m);
	if (m->fd != NULL)
		return;
	if (m->dup != -1)
		(void)close(m->dup);
	bk_timer_set(m->timer, RETRY);
}

static void
watch_fd(struct meta_zk *m, int fd, int what)
{
	struct stat st;
	int want = 0;

	want |= (what & ZOOKEEPER_READ) != 0 ? BK_READABLE : 0;
	want |= (what & ZOOKEEPER_WRITE) != 0 ? BK_WRITABLE : 0;
	if (fd == -1 || fstat(fd, &st) == -1) {
		bk_zk_forget_fd(m);
	} else if (m->fd != NULL && m->ino == st.st_ino) {
		bk_fd_want(m->fd, want);
	} else {
		bk_zk_forget_fd(m);
		begin_fd(m, fd, st.st_ino, want);
	}
}

void
bk_zk_abandon(struct meta_zk *m)
{
	m->abandoned = true;
	(void)shutdown(m->dup, SHUT_RDWR);
}

static void
process(struct meta_zk *m, int events)
{
	int rc, n = 0;
	bool received = false;

	do {
		rc = zookeeper_process(m->zh, events);
		received |= rc == ZOK && (events & ZOOKEEPER_READ) != 0;
	} while (rc == ZOK && is_usable(m) && (events & ZOOKEEPER_READ) != 0 &&
	    ++n < MESSAGES_PER_RUN);
	if (received)
		m->last_received = bk_clock_now();
	if (rc != ZOK && rc != ZNOTHING && rc != ZINVALIDSTATE && is_usable(m))
		bk_zk_next_server(m, rc);
}

/* Return whether the socket has unread input after a stall, during which the
 * ZooKeeper client did not run for over a sixth of the session timeout. The
 * client must read that input before it checks its timeouts. Otherwise it would
 * conclude that the server is silent, and drop a healthy connection. */
static bool
has_input(const struct meta_zk *m)
{
	struct pollfd p = {m->dup, POLLIN, 0};

	return (m->fd != NULL && m->connected &&
	    bk_clock_now() - m->last_run > m->lease / 6 && poll(&p, 1, 0) > 0);
}

/* Get the socket events and the timeout that the ZooKeeper client is waiting
 * for, and register them with the event loop. */
static void
update_interest(struct meta_zk *m)
{
	int64_t pause = m->attempt_due - bk_clock_now();
	struct timeval tv = {0, 0};
	int fd, what, rc;

	if (pause > 0) {
		bk_timer_set(m->timer, pause);
		return;
	}
	rc = zookeeper_interest(m->zh, &fd, &what, &tv);
	if (!is_usable(m))
		return;
	if (rc == ZOK) {
		bk_timer_set(m->timer,
		    tv.tv_sec * BK_SECOND + tv.tv_usec * 1000);
		/* An idle link sends no pings; see zk_link.h. */
		if (m->link != NULL && m->connected && m->outstanding == 0)
			bk_timer_stop(m->timer);
		watch_fd(m, fd, what);
	} else if (is_unrecoverable(m->zh)) {
		m->expired = true;
	} else {
		bk_zk_next_server(m, rc);
		bk_timer_set(m->timer, RETRY);
	}
}

static void
set_cork(const struct meta_zk *m, int on)
{
	if (m->fd != NULL)
		(void)setsockopt(m->dup, IPPROTO_TCP, TCP_CORK, &on,
		    sizeof(on));
}

/* The client writes the length and the body of each request separately. Without the cork,
 * each write is a packet that wakes the server. */
static void
send_together(struct meta_zk *m)
{
	if (!bk_zk_can_send(m))
		return;
	set_cork(m, 1);
	bk_zk_send_queued(m);
	set_cork(m, 0);
}

static void
drive(struct meta_zk *m, int events)
{
	m->scheduled = false;
	if (!is_usable(m) || m->in_client > 0)
		return;
	bk_meta_enter(&m->q);
	m->in_client++;
	send_together(m);
	if (has_input(m))
		events |= ZOOKEEPER_READ;
	if (is_usable(m) && events != 0)
		process(m, events);
	if (is_usable(m))
		update_interest(m);
	m->last_run = bk_clock_now();
	m->in_client--;
	if (is_usable(m))
		bk_zk_update_state(m);
	if (bk_zk_can_send(m))
		bk_zk_schedule(m);
	if (!m->q.closed && m->failed == BK_OK && m->expired)
		bk_zk_renew(m);
	bk_meta_leave(&m->q);
}

void
bk_zk_drive_timer(void *arg)
{
	drive(arg, 0);
}

void
bk_zk_schedule(struct meta_zk *m)
{
	if (m->failed != BK_OK)
		bk_timer_set(m->tick, 0);
	if (m->q.closed || m->scheduled || m->zh == NULL)
		return;
	m->scheduled = bk_loop_later(m->q.loop, bk_zk_drive_timer, m) == 0;
	if (!m->scheduled)
		bk_timer_set(m->timer, 0);
}

void
bk_zk_unschedule(struct meta_zk *m)
{
	bk_loop_later_cancel(m->q.loop, bk_zk_drive_timer, m);
	bk_zk_forget_fd(m);
}
