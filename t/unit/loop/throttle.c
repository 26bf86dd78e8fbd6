/* throttle.c - tests the limits of a client's sockets, given the kernel's figures. */
#include "loop/rpc/throttle.h"

#include "env/env.h"
#include "t/lib/tap.h"

#include <limits.h>
#include <linux/tcp.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <sys/socket.h>

#define PACKET 1448
#define RTO_MAX_OPTION 44
#define FULL_WINDOW 1000000
#define SOCKETS 3
#define TICK (100 * BK_MS)

/* A socket's descriptor is its index. */
static struct client {
	struct bk_uplink uplink;
	struct bk_throttle throttles[SOCKETS];
	struct tcp_info infos[SOCKETS];
	unsigned pacing[SOCKETS], timeouts[SOCKETS];
	unsigned rto_limits[SOCKETS], is_linear[SOCKETS];
	char algorithms[SOCKETS][16];
	int window;
	int64_t now;
} c;

/* The size of the simulated kernel's struct tcp_info. */
static socklen_t info_size = sizeof(struct tcp_info);

int
getsockopt(int fd, int level, int name, void *value, socklen_t *len)
{
	(void)level;
	if (name == TCP_CONGESTION) {
		memcpy(value, c.algorithms[fd], *len);
		return (0);
	}
	if (name == TCP_WINDOW_CLAMP) {
		memcpy(value, &c.window, *len);
		return (0);
	}
	if (name != TCP_INFO)
		return (-1);
	/* Every packet that was sent is delivered, lost or outstanding. */
	c.infos[fd].tcpi_data_segs_out = c.infos[fd].tcpi_delivered +
	    c.infos[fd].tcpi_total_retrans + c.infos[fd].tcpi_unacked;
	*len = MIN(*len, info_size);
	memcpy(value, &c.infos[fd], *len);
	return (0);
}

int
setsockopt(int fd, int level, int name, const void *value, socklen_t len)
{
	if (level == SOL_SOCKET && name == SO_MAX_PACING_RATE)
		memcpy(&c.pacing[fd], value, len);
	else if (level != SOL_SOCKET && name == TCP_USER_TIMEOUT)
		memcpy(&c.timeouts[fd], value, len);
	else if (name == TCP_WINDOW_CLAMP)
		memcpy(&c.window, value, len);
	else if (name == RTO_MAX_OPTION)
		memcpy(&c.rto_limits[fd], value, len);
	else if (name == TCP_THIN_LINEAR_TIMEOUTS)
		memcpy(&c.is_linear[fd], value, len);
	else if (name == TCP_CONGESTION)
		(void)snprintf(c.algorithms[fd], sizeof(c.algorithms[fd]),
		    "%.*s", (int)len, (const char *)value);
	return (0);
}

static void
begin(void)
{
	c = (struct client){.now = 1000 * BK_SECOND,
	    .window = FULL_WINDOW,
	    .algorithms = {"bbr", "cubic", "bbr"}};
	for (int fd = 0; fd < SOCKETS; fd++) {
		c.infos[fd] = (struct tcp_info){.tcpi_snd_mss = PACKET,
		    .tcpi_snd_wnd = 65536,
		    .tcpi_unacked = 10,
		    .tcpi_notsent_bytes = 50000};
		bk_throttle_start(&c.throttles[fd], fd);
	}
}

/* The first `senders` sockets deliver `packets` in each tick, and retransmit `lost`. */
static void
run(int seconds, int senders, unsigned packets, unsigned lost)
{
	const struct bk_meter meters[2] = {{0}, {.requests = 1}};

	for (int64_t end = c.now + seconds * BK_SECOND; c.now < end;
	     c.now += TICK) {
		for (int fd = 0; fd < senders; fd++) {
			c.infos[fd].tcpi_delivered += packets;
			c.infos[fd].tcpi_total_retrans += lost;
			c.infos[fd].tcpi_delivery_rate = packets * PACKET * 10;
		}
		for (int fd = 0; fd < SOCKETS; fd++)
			bk_throttle_update(&c.throttles[fd], fd, &c.uplink,
			    meters, false, c.now);
		bk_uplink_update(&c.uplink, c.now);
	}
}

