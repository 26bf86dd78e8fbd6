/*
 * journal.c - tests journal appends, replay, checkpoints and segment handling.
 */
#include "bk-bookied/io/disk.h"
#include "bk-bookied/journal/journal_impl.h"
#include "t/lib/fixtures/journal_fixture.h"
#include "t/lib/tap.h"

#include <dirent.h>
#include <err.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* Count the segment files in a directory, and sum their sizes. Spare segments
 * may appear and disappear during the count. */
static size_t
count_segments(struct journal_fixture *f, size_t dir, uint64_t *bytes)
{
	char want[SEGMENT_NAME];
	struct dirent *entry;
	struct stat st;
	uint64_t epoch;
	size_t n = 0;
	DIR *d = opendir(f->dirs[dir]);

	*bytes = 0;
	if (d == NULL)
		err(1, "%s", f->dirs[dir]);
	while ((entry = readdir(d)) != NULL) {
		if (sscanf(entry->d_name, "journal.%16" SCNx64, &epoch) != 1)
			continue;
		segment_name(epoch, want);
		if (strcmp(entry->d_name, want) != 0 ||
		    fstatat(dirfd(d), entry->d_name, &st, 0) == -1)
			continue;
		*bytes += (uint64_t)st.st_size;
		n++;
	}
	(void)closedir(d);
	return (n);
}

static void
test_empty(struct journal_fixture *f)
{
	tap_case("an empty directory opens as an empty journal");
	is_int(journal_fixture_open(f), BK_OK, "the journal opens");
	is_int(f->found.batches, 0, "no batch is replayed");
	is_int(journal_synced(f->journal), 0, "nothing is synced");
	is_int(journal_filling(f->journal), 1, "the first batch will be 1");
	is_int(journal_fixture_close(f), 0, "the journal closes");
}

static void
test_records(struct journal_fixture *f)
{
	struct bk_bytes three[3] = {{(const uint8_t *)"a", 1}, {NULL, 0},
	    {(const uint8_t *)"bc", 2}};
	uint64_t position;

	tap_case("appended records are replayed in order");
	(void)journal_fixture_open(f);
	position = journal_fixture_put(f, "one", 3);
	journal_end_iteration(f->journal);
	is_int(f->synced, position,
	    "a lone record is durable at the end of the iteration");
	is_int(journal_fixture_add(f, "two", 3), position + 1,
	    "the next batch has the next position");
	position = journal_append(f->journal, JOURNAL_FENCE, three, 3, false);
	is_int(journal_fixture_put(f, "three", 5), position,
	    "records of one iteration share a batch");
	is_int(journal_filling(f->journal), position,
	    "that batch is still open");
	is_int(journal_append(f->journal, JOURNAL_LAC, NULL, 0, true), position,
	    "a record may be empty");
	ok(journal_fixture_wait(f, position), "the batch is synced");
	(void)journal_fixture_close(f);

	is_int(journal_fixture_open(f), BK_OK, "the journal reopens");
	is_int(f->found.batches, 3, "there are three batches");
	is_int(f->found.last, position, "the last batch has the last position");
	is_int(f->nreplayed, 5, "five records are replayed");
	is_str(f->replayed[0], "1:one", "the first record is replayed");
	is_str(f->replayed[1], "1:two", "the second record is replayed");
	is_str(f->replayed[2], "3:abc", "the pieces of a record are joined");
	is_str(f->replayed[3], "1:three", "records are replayed in order");
	is_str(f->replayed[4], "4:", "an empty record is replayed");
	is_int(journal_synced(f->journal), position,
	    "all replayed batches are durable");
	is_int(journal_fixture_add(f, "x", 1), position + 1,
	    "positions continue after the replayed ones");
	(void)journal_fixture_close(f);
}

/* Write 1000 records of varying size, some of which are split across
 * segments. */
