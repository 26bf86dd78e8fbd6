/* throttle.c - sets the receive window and the pacing rate of TCP connections. */
#include "loop/rpc/throttle.h"

#include "env/env.h"
#include "loop/core/addr.h"
#include "loop/core/tcp_info.h"

#include <limits.h>
#include <string.h>
#include <sys/param.h>

#ifndef TCP_RTO_MAX_MS
#define TCP_RTO_MAX_MS 44 /* Since Linux 6.15. */
#endif
/* The range of that option. The upper end is the kernel's default. */
#define RTO_LIMIT_MIN_MS 1000
#define RTO_LIMIT_MAX_MS 120000

#define QUEUE_DELAY_MAX_US 400000
#define NARROW_DELAY_US 150000
/* The most bytes that a narrow link carries in about a second. */
#define NARROW (64.0 * 1024)
#define WINDOW_PACKETS_MIN 3
#define PACING_MIN 4096.0 /* In bytes per second. */
/* While a read is stalled, connections between these rates reduce their receive windows.
 * A slower connection may be losing packets itself, and needs its window to recover. */
#define YIELD_RATE_MIN (NARROW / 2)
#define YIELD_RATE_MAX (4 * NARROW)
#define YIELD_PACKETS 2
/* With a longer round trip, a healthy read looks stalled, and a reduced window grows back
 * too slowly. */
#define YIELD_RTT_MAX_US 250000

#define BURSTS_PER_SECOND 32
#define BURST_PACKETS_MIN 2
#define KERNEL_BURST_MAX 65536

/* Below this rate, a connection has so few packets in flight that a loss or a burst can
 * silence it for many seconds. */
#define CROWDED_RATE (NARROW / 2)
#define CROWDED_DELAY_US 1000000
#define CROWDED_MEMORY (20 * BK_SECOND)

/* A peer that has sent an acknowledgement within this time is alive. */
#define ALIVE_MS 4000
#define EXTENDED_TIMEOUT_MS 120000

#define PERIOD (500 * BK_MS)
/* A loss with less delay than this is not due to a full queue. */
#define OVERFLOW_DELAY_US 20000
#define OVERFLOW_MEMORY (3 * BK_SECOND)
/* The shares keep the queue short, so a socket may not meet it again for a while. */
#define QUEUED_MEMORY (10 * BK_SECOND)
/* On a faster link, each connection has enough packets under way to recover by itself. */
#define SHARED_RATE_MAX 2.5e6
/* The shares add up to more than the measured rate, so that this rate can grow. */
#define HEADROOM 1.2
#define GROWTH 1.25 /* The least growth in a period without an overflow. */

/* Above this average rate, the shares suffice to relieve a link. */
#define OVERLOAD_RATE (2 * PACING_MIN)
/* A narrow link delays a packet this long even without a queue. */
#define OVERLOAD_DELAY_US 60000
/* The minimum of bk_uplink.ceiling, and its changes in one period. The constant step lets
 * a slow client catch up with the others. */
#define CEILING_MIN 1024.0
#define CEILING_DECREASE 0.75
#define CEILING_INCREASE 1.02
#define CEILING_STEP 32

static int64_t
queue_delay_us(const struct tcp_info *info)
{
	return ((int64_t)info->tcpi_rtt - info->tcpi_min_rtt);
}

static bool
is_overloaded(const struct bk_uplink *u, int64_t now)
{
	return (
	    u->overloaded_at != 0 && now - u->overloaded_at < CROWDED_MEMORY);
}

/* Return the bytes that may be in the network, or 0 if no limit is needed. `bytes` is
 * what the connection carries in about a second. The kernel's round-trip time shows a
 * queue late, so a narrow link is limited before it has one. */
static int
window_for(double bytes, int64_t delay_us, uint32_t packet, bool is_slow)
{
	if (!(is_slow && bytes < NARROW) && delay_us < QUEUE_DELAY_MAX_US)
		return (0);
	return ((int)MIN(WINDOW_PACKETS_MIN * packet + bytes / 2, INT_MAX / 8));
}

/* Return the receive window, or 0 for no limit. The usual window can keep a shallow queue
 * full, so that another bookie loses every retransmission. While a read is stalled, the
 * window is therefore cut to the bytes of one round trip, plus YIELD_PACKETS packets. */
