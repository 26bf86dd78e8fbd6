/*
 * adds.c - measures the throughput and latency of durable adds to running
 * bookies.
 *	adds [-s SIZE] [-l LEDGERS] [-o OUTSTANDING] [-n ADDS] [-r RATE]
 *	    [-A ACKS] [-v 2|3] [-b FIRST_LEDGER] [-k KEY_FILE -K PEERS_FILE]
 *	    [-T CA_FILE] [-R [-p N]] ADDRESS...
 *
 * Each add goes to every address ("host:port" or "unix:path") and completes
 * when ACKS bookies have responded. Ledgers are written in round-robin order,
 * each from entry 0. The output is one line: adds per second, then the p50,
 * p99, p99.9 and maximum latency in microseconds.
 *
 * With -r, RATE adds are scheduled per second. Latency counts from the
 * scheduled time, even if the add could not be sent then.
 *
 * With -R, the program instead reads the entries of such a run from every
 * bookie, verifies their digests and reports reads per second. With -p, it
 * reads N entries of each ledger before moving to the next.
 */
#include "base/hist.h"
#include "crypto/digest.h"
#include "crypto/trust.h"
#include "loop/core/addr.h"
#include "loop/rpc/rpc.h"

#include <bsd/string.h>
#include <err.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define BOOKIES_MAX 8
#define TIMEOUT (60 * BK_SECOND)
/* Number of add slots to allocate for each outstanding add. An add that has
 * completed keeps its slot until the slowest bookie has responded. */
#define SLOTS_PER_OUTSTANDING 8
/* Adds that are due in the same tick are sent together. */
#define TICK (BK_SECOND / 1000)

struct op {
	/*
	 * Sequence number of the add within the benchmark run. The ledger id
	 * and the entry id are derived from it.
	 */
	int64_t number;
	int64_t started;
	int responses, oks;
	bool counted;
	struct op *next_free;
};

static struct {
	size_t size;
	int64_t ledgers, outstanding, adds, first_ledger, per_ledger, rate;
	int acks, version;
	bool read;
	int nbookies;
	const char *key_file, *peers_file; /* for encrypted connections */
	struct bk_tls_config tls;
	const char *address[BOOKIES_MAX];
} opt = {.size = 128,
    .ledgers = 400,
    .outstanding = 2000,
    .adds = 1000000,
    .first_ledger = 1000,
    .acks = 1,
    .version = 3};

static struct {
	struct bk_loop *loop;
	struct bk_env *env;
	struct bk_peer *peer[BOOKIES_MAX];
	struct bk_digester digester;
	uint8_t key[BK_KEY_SIZE];
	uint8_t *entry;
	struct op *ops, *free;
	struct bk_timer *tick;
	int64_t began, sent, confirmed, finished, in_flight;
	bool pumping, done;
	struct bk_hist latency;
} run;

static void pump(void *arg);

static int
resolve(void *arg, const char *id, struct bk_target *target)
{
	static char host[256];

	(void)arg;
	if (strncmp(id, "unix:", 5) == 0) {
		target->kind = BK_TARGET_UNIX;
		target->host = id + 5;
		return (0);
	}
	if (bk_addr_split(id, host, sizeof(host), &target->port) != 0)
		return (-1);
	target->kind = BK_TARGET_TCP;
	target->host = host;
	return (0);
}

static int64_t
ledger_of(int64_t number)
{
	return (opt.first_ledger +
	    (opt.per_ledger > 0 ? number / opt.per_ledger :
				  number % opt.ledgers));
}

static int64_t
entry_of(int64_t number)
{
	return (opt.per_ledger > 0 ? number % opt.per_ledger :
				     number / opt.ledgers);
}

static void
finish_one(struct op *op)
{
	op->next_free = run.free;
	run.free = op;
	if (++run.finished == opt.adds) {
		run.done = true;
		bk_loop_stop(run.loop);
	}
}

