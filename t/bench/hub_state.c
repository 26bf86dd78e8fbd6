/*
 * hub_state.c - measures the memory use and snapshot speed of a hub's state,
 * without I/O.
 *   hub_state [-t TOPICS] [-s SUBSCRIPTIONS] [-n SHARDS] [-u NAMES]
 *
 * The benchmark creates subscriptions in rounds over all topics, takes a
 * snapshot of every shard, and loads the snapshots into an empty hub. NAMES is
 * the number of distinct subscriber names, which are used evenly; 0 gives each
 * subscription its own name.
 *
 * It prints the subscriptions per second and the time of the slowest batch, the
 * resident and the counted bytes per topic of both hubs, and the size of the
 * snapshots with the seconds needed to write and to load them.
 */
#include "hub-relay/subscriptions/snapshot.h"

#include <bsd/stdlib.h>
#include <err.h>
#include <malloc.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

/* Multiplier that hashes topic numbers to shards, so that all shards grow
 * evenly. */
#define SPREAD 2654435769U
#define BATCH 32 /* subscriptions between two clock readings */

static struct {
	unsigned topics, subs, shards, names;
} opt = {1000000, 10, 256, 1000};

struct shard_state {
	struct topics *topics;
	struct producers *producers;
	struct bk_buf snapshot; /* pieces, each preceded by a u32 length */
};

static const uint8_t key[16] = "a benchmark's";
static struct intern_table *names;
static struct shard_state *shards;

/* Return the CPU time in seconds, which does not depend on the load of the
 * machine. */
static double
now(void)
{
	struct timespec ts;

	(void)clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &ts);
	return ((double)ts.tv_sec + (double)ts.tv_nsec / 1e9);
}

static double
resident(void)
{
	FILE *f = fopen("/proc/self/statm", "r");
	long size, pages;

	if (f == NULL || fscanf(f, "%ld %ld", &size, &pages) != 2)
		err(1, "/proc/self/statm");
	(void)fclose(f);
	return ((double)pages * (double)sysconf(_SC_PAGESIZE));
}

static double
counted(void)
{
	size_t bytes = intern_bytes(names);

	for (unsigned i = 0; i < opt.shards; i++)
		bytes += topics_bytes(shards[i].topics);
	return ((double)bytes);
}

static void
begin(void)
{
	names = intern_new();
	for (unsigned i = 0; i < opt.shards; i++) {
		shards[i].topics = topics_new(names, key);
		shards[i].producers = producers_new();
		if (shards[i].topics == NULL || shards[i].producers == NULL)
			err(1, NULL);
	}
}

static void
end(void)
{
	for (unsigned i = 0; i < opt.shards; i++) {
		topics_free(shards[i].topics);
		producers_free(shards[i].producers);
	}
	intern_free(names);
}

static struct bk_bytes
numbered(char buf[32], const char *what, unsigned i)
{
	int n = snprintf(buf, 32, "%s%u", what, i);

	return ((struct bk_bytes){(const uint8_t *)buf, (size_t)n});
}

/* Add one subscription as a hub does, creating the topic if necessary. */
static void
subscribe(unsigned i, unsigned round)
{
	struct topics *t = shards[i * SPREAD % opt.shards].topics;
	unsigned s = i * opt.subs + round;
	struct bk_bytes name;
	uint32_t topic;
	char buf[32];

	name = numbered(buf, "sensor/", i);
	topic = topics_find(t, name);
	if (topic == TOPIC_NONE)
		topic = topics_add(t, name, 0);
	if (topic == TOPIC_NONE)
		err(1, "topic %u", i);
	if (opt.names > 0)
		s = (i * 7 + round * (opt.names / opt.subs + 1)) % opt.names;
	name = numbered(buf, "reader-", s);
	if (topics_sub_add(t, topic, name, 0, (struct bk_bytes){0}) == NULL)
		err(1, "subscription %u of topic %u", round, i);
}