static int
input_window(const struct bk_meter *reads, const struct tcp_info *info,
    bool is_slow, bool has_stalled_read)
{
	int window =
	    window_for(reads->bytes, info->tcpi_rcv_rtt - reads->latency / 1000,
		info->tcpi_rcv_mss, is_slow);
	/* Prefer tcpi_min_rtt, because reads->latency may include time in a queue.
	 * Before Linux 4.6, tcpi_min_rtt is 0. */
	int64_t rtt_us =
	    info->tcpi_min_rtt > 0 ? info->tcpi_min_rtt : reads->latency / 1000;
	double reduced = YIELD_PACKETS * info->tcpi_rcv_mss +
	    reads->bytes * (double)rtt_us / 1e6;

	if (!has_stalled_read || !is_slow || reads->bytes < YIELD_RATE_MIN ||
	    reads->bytes >= YIELD_RATE_MAX || rtt_us > YIELD_RTT_MAX_US)
		return (window);
	return ((int)MIN(reduced, window > 0 ? window : INT_MAX / 8));
}

static void
limit_input(struct bk_throttle *t, int fd, int window)
{
	socklen_t len = sizeof(window);

	if (window > 0 && t->former_window == 0)
		(void)getsockopt(fd, IPPROTO_TCP, TCP_WINDOW_CLAMP,
		    &t->former_window, &len);
	if (t->former_window == 0)
		return;
	if (window == 0) {
		window = t->former_window;
		t->former_window = 0;
	}
	(void)setsockopt(fd, IPPROTO_TCP, TCP_WINDOW_CLAMP, &window,
	    sizeof(window));
}

static uint32_t
packets_in_network(const struct tcp_info *info)
{
	return (info->tcpi_unacked - info->tcpi_sacked - info->tcpi_lost +
	    info->tcpi_retrans);
}

/* Return a lower bound on the microseconds for which packets have waited in a queue. The
 * kernel's round-trip time is an average, which shows a queue only after slow start has
 * doubled it. The last few packets are not timed, because they may just have been lost. */
static int64_t
measure_wait(struct bk_throttle *t, const struct tcp_info *info, int64_t now)
{
	if ((int32_t)(t->timed_until - info->tcpi_delivered) <= 0) {
		t->timed_until = info->tcpi_delivered +
		    packets_in_network(info) - WINDOW_PACKETS_MIN;
		t->timed_since = now;
	}
	return ((now - t->timed_since) / 1000 - info->tcpi_min_rtt);
}

/* The average is still 0 when a transfer starts, so the current period counts too. */
static bool
is_narrow(const struct bk_uplink *u, int64_t now)
{
	return (u->average < CROWDED_RATE &&
	    u->bytes * (double)BK_SECOND <
		NARROW * (double)(now - u->began_at));
}

/* SO_SNDBUF would turn off the kernel's tuning for good, so the output is paced instead,
 * at a rate that would fill the rest of the window in a quarter of a second. Half the
 * average rate is low enough to empty the queue. */
static void
limit_output(struct bk_throttle *t, int fd, int window,
    const struct tcp_info *info, const struct bk_uplink *u)
{
	double packets = packets_in_network(info);
	bool shares_link =
	    t->queued_at != 0 && u->began_at - t->queued_at < QUEUED_MEMORY;
	double limit = u->share > 0 && shares_link ? u->share : UINT_MAX;
	unsigned rate;

	if (window > 0)
		limit = MIN(limit,
		    MAX(4 * (window - packets * info->tcpi_snd_mss),
			u->average / 2));
	rate = (unsigned)MAX(limit, PACING_MIN);
	if (u->ceiling > 0 &&
	    (shares_link || queue_delay_us(info) > OVERFLOW_DELAY_US))
		rate = MIN(rate, (unsigned)u->ceiling);
	if (rate != UINT_MAX || t->is_paced)
		(void)setsockopt(fd, SOL_SOCKET, SO_MAX_PACING_RATE, &rate,
		    sizeof(rate));
	t->is_paced = rate != UINT_MAX;
}