static size_t
burst_at(double rate)
{
	return (bk_throttle_burst(&c.throttles[0],
	    &(struct bk_meter){.bytes = rate}));
}

static void
test_pacing(void)
{
	tap_case("a burst is short at the measured rate");
	begin();
	is_int(burst_at(0), 2 * PACKET, "a new connection sends two packets");
	is_int(burst_at(1e6), 21 * PACKET, "at 1 MB/s, a burst takes 30 ms");
	is_int(burst_at(1e8), 0, "a fast link has no limit");

	tap_case("a deep queue halves the rate, but does not stop the output");
	for (int fd = 0; fd < SOCKETS; fd++) {
		c.infos[fd].tcpi_rtt = 2000000;
		c.infos[fd].tcpi_unacked = 200;
	}
	run(3, SOCKETS, 10, 0);
	is_int(c.pacing[0], 100 * PACKET / 2, "the pacing rate");
}

static void
test_start(void)
{
	tap_case(
	    "a queue limits the output before the round-trip time shows it");
	begin();
	run(1, 1, 2, 0);
	ok(c.pacing[2] > 0 && c.pacing[2] <= 10 * PACKET,
	    "the last socket in the queue gets at most half of the link");

	tap_case(
	    "a socket that starts with a loss on a fast link is not limited");
	begin();
	run(1, 2, 40, 0);
	is_int(c.pacing[2], 0, "the socket was never paced");

	tap_case("a long round trip is not a queue");
	begin();
	c.infos[0].tcpi_rtt = c.infos[0].tcpi_min_rtt = 500000;
	run(3, 1, 2, 0);
	is_int(c.pacing[0], 0, "the socket is not paced");

	tap_case("the loss of a small request is not a queue");
	begin();
	c.infos[0].tcpi_unacked = 1;
	run(1, 0, 0, 0);
	is_int(c.pacing[0], 0, "the socket is not paced");
}

static void
test_shares(void)
{
	tap_case(
	    "only the sockets that meet an overflowing queue share its rate");
	begin();
	c.infos[0].tcpi_rtt = c.infos[1].tcpi_rtt = 100000;
	for (int fd = 0; fd < SOCKETS; fd++)
		c.infos[fd].tcpi_unacked = 2;
	run(3, 1, 2, 1);
	ok(c.pacing[0] > 0 && c.pacing[0] < 20 * PACKET,
	    "the socket that loses packets gets a share");
	is_int(c.pacing[1], c.pacing[0], "so does one with the same delay");
	is_int(c.pacing[2], 0, "the socket of a healthy bookie is not paced");
}

static void
test_crowding(void)
{
	const struct bk_throttle *silent = &c.throttles[2];

	tap_case(
	    "losses on a narrow link excuse the silence of another socket");
	begin();
	run(3, 1, 1, 1);
	ok(silent->is_crowded, "the silent socket is crowded out");
	ok(!c.throttles[0].is_crowded, "the lossy one may have a slow bookie");
	run(25, 2, 1, 0);
	ok(!silent->is_crowded, "the excuse ends after the losses");

	tap_case("losses on a faster link excuse no silence");
	begin();
	run(3, 2, 8, 1);
	ok(!silent->is_crowded, "the bookie may be unplugged");

	tap_case("a very long queue excuses a silence at any rate");
	c.infos[0].tcpi_rtt = 2000000;
	run(1, 2, 8, 0);
	ok(silent->is_crowded, "the packets may be at the end of that queue");

	tap_case("output that waits on this machine is no fault of the bookie");
	begin();
	c.infos[2].tcpi_unacked = 0;
	run(1, 2, 1000, 0);
	ok(silent->is_crowded, "the socket is crowded out");

	tap_case("a frozen bookie has no excuse");
	c.infos[2].tcpi_snd_wnd = 0;
	run(3, 2, 1, 1);
	ok(!silent->is_crowded, "its window is closed");
}

