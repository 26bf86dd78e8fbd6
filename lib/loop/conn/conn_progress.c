/* conn_progress.c - reports how much a connection has transferred, and how much is waiting. */
#include "loop/conn/conn_impl.h"
#include "loop/core/tcp_info.h"

#include <linux/sockios.h>
#include <sys/ioctl.h>
#include <sys/param.h>

/* Return the bytes in one of the socket's queues: SIOCINQ or SIOCOUTQ. */
static size_t
in_socket(const struct bk_conn *c, uint16_t queue)
{
	int bytes;

	return (ioctl(c->fd, queue, &bytes) == 0 ? (size_t)bytes : 0);
}

struct bk_conn_progress
bk_conn_progress(const struct bk_conn *c)
{
	/* A Unix socket includes its own overhead in this figure. */
	size_t unacknowledged = in_socket(c, SIOCOUTQ);

	return ((struct bk_conn_progress){
	    .received = c->framed + buffered(c),
	    /* The peer is not to blame for input that this process has not read. */
	    .input_at =
		in_socket(c, SIOCINQ) > 0 ? bk_clock_coarse() : c->input_at,
	    .frame_at = c->frame_at,
	    .delivered = c->written - MIN(unacknowledged, c->written),
	    .undelivered = bk_conn_queued(c) + unacknowledged,
	    .record_max =
		c->secure != NULL ? bk_secure_record_max(c->secure) : 0,
	});
}

size_t
bk_conn_queued(const struct bk_conn *c)
{
	return (bk_outq_len(&c->out) +
	    (c->secure != NULL ? bk_secure_unsent(c->secure) : 0));
}

size_t
bk_conn_retained(const struct bk_conn *c)
{
	return (bk_outq_retained(&c->out));
}

int64_t
bk_conn_silence(const struct bk_conn *c)
{
	struct tcp_info info;

	return (bk_tcp_info(c->fd, &info) > 0 ?
		info.tcpi_last_data_recv * BK_MS :
		BK_FOREVER);
}

size_t
bk_conn_unread(const struct bk_conn *c)
{
	return (buffered(c));
}
