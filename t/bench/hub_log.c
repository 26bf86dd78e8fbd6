/*
 * hub_log.c - measures the write and replay throughput of a shard's log.
 *   hub_log [-s SIZE] [-m MEGABYTES] [-b BURST]
 *
 * The benchmark uses a running cluster ($BK_CLUSTER, or the local one) and a
 * new shard for each run. It appends messages as fast as the log accepts them,
 * BURST per loop iteration, and then replays them as the next owner. It prints
 * one line with the messages and MB per second of both phases.
 */
#include "connect/runtime.h"
#include "hub-relay/persistence/log.h"
#include "hub-relay/persistence/record.h"

#include <err.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static struct {
	struct bk_runtime *runtime;
	struct claim *claim;
	struct log *log;
	struct bk_timer *turn;
	size_t size;
	uint64_t burst, all, put, replayed;
	bool done;
} run = {.size = 128, .burst = 1000};

static void
finish(void *arg, enum bk_status status)
{
	(void)arg;
	if (status != BK_OK)
		errx(1, "%s", bk_status_text(status));
	run.done = true;
}

static void
wait_for(const char *what)
{
	if (!bk_loop_run_until(run.runtime->loop, &run.done,
		bk_clock_now() + 300 * BK_SECOND))
		errx(1, "%s takes too long", what);
	run.done = false;
}

static void
put_some(void *arg)
{
	static const uint8_t body[65536];
	struct record r = {.type = REC_MSG,
	    .topic = 1,
	    .body = {body, run.size}};

	(void)arg;
	for (uint64_t i = 0; i < run.burst && run.put < run.all; i++) {
		if (log_full(run.log))
			return;
		r.id = ++run.put;
		if (record_put(&r, log_out(run.log)) != 0)
			errx(1, "out of memory");
		(void)log_put(run.log);
	}
	if (run.put < run.all)
		run.runtime->env->ops->timer_set(run.turn, 0);
}

static void
stored(void *arg, uint64_t ticket, const struct log_entry *entry)
{
	(void)arg;
	(void)entry;
	if (ticket == run.all)
		run.done = true;
}

static void
failed(void *arg, enum bk_status status)
{
	(void)arg;
	errx(1, "%s", bk_status_text(status));
}

static void
replayed(void *arg, const struct log_entry *entry)
{
	struct entry_reader e;
	struct record r;

	(void)arg;
	if (entry_open(&e, entry->payload) != BK_OK)
		errx(1, "an entry that is none");
	while (entry_next(&e, &r) == BK_OK)
		run.replayed++;
}

static void
open_log(struct cache *cache, uint32_t shard, const struct bk_shard *at,
    int32_t version)
{
	static const struct log_events events = {stored, put_some, failed};

	if (claim_take(&run.runtime->tree, shard, at, version,
		"0000000000000000", &run.claim) != BK_OK)
		errx(1, "cannot claim the shard");
	run.log =
	    log_new(&run.runtime->client, run.claim, cache, &events, NULL);
	if (run.log == NULL)
		errx(1, "out of memory");
}

static void
print_rate(const char *what, uint64_t n, int64_t since)
{
	double seconds = (double)(bk_clock_now() - since) / 1e9;

	(void)printf("%s %.0f /s %.0f MB/s  ", what, (double)n / seconds,
	    (double)n * (double)run.size / seconds / 1e6);
}

int
main(int argc, char **argv)
{
	struct bk_runtime_config config = {.cluster = getenv("BK_CLUSTER"),
	    .bookies = true,
	    .need_bookies = true};
	uint32_t shard = (uint32_t)getpid() % BK_SHARDS_MAX;
	struct cache *cache = cache_new(16 << 20);
	struct bk_shard none = {.next = 0}, at;
	size_t megabytes = 256;
	int64_t since;
	int c;

	while ((c = getopt(argc, argv, "s:m:b:")) != -1) {
		if (c == 's')
			run.size = strtoul(optarg, NULL, 10);
		else if (c == 'm')
			megabytes = strtoul(optarg, NULL, 10);
		else if (c == 'b')
			run.burst = strtoul(optarg, NULL, 10);
		else
			return (64);
	}
	if (run.size == 0 || run.size > 65536 || cache == NULL ||
	    bk_runtime_open(&config, &run.runtime) != BK_OK)
		errx(1, "cannot begin");
	run.all = (megabytes << 20) / run.size;
	run.turn =
	    run.runtime->env->ops->timer_new(run.runtime->env, put_some, NULL);
	open_log(cache, shard, &none, -1);
	since = bk_clock_now();
	put_some(NULL);
	wait_for("storing");
	print_rate("put", run.all, since);

	if (bk_shard_copy(claim_at(run.claim), &at) != 0)
		errx(1, "out of memory");
	log_free(run.log);
	claim_free(run.claim);
	open_log(cache, shard, &at, (int32_t)at.nledgers);
	since = bk_clock_now();
	log_replay(run.log, replayed, finish, NULL);
	wait_for("the replay");
	print_rate("replayed", run.replayed, since);
	(void)putchar('\n');
	if (run.replayed != run.all)
		errx(1, "%llu of %llu are there",
		    (unsigned long long)run.replayed,
		    (unsigned long long)run.all);
	log_free(run.log);
	claim_free(run.claim);
	cache_free(cache);
	bk_shard_fini(&at);
	run.runtime->env->ops->timer_free(run.turn);
	bk_runtime_close(run.runtime);
	return (0);
}