void
bk_throttle_start(struct bk_throttle *t, int fd)
{
	struct tcp_info info;

	if (BK_TCP_INFO_HAS(bk_tcp_info(fd, &info), tcpi_snd_mss))
		t->packet = info.tcpi_snd_mss;
}

/* If the idle round-trip time is short, Linux sends up to 64 kB at once, and then pauses
 * for as long as the pacing rate requires. On a narrow link, that pause would last seconds. */
size_t
bk_throttle_burst(const struct bk_throttle *t, const struct bk_meter *adds)
{
	size_t bytes =
	    (size_t)MIN(adds->bytes / BURSTS_PER_SECOND, KERNEL_BURST_MAX);

	if (t->packet == 0 || bytes == KERNEL_BURST_MAX)
		return (0);
	return (MAX(bytes / t->packet, BURST_PACKETS_MIN) * t->packet);
}

/* Linux counts the delivered packets only since 4.18. Derive that count from the packets
 * that were sent for the first time and are no longer outstanding. It must not decrease
 * when the kernel splits a packet or the peer withdraws an acknowledgement. */
static uint32_t
derive_delivered(const struct bk_throttle *t, const struct tcp_info *info)
{
	uint32_t delivered = info->tcpi_data_segs_out -
	    info->tcpi_total_retrans - info->tcpi_unacked + info->tcpi_sacked;

	return (
	    (int32_t)(delivered - t->delivered) > 0 ? delivered : t->delivered);
}

/* Return whether the socket's own packets are delayed or lost as in the queue that has
 * overflowed. The least round-trip time may include that queue, so a loss counts too. */
static bool
meets_queue(const struct bk_throttle *t, const struct bk_uplink *u,
    const struct tcp_info *info)
{
	if (info->tcpi_total_retrans != t->retransmitted &&
	    (info->tcpi_ca_state == TCP_CA_Loss ||
		info->tcpi_rtt > OVERFLOW_DELAY_US))
		return (true);
	return (queue_delay_us(info) >
	    MAX(u->overflow_delay_us / 2, OVERFLOW_DELAY_US));
}

static void
count_packets(struct bk_throttle *t, struct bk_uplink *u,
    const struct tcp_info *info)
{
	t->has_sent = info->tcpi_delivered != t->delivered;
	/* Before Linux 5.4, this count stays 0, and only complete input is progress. */
	t->has_received = info->tcpi_rcv_ooopack != t->reordered;
	u->bytes +=
	    (double)(info->tcpi_delivered - t->delivered) * info->tcpi_snd_mss;
	/* After a retransmission timeout, TCP resends what was lost long ago. */
	if (t->has_sent && info->tcpi_ca_state != TCP_CA_Loss &&
	    info->tcpi_total_retrans != t->retransmitted &&
	    info->tcpi_rtt > info->tcpi_min_rtt + OVERFLOW_DELAY_US) {
		u->overflowed_at = u->began_at;
		u->overflow_delay_us = info->tcpi_rtt - info->tcpi_min_rtt;
	}
	if (u->overflowed_at != 0 && meets_queue(t, u, info))
		t->queued_at = u->began_at;
	if (info->tcpi_notsent_bytes > 0 && t->period != u->began_at) {
		t->period = u->began_at;
		u->senders++;
	}
	t->delivered = info->tcpi_delivered;
	t->retransmitted = info->tcpi_total_retrans;
	t->reordered = info->tcpi_rcv_ooopack;
}

/* Return whether the output waits on this machine, for the pacing rate or for room in a
 * queue. The kernel of a frozen bookie would close its window instead. Before Linux 5.4,
 * the window reads as 0, so the result is false. */
static bool
is_held_back(const struct tcp_info *info)
{
	return (info->tcpi_unacked == 0 && info->tcpi_notsent_bytes > 0 &&
	    info->tcpi_snd_wnd >= info->tcpi_snd_mss);
}