/* The packets of the first `sockets` sockets wait in a queue. They are so small that one
 * in each tick is a very low rate. */
static void
set_delay(int sockets, unsigned ms)
{
	for (int fd = 0; fd < sockets; fd++) {
		c.infos[fd].tcpi_rtt = ms * 1000;
		c.infos[fd].tcpi_rttvar = ms * 500;
		c.infos[fd].tcpi_snd_mss = 500;
	}
}

static void
test_overload(void)
{
	unsigned lowest;

	tap_case("a loss recovery behind a queue excuses another socket");
	begin();
	set_delay(SOCKETS, 500);
	c.infos[0].tcpi_ca_state = TCP_CA_Recovery;
	run(1, 1, 1, 0);
	ok(c.throttles[2].is_crowded, "no retransmission has to be seen");

	tap_case("an overload slows all sockets down, and starves none");
	run(6, 2, 1, 1);
	lowest = c.pacing[0];
	ok(lowest > 0 && 15 * lowest < 32000,
	    "five writers fit into 256 kbit/s");
	is_int(c.pacing[2], lowest, "the silent socket has the same rate");
	is_int(c.rto_limits[2], 1500, "its pauses do not double");
	ok(c.is_linear[2], "an older kernel is told so too");
	is_str(c.algorithms[2], "reno", "BBR is suspended");
	is_str(c.algorithms[1], "cubic", "another algorithm stays");

	tap_case("the limits end after the overload");
	run(3, SOCKETS, 1, 0);
	ok(c.pacing[0] > lowest && c.pacing[0] < 2 * lowest,
	    "the rate rises slowly behind a queue");
	set_delay(SOCKETS, 30);
	run(9, SOCKETS, 1, 0);
	ok(c.uplink.ceiling == 0, "the ceiling soon ends without a queue");
	run(10, SOCKETS, 100, 0);
	is_int(c.pacing[0], UINT_MAX, "the socket is not paced");
	is_int(c.rto_limits[2], 120000, "the pauses double again");
	ok(!c.is_linear[2], "they do so on an older kernel too");
	is_str(c.algorithms[2], "bbr", "BBR is restored");

	tap_case("one lossy bookie does not slow down the others");
	begin();
	set_delay(SOCKETS, 500);
	run(1, SOCKETS, 1, 1);
	lowest = (unsigned)c.uplink.ceiling;
	run(6, 1, 1, 1);
	ok(c.uplink.ceiling > lowest / 2.0,
	    "the ceiling does not keep falling");
}

static void
test_no_overload(const char *name, int senders, unsigned delay_ms,
    unsigned packets, unsigned lost)
{
	tap_case("%s is not an overload", name);
	begin();
	set_delay(senders, delay_ms);
	run(1, senders, packets, 0);
	run(6, senders, packets, lost);
	ok(c.uplink.ceiling == 0, "the rates have no ceiling");
	is_int(c.rto_limits[0] + c.rto_limits[2], 0, "TCP recovers as usual");
}

static void
test_kernel_timeout(void)
{
	tap_case(
	    "the kernel does not end a lossy connection that makes progress");
	begin();
	c.infos[0].tcpi_ca_state = TCP_CA_Loss;
	run(15, 1, 1, 1);
	ok(c.timeouts[0] > 20000, "the lossy socket outlasts its requests");
	ok(c.timeouts[2] > 20000, "so does a socket that is crowded out");

	tap_case("the kernel still ends a dead connection after ten seconds");
	c.infos[0].tcpi_last_ack_recv = 4500;
	run(1, 0, 0, 0);
	is_int(c.timeouts[0], 10000, "the timeout of a silent socket");
	run(20, 0, 0, 0);
	is_int(c.timeouts[2], 10000, "the timeout after the crowding");
}