static void
test_many(struct journal_fixture *f)
{
	char text[32];
	uint64_t last = 0;
	bool grows = true, same = true;
	size_t i;

	tap_case("records are replayed across many segments");
	(void)journal_fixture_open(f);
	for (i = 0; i < 1000; i++) {
		uint64_t position;

		(void)snprintf(text, sizeof(text), "%05zu", i);
		position = journal_fixture_add(f, text, 5 + i * 7 % 9000);
		grows = grows && position >= last;
		last = position;
	}
	ok(grows, "positions never decrease");
	(void)journal_fixture_close(f);
	is_int(journal_fixture_open(f), BK_OK,
	    "a journal of many segments is replayed");
	is_int(f->nreplayed, 1000, "every record is replayed");
	for (i = 0; i < f->nreplayed; i++) {
		(void)snprintf(text, sizeof(text), "1:%05zu", i);
		same = same && strncmp(f->replayed[i], text, 7) == 0;
	}
	ok(same, "records are replayed in order");
	ok(journal_live_bytes(f->journal) > 4000000,
	    "all records count as live bytes");
}

static void
test_checkpoint(struct journal_fixture *f)
{
	uint64_t bytes, half = f->found.last / 2, last = f->found.last;
	size_t before = count_segments(f, 0, &bytes), left;

	tap_case("a checkpoint releases the segments that it covers");
	journal_checkpoint(f->journal, half);
	(void)journal_fixture_close(f);
	(void)journal_fixture_open(f);
	left = f->nreplayed;
	ok(f->found.first > 1 && f->found.first <= half + 1,
	    "only segments before the checkpoint are released");
	ok(count_segments(f, 0, &bytes) < before,
	    "surplus spare segments are removed");

	journal_checkpoint(f->journal, last);
	is_int(journal_fixture_close(f), 0,
	    "the journal closes after a complete checkpoint");
	(void)journal_fixture_open(f);
	is_int(f->nreplayed, 0, "none of the %zu remaining records is replayed",
	    left);
	ok(journal_filling(f->journal) > last, "positions do not repeat");
	ok(count_segments(f, 0, &bytes) <= 12, "at most 12 segments remain");
	(void)journal_fixture_close(f);
}

/* The fixture's journal segments have 64 KiB each, so a 5 MiB record spans many
 * of them. */
static void
test_large(struct journal_fixture *f)
{
	struct bk_bytes big = {(const uint8_t *)"", JOURNAL_RECORD_MAX + 1};
	uint64_t first, end;

	tap_case("a large record is split across segments and reassembled");
	(void)journal_fixture_open(f);
	is_int(journal_append(f->journal, JOURNAL_ENTRY, &big, 1, false), 0,
	    "a record over the limit is refused");
	is_int(errno, EMSGSIZE, "the error is EMSGSIZE");
	first = journal_fixture_add(f, "before", 6);
	end = journal_fixture_add(f, "large", 5 << 20);
	ok(end > first + 50, "a 5 MB record spans many segments");
	(void)journal_fixture_add(f, "after", 5);
	journal_checkpoint(f->journal, first + 1);
	(void)journal_fixture_close(f);
	is_int(journal_fixture_open(f), BK_OK, "the journal reopens");
	is_int(f->nreplayed, 3,
	    "a checkpoint inside the large record releases none of its "
	    "parts");
	is_int(strncmp(f->replayed[1], "1:largeeee", 10), 0,
	    "the large record is reassembled");
	is_int(f->found.last_skipped, 0, "no record is skipped");
	journal_checkpoint(f->journal, end);
	(void)journal_fixture_close(f);
	is_int(journal_fixture_open(f), BK_OK, "the journal reopens again");
	is_int(f->found.last_skipped, end,
	    "replay reports the end of a record whose beginning was released");
	journal_checkpoint(f->journal, journal_filling(f->journal) - 1);
	(void)journal_fixture_close(f);
}