static void
make_all(void)
{
	double began = now(), before = began, after, longest = 0;

	for (unsigned round = 0; round < opt.subs; round++)
		for (unsigned i = 0; i < opt.topics; i++) {
			subscribe(i, round);
			if (i % BATCH != 0)
				continue;
			after = now();
			if (after - before > longest)
				longest = after - before;
			before = after;
		}
	printf("subscriptions/s %.0f, the longest %d of them %.2f ms\n",
	    (double)opt.topics * opt.subs / (now() - began), BATCH,
	    longest * 1e3);
}

static int
keep_piece(void *arg, const struct record *piece)
{
	struct bk_buf *out = arg;

	return (bk_buf_put_u32(out, (uint32_t)piece->body.len) == 0 ?
		bk_buf_put(out, piece->body.data, piece->body.len) :
		-1);
}

static void
write_all(void)
{
	double began = now(), bytes = 0;
	struct snapshot what;

	for (unsigned i = 0; i < opt.shards; i++) {
		what = (struct snapshot){shards[i].topics, shards[i].producers,
		    {0}};
		if (snapshot_write(&what, keep_piece, &shards[i].snapshot) != 0)
			err(1, "snapshot %u", i);
		bytes += (double)bk_buf_len(&shards[i].snapshot);
	}
	printf("snapshots: %.0f bytes a topic, written in %.2f s\n",
	    bytes / opt.topics, now() - began);
}

static enum bk_status
pass_over(void *arg, struct bk_bytes saved)
{
	(void)arg;
	(void)saved;
	return (BK_OK);
}

static void
load_one(struct shard_state *s)
{
	struct snapshot_loader *l =
	    snapshot_loader_new(s->topics, s->producers, pass_over, NULL);
	struct record piece = {.type = REC_SNAP};
	struct bk_cursor c;

	if (l == NULL)
		err(1, NULL);
	bk_cursor_init(&c, bk_buf_head(&s->snapshot), bk_buf_len(&s->snapshot));
	for (; !piece.last; piece.id++) {
		piece.body = bk_cursor_bytes(&c, bk_cursor_u32(&c));
		piece.last = bk_cursor_left(&c) == 0;
		if (snapshot_load(l, &piece) != BK_OK)
			errx(1, "a snapshot cannot be loaded");
	}
	snapshot_loader_free(l);
}

static void
load_all(void)
{
	double began = now();

	for (unsigned i = 0; i < opt.shards; i++)
		load_one(&shards[i]);
	printf("snapshots: loaded in %.2f s\n", now() - began);
}

static void
print_bytes(double before)
{
	printf("bytes a topic: %.0f resident, %.0f counted\n",
	    (resident() - before) / opt.topics, counted() / opt.topics);
}

static unsigned
number(const char *text, unsigned min)
{
	const char *why;
	long long n = strtonum(text, min, 100000000, &why);

	if (why != NULL)
		errx(64, "%s: %s", text, why);
	return ((unsigned)n);
}

static void
options(int argc, char **argv)
{
	int c;

	while ((c = getopt(argc, argv, "t:s:n:u:")) != -1)
		switch (c) {
		case 't':
			opt.topics = number(optarg, 1);
			break;
		case 's':
			opt.subs = number(optarg, 1);
			break;
		case 'n':
			opt.shards = number(optarg, 1);
			break;
		case 'u':
			opt.names = number(optarg, 0);
			break;
		default:
			exit(64);
		}
}

int
main(int argc, char **argv)
{
	double before;

	options(argc, argv);
	shards = calloc(opt.shards, sizeof(*shards));
	if (shards == NULL)
		err(1, NULL);
	before = resident();
	begin();
	make_all();
	print_bytes(before);
	write_all();
	end();
#ifdef __GLIBC__
	(void)malloc_trim(0);
#endif
	before = resident();
	begin();
	load_all();
	print_bytes(before);
	end();
	return (0);
}