/* Return whether the socket meets a very long queue, or a full one at a very low rate. */
static bool
is_congested(const struct bk_throttle *t, const struct bk_uplink *u,
    const struct tcp_info *info, bool has_lost)
{
	if (t->has_sent && queue_delay_us(info) > CROWDED_DELAY_US)
		return (true);
	if (u->average >= CROWDED_RATE)
		return (false);
	if (!t->has_sent)
		return (is_held_back(info));
	/* A paced socket seldom retransmits and delivers between the same two updates. */
	if (info->tcpi_ca_state >= TCP_CA_Recovery &&
	    queue_delay_us(info) > OVERLOAD_DELAY_US)
		return (true);
	/* Before Linux 4.9, the socket's rate reads as 0, and the average decides alone. */
	return (has_lost && (double)info->tcpi_delivery_rate < CROWDED_RATE);
}

/* A socket's own congestion could be due to its bookie. Only that of another socket shows
 * that the client's link is overloaded. */
static void
detect_crowding(struct bk_throttle *t, struct bk_uplink *u,
    const struct tcp_info *info, bool has_lost)
{
	int64_t other_at;

	if (is_congested(t, u, info, has_lost)) {
		if (u->congested[0].socket != t)
			u->congested[1] = u->congested[0];
		u->congested[0].socket = t;
		u->congested[0].at = u->began_at;
	}
	other_at = u->congested[u->congested[0].socket == t ? 1 : 0].at;
	t->is_crowded = is_held_back(info) ||
	    (info->tcpi_unacked > 0 && other_at != 0 &&
		u->began_at - other_at < CROWDED_MEMORY);
}

/* The link is overloaded if several slow sockets lose packets in a queue. A loss counts
 * when the kernel detects it, because the retransmission may follow many seconds later. */
static void
detect_overload(struct bk_throttle *t, struct bk_uplink *u,
    const struct tcp_info *info)
{
	uint32_t lost =
	    info->tcpi_total_retrans + info->tcpi_lost - info->tcpi_retrans;
	bool is_delayed = queue_delay_us(info) > OVERLOAD_DELAY_US;

	if ((int32_t)(lost - t->lost) > 0) {
		/* Repeated losses of one socket may be due to its bookie's link. */
		if (u->lossy != t && t->is_crowded && is_delayed &&
		    u->average < OVERLOAD_RATE)
			u->overloaded_at = u->began_at;
		u->lossy = t;
	}
	if (t->has_sent && is_delayed)
		u->delayed_at = u->began_at;
	t->lost = lost;
}

/* BBR mistakes heavy losses for a traffic policer, and then keeps its low rate for a minute,
 * even on an idle link. Reno is available to every user. */
static void
suspend_bbr(struct bk_throttle *t, int fd, bool suspends)
{
	const char *name = suspends ? "reno" : t->algorithm;
	socklen_t len = sizeof(t->algorithm) - 1;

	if (suspends)
		(void)getsockopt(fd, IPPROTO_TCP, TCP_CONGESTION, t->algorithm,
		    &len);
	if (strncmp(t->algorithm, "bbr", 3) == 0)
		(void)setsockopt(fd, IPPROTO_TCP, TCP_CONGESTION, name,
		    (socklen_t)strlen(name));
}

/* TCP doubles its pause after each lost retransmission, so three losses can silence a
 * socket for 20 seconds. During an overload, the ceiling relieves the link instead. Before
 * Linux 6.15, the doubling stops only while fewer than four packets are outstanding. */
static void
adapt_recovery(struct bk_throttle *t, int fd, const struct tcp_info *info,
    bool has_overload)
{
	int on = has_overload && (t->is_crowded || t->is_recovery_adapted);
	unsigned ms = on ? (info->tcpi_rtt + 4 * info->tcpi_rttvar) / 1000 :
			   RTO_LIMIT_MAX_MS;

	ms = MAX(ms, RTO_LIMIT_MIN_MS);
	if (on || t->is_recovery_adapted)
		(void)setsockopt(fd, IPPROTO_TCP, TCP_RTO_MAX_MS, &ms,
		    sizeof(ms));
	if (on == t->is_recovery_adapted)
		return;
	(void)setsockopt(fd, IPPROTO_TCP, TCP_THIN_LINEAR_TIMEOUTS, &on,
	    sizeof(on));
	suspend_bbr(t, fd, on);
	t->is_recovery_adapted = on;
}

/* The kernel counts its timeout from the start of a loss recovery, even if data has been
 * delivered since. On an overloaded link, it would end a connection that works. A dead
 * connection keeps the short timeout, so that a new one replaces it soon after an outage. */