/* Send more requests after all responses of this loop iteration are handled. */
static void
pump_later(void)
{
	if (run.pumping)
		return;
	run.pumping = true;
	if (bk_loop_later(run.loop, pump, NULL) != 0)
		errx(1, "out of memory");
}

static void
check_entry(const struct op *op, const struct bk_response *resp)
{
	struct bk_entry_header h;
	struct bk_bytes payload;

	if (resp->status == BK_OK &&
	    bk_entry_verify(&run.digester, resp->body, ledger_of(op->number),
		entry_of(op->number), &h, &payload) != BK_OK)
		errx(1, "ledger %lld entry %lld: digest mismatch",
		    (long long)ledger_of(op->number),
		    (long long)entry_of(op->number));
}

static void
on_response(void *arg, const struct bk_response *resp)
{
	struct op *op = arg;

	if (resp->status != BK_OK)
		errx(1, "ledger %lld entry %lld: %s",
		    (long long)ledger_of(op->number),
		    (long long)entry_of(op->number),
		    bk_status_text(resp->status));
	if (opt.read)
		check_entry(op, resp);
	op->responses++;
	if (++op->oks >= opt.acks && !op->counted) {
		op->counted = true;
		run.confirmed++;
		run.in_flight--;
		bk_hist_add(&run.latency,
		    (uint64_t)(bk_clock_now() - op->started));
	}
	if (op->responses == opt.nbookies)
		finish_one(op);
	pump_later();
}

/* Make a payload that the bookie cannot compress, so that it has to write every
 * byte. */
static void
fill_payload(uint8_t *p)
{
	static uint64_t state = 1;

	for (size_t i = 0; i + sizeof(state) <= opt.size; i += sizeof(state)) {
		uint64_t word;

		state = state * UINT64_C(6364136223846793005) + 1;
		word = state ^ state >> 32;
		memcpy(p + i, &word, sizeof(word));
	}
}

static void
make_request(int64_t number, struct bk_request *req)
{
	int64_t entry_id = entry_of(number);
	struct bk_entry_header h = {ledger_of(number), entry_id, entry_id - 1,
	    (entry_id + 1) * (int64_t)opt.size};
	struct bk_bytes payload = {run.entry + BK_ENTRY_OVERHEAD_MAX, opt.size};
	size_t overhead = BK_ENTRY_HEADER + run.digester.size;
	uint8_t *start = run.entry + BK_ENTRY_OVERHEAD_MAX - overhead;

	memset(req, 0, sizeof(*req));
	req->version = (uint8_t)opt.version;
	req->ledger_id = h.ledger_id;
	req->entry_id = entry_id;
	if (opt.read) {
		req->op = BK_OP_READ;
		return;
	}
	fill_payload(run.entry + BK_ENTRY_OVERHEAD_MAX);
	(void)bk_entry_encode(&run.digester, &h, payload, start);
	req->op = BK_OP_ADD;
	req->flags = BK_REQ_KEY;
	req->master_key = (struct bk_bytes){run.key, sizeof(run.key)};
	req->body = (struct bk_bytes){start, overhead + opt.size};
}

/* Return the total number of adds that should have been sent by now. */
static int64_t
due(int64_t now)
{
	int64_t n = (now - run.began) * opt.rate / BK_SECOND;

	return (opt.rate == 0 || n > opt.adds ? opt.adds : n);
}

static int64_t
due_time(int64_t number, int64_t now)
{
	return (
	    opt.rate == 0 ? now : run.began + number * BK_SECOND / opt.rate);
}

static void
pump(void *arg)
{
	int64_t now = bk_clock_now(), end = due(now);
	struct bk_request req;
	struct op *op;
	int i;

	(void)arg;
	run.pumping = false;
	while (run.in_flight < opt.outstanding && run.sent < end &&
	    run.free != NULL) {
		op = run.free;
		run.free = op->next_free;
		*op = (struct op){.number = run.sent,
		    .started = due_time(run.sent, now)};
		run.sent++;
		run.in_flight++;
		make_request(op->number, &req);
		for (i = 0; i < opt.nbookies; i++)
			if (run.env->ops->send(run.env, run.peer[i], &req,
				TIMEOUT, on_response, op) == 0)
				err(1, "%s", opt.address[i]);
	}
	if (end < opt.adds)
		bk_timer_set(run.tick, TICK);
}