static void
test_dirs(struct journal_fixture *f)
{
	uint64_t a, b, c;
	size_t i;

	tap_case("segments are spread over several directories");
	f->config.ndirs = 2;
	(void)journal_fixture_open(f);
	for (i = 0; i < 50; i++)
		(void)journal_fixture_add(f, "in two", 9000);
	(void)journal_fixture_close(f);
	ok(count_segments(f, 0, &a) > 2 && count_segments(f, 1, &b) > 2,
	    "with two directories, segments are in both");
	f->config.ndirs = 3;
	is_int(journal_fixture_open(f), BK_OK, "a third directory is added");
	is_int(f->nreplayed, 50, "all records are replayed");
	for (i = 0; i < 50; i++)
		(void)journal_fixture_add(f, "in three", 9000);
	(void)journal_fixture_close(f);
	ok(count_segments(f, 2, &c) > 2, "the new directory gets segments");
	is_int(journal_fixture_open(f), BK_OK,
	    "the journal opens with three directories");
	is_int(f->nreplayed, 100,
	    "the records of all directories are replayed");
	is_str(strncmp(f->replayed[0], "1:in two", 8) == 0 ? "two" : "three",
	    "two", "the oldest record comes first");
	(void)journal_fixture_close(f);

	f->config.ndirs = 1;
	is_int(journal_fixture_open(f), BK_EDAMAGE,
	    "a missing directory is reported as damage");
	ok(strstr(f->why, "missing") != NULL,
	    "the error mentions the missing batches: %s", f->why);
	f->dir_list[1] = "/nonexistent";
	f->config.ndirs = 2;
	is_int(journal_fixture_open(f), BK_ESYS,
	    "a nonexistent directory is an error");
	ok(strstr(f->why, "/nonexistent") != NULL,
	    "the error names the directory");
	f->dir_list[1] = f->dir_list[0];
	is_int(journal_fixture_open(f), BK_ECONFIG,
	    "a directory that is named twice is an error");
	f->dir_list[1] = f->dirs[1];
	f->config.ndirs = 1;
}

/* Return the mean size of the segments. */
static uint64_t
mean_size(struct journal_fixture *f)
{
	uint64_t bytes;
	size_t n = count_segments(f, 0, &bytes);

	return (n > 0 ? bytes / n : 0);
}

/* Segments begin small and double in size. The number of spare segments depends
 * on scheduling, so only the sizes are checked. */
static void
test_growth(struct journal_fixture *f)
{
	const uint64_t max = UINT64_C(512) * 1024;

	tap_case("segments grow under load");
	f->config.segment_max = max;
	(void)journal_fixture_open(f);
	for (size_t i = 0; i < 500 && mean_size(f) <= max / 2; i++)
		(void)journal_fixture_add(f, "grow", 60000);
	ok(mean_size(f) > max / 2, "segments grow under load");
	/* Leave an empty journal for the next case. */
	journal_checkpoint(f->journal, journal_filling(f->journal) - 1);
	(void)journal_fixture_close(f);
	f->config.segment_max = 64 * 1024;
}

static void
test_trickle(struct journal_fixture *f)
{
	uint64_t position;

	tap_case(
	    "a quiet journal releases a large segment despite new records");
	f->config.checkpoint = 0;
	f->config.segment_min = f->config.flush_bytes = 1 << 20;
	is_int(journal_fixture_open(f), BK_OK, "the journal opens");
	(void)journal_fixture_add(f, "before", 10);
	/* Lower the minimum segment size, so that the current segment counts as
	 * large. Backdate the last period of heavy writing by a minute. */
	f->journal->size_min = SEGMENT_SIZE_MIN;
	f->journal->busy_at -= 60 * BK_SECOND;
	journal_tick(f->journal);
	is_int(journal_need(f->journal), JOURNAL_WANTS_FLUSH, "a flush is due");
	position = journal_begin_flush(f->journal);
	(void)journal_fixture_add(f, "during the flush", 20);
	journal_checkpoint(f->journal, position);
	is_int(journal_live_bytes(f->journal), BATCH_BLOCK,
	    "only the unflushed batch is kept");
	is_int(journal_fixture_close(f), 0, "the journal closes");
	f->config.checkpoint = position;
	is_int(journal_fixture_open(f), BK_OK, "the journal opens again");
	is_int(f->found.last, position + 1, "the unflushed batch is replayed");
	is_int(journal_fixture_close(f), 0, "the journal closes again");
}

int
main(void)
{
	struct journal_fixture f;

	journal_fixture_init(&f);
	test_empty(&f);
	test_records(&f);
	journal_fixture_clear(&f);
	test_many(&f);
	test_checkpoint(&f);
	journal_fixture_clear(&f);
	test_large(&f);
	journal_fixture_clear(&f);
	test_dirs(&f);
	journal_fixture_clear(&f);
	test_growth(&f);
	journal_fixture_clear(&f);
	test_trickle(&f);
	journal_fixture_fini(&f);
	return (tap_done());
}
