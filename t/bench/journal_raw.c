/*
 * journal_raw.c - a baseline for journal throughput that does only group
 * commit. It copies records with their CRC32C into a batch, writes the batch to
 * a prewritten file with one aligned pwrite(), and syncs it. It prints the
 * records per second for the best of several batch sizes.
 *	journal_raw FILE SIZE [RECORDS [RATE]]
 *
 * With RATE, that many records are scheduled per second, and each batch holds
 * the records that are due when the previous sync ends. The output then matches
 * that of adds.c: records per second, and the p50, p99, p99.9 and maximum
 * latency in microseconds, counted from the scheduled time.
 */
#include "base/hist.h"

#include <bsd/stdlib.h>
#include <err.h>
#include <fcntl.h>
#include <isa-l.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define BLOCK 4096
#define FILE_SIZE (64 << 20)
#define BATCH_MAX (8 << 20)
#define SIZE_MAX_RECORD 65536
#define CRC_SIZE 4

/* Records that are due in the same tick share a batch. */
#define TICK_NS 1000000
#define NS 1e9

static uint8_t batch[BATCH_MAX] __attribute__((aligned(BLOCK)));
static uint8_t record[SIZE_MAX_RECORD];

static double
now(void)
{
	struct timespec ts;

	(void)clock_gettime(CLOCK_MONOTONIC, &ts);
	return ((double)ts.tv_sec + (double)ts.tv_nsec / 1e9);
}

/* Write the whole file first, so that later syncs update no file metadata. */
static int
prepare(const char *path)
{
	int fd = open(path, O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
	off_t at;

	if (fd == -1)
		err(1, "%s", path);
	for (at = 0; at < FILE_SIZE; at += BATCH_MAX)
		if (pwrite(fd, batch, BATCH_MAX, at) != BATCH_MAX)
			err(1, "%s", path);
	if (fsync(fd) != 0)
		err(1, "%s", path);
	return (fd);
}

/* Gather `count` records of `size` bytes; returns the bytes to write. */
static size_t
fill(size_t size, long count)
{
	uint8_t *p = batch;
	uint32_t sum;
	long i;

	for (i = 0; i < count; i++) {
		memcpy(p + CRC_SIZE, record, size);
		sum = crc32_iscsi(p + CRC_SIZE, (int)size, 0);
		memcpy(p, &sum, CRC_SIZE);
		p += CRC_SIZE + size;
	}
	return (((size_t)(p - batch) + BLOCK - 1) / BLOCK * BLOCK);
}

/* Write len bytes of the batch after the previous batch, and sync them. */
static void
sync_batch(int fd, size_t len)
{
	static off_t at;

	if (at + (off_t)len > FILE_SIZE)
		at = 0;
	if (pwrite(fd, batch, len, at) != (ssize_t)len || fdatasync(fd) != 0)
		err(1, "write");
	at += (off_t)len;
}

/* Commit `records` records, `group` at a time; returns records a second. */
static double
commit(int fd, size_t size, long records, long group)
{
	double began = now();
	long done;

	for (done = 0; done < records; done += group)
		sync_batch(fd, fill(size, group));
	return ((double)done / (now() - began));
}

/* Commit records at the given rate per second. Return the rate achieved. */
static double
keep_pace(int fd, size_t size, long records, long rate, struct bk_hist *h)
{
	const struct timespec tick = {.tv_nsec = TICK_NS};
	const long most = (BATCH_MAX - BLOCK) / (long)(size + CRC_SIZE);
	double began = now(), ended;
	long done = 0, due;

	while (done < records) {
		due = (long)((now() - began) * (double)rate);
		due = due > records ? records : due;
		due = due > done + most ? done + most : due;
		if (due == done) {
			(void)nanosleep(&tick, NULL);
			continue;
		}
		sync_batch(fd, fill(size, due - done));
		ended = now() - began;
		for (; done < due; done++)
			bk_hist_add(h,
			    (uint64_t)((ended - (double)done / (double)rate) *
				NS));
	}
	return ((double)records / (now() - began));
}

static long
number(const char *text, long max)
{
	const char *why;
	long long n = strtonum(text, 1, max, &why);

	if (why != NULL)
		errx(64, "%s: %s", text, why);
	return ((long)n);
}

static void
print_best(int fd, size_t size, long records)
{
	static const long bytes[] = {256 << 10, 1 << 20, 4 << 20};
	double rate, best = 0;
	size_t i;

	for (i = 0; i < sizeof(bytes) / sizeof(bytes[0]); i++) {
		rate = commit(fd, size, records, bytes[i] / (long)size);
		best = rate > best ? rate : best;
	}
	printf("%.0f\n", best);
}

static void
print_pace(int fd, size_t size, long records, long rate)
{
	static struct bk_hist h;
	double reached = keep_pace(fd, size, records, rate, &h);

	printf("%.0f %.1f %.1f %.1f %.1f\n", reached,
	    (double)bk_hist_quantile(&h, 0.5) / 1e3,
	    (double)bk_hist_quantile(&h, 0.99) / 1e3,
	    (double)bk_hist_quantile(&h, 0.999) / 1e3, (double)h.max / 1e3);
}

int
main(int argc, char **argv)
{
	size_t size;
	long records;
	int fd;

	if (argc < 3)
		errx(64, "usage: journal_raw FILE SIZE [RECORDS [RATE]]");
	size = (size_t)number(argv[2], SIZE_MAX_RECORD);
	records = argc > 3 ? number(argv[3], 1000000000) : 500000;
	arc4random_buf(record, size);
	fd = prepare(argv[1]);
	if (argc > 4)
		print_pace(fd, size, records, number(argv[4], 1000000000));
	else
		print_best(fd, size, records);
	(void)unlink(argv[1]);
	return (0);
}