static void
parse(int argc, char **argv)
{
	int c;

	while ((c = getopt(argc, argv, "s:l:o:n:r:A:v:b:p:k:K:T:R")) != -1) {
		switch (c) {
		case 's':
			opt.size = strtoul(optarg, NULL, 10);
			break;
		case 'l':
			opt.ledgers = atoll(optarg);
			break;
		case 'o':
			opt.outstanding = atoll(optarg);
			break;
		case 'n':
			opt.adds = atoll(optarg);
			break;
		case 'r':
			opt.rate = atoll(optarg);
			break;
		case 'A':
			opt.acks = atoi(optarg);
			break;
		case 'v':
			opt.version = atoi(optarg);
			break;
		case 'b':
			opt.first_ledger = atoll(optarg);
			break;
		case 'p':
			opt.per_ledger = atoll(optarg);
			break;
		case 'k':
			opt.key_file = optarg;
			break;
		case 'K':
			opt.peers_file = optarg;
			break;
		case 'T':
			opt.tls.ca = optarg;
			break;
		case 'R':
			opt.read = true;
			break;
		default:
			exit(64);
		}
	}
	for (; optind < argc && opt.nbookies < BOOKIES_MAX; optind++)
		opt.address[opt.nbookies++] = argv[optind];
	if (opt.nbookies == 0)
		errx(64, "at least one bookie address is required");
	if (opt.read)
		opt.acks = opt.nbookies;
}

static void
prepare(void)
{
	struct bk_rpc_config config = {.version = (unsigned)opt.version,
	    .connect_timeout = 5 * BK_SECOND};
	int64_t i, slots = opt.outstanding * SLOTS_PER_OUTSTANDING;
	char why[BK_TRUST_WHY];

	config.trust = bk_trust_open(opt.key_file, opt.peers_file, why);
	if (config.trust == NULL ||
	    bk_trust_use_tls(config.trust, &opt.tls, why) == -1)
		errx(1, "%s", why);
	run.loop = bk_loop_new();
	run.env = run.loop == NULL ?
	    NULL :
	    bk_rpc_new(run.loop, &config, resolve, NULL);
	run.ops = calloc((size_t)slots, sizeof(*run.ops));
	run.entry = calloc(1, BK_ENTRY_OVERHEAD_MAX + opt.size);
	run.tick = run.loop == NULL ? NULL : bk_timer_new(run.loop, pump, NULL);
	if (run.env == NULL || run.tick == NULL || run.ops == NULL ||
	    run.entry == NULL)
		err(1, "prepare");
	for (i = 0; i < slots; i++) {
		run.ops[i].next_free = run.free;
		run.free = &run.ops[i];
	}
	for (i = 0; i < opt.nbookies; i++)
		run.peer[i] = run.env->ops->peer(run.env, opt.address[i]);
	bk_master_key("", 0, run.key);
	(void)bk_digester_init(&run.digester, BK_DIGEST_CRC32C, "", 0);
}

static double
micro(double share)
{
	return ((double)bk_hist_quantile(&run.latency, share) / 1e3);
}

int
main(int argc, char **argv)
{
	double seconds;

	parse(argc, argv);
	prepare();
	run.began = bk_clock_now();
	pump(NULL);
	if (!bk_loop_run_until(run.loop, &run.done, BK_FOREVER))
		err(1, "loop");
	seconds = (double)(bk_clock_now() - run.began) / (double)BK_SECOND;
	printf("%.0f %.1f %.1f %.1f %.1f\n", (double)opt.adds / seconds,
	    micro(0.5), micro(0.99), micro(0.999), micro(1));
	return (0);
}