static void
test_old_kernel(const char *name, socklen_t size, bool counts_packets)
{
	tap_case("%s", name);
	info_size = size;
	begin();
	run(5, SOCKETS, 200, 0);
	is_int(c.pacing[0], 0, "a link without a queue is not paced");
	ok(c.throttles[0].has_sent == counts_packets,
	    "progress is seen if the kernel counts packets");

	c.infos[2].tcpi_unacked = c.infos[2].tcpi_snd_wnd = 0;
	run(1, 2, 200, 0);
	ok(!c.throttles[2].is_crowded, "a frozen bookie has no excuse");

	begin();
	for (int fd = 0; fd < SOCKETS; fd++) {
		c.infos[fd].tcpi_rtt = 2000000;
		c.infos[fd].tcpi_unacked = 200;
	}
	run(3, SOCKETS, 10, 0);
	is_int(c.pacing[0], counts_packets ? 100 * PACKET / 2 : 0,
	    "a deep queue halves the rate, if that rate is known");
}

/* Return the receive window of a socket that reads `rate` bytes per second. */
static int
window_at(double rate, int64_t latency, bool is_slow)
{
	const struct bk_meter meters[2] = {
	    {.requests = 1, .bytes = rate, .latency = latency}};

	c.infos[0].tcpi_rcv_mss = PACKET;
	bk_throttle_update(&c.throttles[0], 0, &c.uplink, meters, is_slow,
	    c.now);
	return (c.window);
}

static void
test_yielding(void)
{
	tap_case("slow responses leave room in the queue for a stalled read");
	begin();
	c.uplink.yields_until = c.now + TICK;
	is_int(window_at(50000, 0, true), 2 * PACKET, "at 400 kbit/s");
	is_int(window_at(100000, 0, true), 2 * PACKET, "at 800 kbit/s");

	tap_case("a connection that is crowded out keeps its window");
	is_int(window_at(4000, 0, true), 3 * PACKET + 2000, "at 32 kbit/s");

	tap_case("a frozen bookie does not slow down the other responses");
	is_int(window_at(100000, 200 * BK_MS, true), 2 * PACKET + 20000,
	    "the window still fills a long link");
	is_int(window_at(1e6, 0, true), FULL_WINDOW, "a fast link");
	is_int(window_at(50000, 0, false), FULL_WINDOW, "prompt responses");

	tap_case("a healthy read on a very long link is not taken for a stall");
	is_int(window_at(100000, 600 * BK_MS, true), FULL_WINDOW,
	    "at a round-trip time of 600 ms");

	tap_case("a queue that delayed the first response is not a long link");
	c.infos[0].tcpi_min_rtt = 1000;
	is_int(window_at(100000, 200 * BK_MS, true), 2 * PACKET + 100,
	    "the least round-trip time decides");

	tap_case("the usual window returns after the stall");
	c.now += TICK;
	is_int(window_at(50000, 0, true), 3 * PACKET + 25000, "at 400 kbit/s");
	is_int(window_at(100000, 0, true), FULL_WINDOW, "at 800 kbit/s");
}

int
main(void)
{
	test_pacing();
	test_start();
	test_shares();
	test_crowding();
	test_overload();
	test_yielding();
	test_no_overload("the narrow link of one bookie", 1, 500, 1, 1);
	test_no_overload("a loss without a queue", SOCKETS, 0, 1, 1);
	test_no_overload("a queue without a loss", SOCKETS, 2000, 1, 0);
	test_no_overload("a full queue on a faster link", SOCKETS, 2000, 8, 1);
	test_kernel_timeout();
	test_old_kernel("the TCP_INFO of Linux 4.19 suffices", 224, true);
	test_old_kernel("the TCP_INFO of Linux 4.15 suffices", 192, true);
	test_old_kernel("the TCP_INFO of Linux 4.6 suffices", 160, true);
	test_old_kernel("Linux 4.4 gets no limit on its output", 144, false);
	test_old_kernel("Linux 3.10 gets no limit on its output", 104, false);
	return (tap_done());
}