static void
adapt_kernel_timeout(struct bk_throttle *t, int fd, const struct tcp_info *info)
{
	bool extends = t->is_crowded ||
	    (info->tcpi_ca_state >= TCP_CA_Recovery &&
		info->tcpi_last_ack_recv < ALIVE_MS);
	unsigned ms = extends ? EXTENDED_TIMEOUT_MS : BK_DIAL_LOST_AFTER_MS;

	if (extends != t->is_timeout_extended)
		(void)setsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &ms,
		    sizeof(ms));
	t->is_timeout_extended = extends;
}

void
bk_throttle_update(struct bk_throttle *t, int fd, struct bk_uplink *uplink,
    const struct bk_meter *meters, bool is_slow, int64_t now)
{
	struct tcp_info info;
	size_t len = bk_tcp_info(fd, &info);
	const struct bk_meter *reads = &meters[BK_DOWNLOAD];
	uint32_t retransmitted = t->retransmitted;
	int input = 0, output = 0;
	int64_t delay_us, wait_us;

	if (!BK_TCP_INFO_HAS(len, tcpi_rcv_rtt))
		return;
	if (reads->requests > 0)
		input = input_window(reads, &info, is_slow,
		    now < uplink->yields_until);
	limit_input(t, fd, input);
	/* Before Linux 4.6, the output cannot be measured, and is not limited. */
	if (!BK_TCP_INFO_HAS(len, tcpi_data_segs_out))
		return;
	if (!BK_TCP_INFO_HAS(len, tcpi_delivered))
		info.tcpi_delivered = derive_delivered(t, &info);
	count_packets(t, uplink, &info);
	delay_us = queue_delay_us(&info);
	wait_us = measure_wait(t, &info, now);
	/* A window that followed each connection's own rate would keep a slow one slow. */
	if (meters[BK_UPLOAD].requests > 0)
		output = window_for(uplink->average *
			(1 + 2e-6 * info.tcpi_min_rtt),
		    delay_us, info.tcpi_snd_mss,
		    delay_us > NARROW_DELAY_US ||
			(wait_us > NARROW_DELAY_US && is_narrow(uplink, now)));
	limit_output(t, fd, output, &info, uplink);
	detect_crowding(t, uplink, &info, t->retransmitted != retransmitted);
	detect_overload(t, uplink, &info);
	adapt_recovery(t, fd, &info, is_overloaded(uplink, now));
	adapt_kernel_timeout(t, fd, &info);
}

/* The ceiling falls after a loss. It rises slowly while the link has a queue, and
 * quickly otherwise. */
static double
next_ceiling(const struct bk_uplink *u, int64_t now)
{
	double start = MAX(2 * u->average, OVERLOAD_RATE);

	if (!is_overloaded(u, now))
		return (0);
	if (u->overloaded_at == u->began_at)
		return (MAX(CEILING_MIN,
		    CEILING_DECREASE *
			(u->ceiling > 0 ? MIN(u->ceiling, start) : start)));
	if (u->ceiling == 0 || u->ceiling > CROWDED_RATE)
		return (0);
	if (u->bytes > 0 && u->delayed_at != u->began_at)
		return (GROWTH * u->ceiling);
	return (CEILING_INCREASE * u->ceiling + CEILING_STEP);
}

void
bk_uplink_update(struct bk_uplink *u, int64_t now)
{
	double rate;

	if (now - u->began_at < PERIOD)
		return;
	rate = u->bytes * (double)BK_SECOND / (double)(now - u->began_at);
	/* The link's rate is known only while its queue overflows. */
	u->rate = u->overflowed_at == u->began_at ?
	    rate :
	    MIN(MAX(rate, GROWTH * u->rate), SHARED_RATE_MAX);
	u->average = rate / MAX(u->senders, 1);
	u->share = 0;
	if (now - u->overflowed_at < OVERFLOW_MEMORY &&
	    u->rate < SHARED_RATE_MAX && u->senders > 0)
		u->share = HEADROOM * u->rate / u->senders;
	u->ceiling = next_ceiling(u, now);
	u->began_at = now;
	u->bytes = 0;
	u->senders = 0;
}
