/*
 * replay_rules.c - tests that replay never takes damage for the end of the journal,
 * and that the journal keeps the segments which it may still need.
 *
 * files: in memory
 */
#include "bk-bookied/io/filenames.h"
#include "bk-bookied/io/manifest.h"
#include "bk-bookied/journal/journal_impl.h"
#include "t/lib/disk_fault.h"
#include "t/lib/fixtures/journal_fixture.h"
#include "t/lib/tap.h"

#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#define FIRST "journal.0000000000000001"
#define BATCH_AT(n) (SEGMENT_BEGIN + (n)*BATCH_BLOCK)

static struct journal_fixture f;

static const char *
path_of(const char *name)
{
	static char path[PATH_MAX + 64];

	(void)snprintf(path, sizeof(path), "%s/%s", f.dirs[0], name);
	return (path);
}

static void
corrupt(off_t offset)
{
	int fd = open(path_of(FIRST), O_WRONLY);

	if (fd == -1 || pwrite(fd, "????", 4, offset) != 4 || close(fd) == -1)
		err(1, FIRST);
}

/* Leave a closed journal with three batches. */
static void
begin(const char *name)
{
	tap_case("%s", name);
	journal_fixture_init(&f);
	is_int(journal_fixture_open(&f), BK_OK, "the journal opens");
	for (int i = 0; i < 3; i++)
		ok(journal_fixture_add(&f, "record", 100) != 0,
		    "a batch is synced");
	is_int(journal_fixture_close(&f), 0, "the journal closes");
}

static void
end_refused(void)
{
	is_int(journal_fixture_open(&f), BK_EDAMAGE, "the journal is refused");
	journal_fixture_fini(&f);
}

static void
test_damage(void)
{
	begin("a corrupt batch header before a valid batch is damage");
	corrupt(BATCH_AT(1));
	end_refused();

	begin("a corrupt record before a valid batch is damage");
	corrupt(BATCH_AT(1) + BATCH_HEADER + BATCH_RECORD + 10);
	end_refused();

	begin("a segment with two corrupt headers is damage");
	corrupt(0);
	corrupt(BATCH_BLOCK);
	end_refused();
}

static void
test_missing_batch(void)
{
	uint64_t position;

	begin("one missing batch after the checkpoint is damage");
	is_int(journal_fixture_open(&f), BK_OK, "the journal opens");
	position = journal_fixture_add(&f, "later", 100);
	is_int(journal_fixture_close(&f), 0, "the journal closes");
	is_int(unlink(path_of(FIRST)), 0, "the earlier segment is lost");
	f.config.checkpoint = position - 1;
	is_int(journal_fixture_open(&f), BK_OK,
	    "flushed batches may be missing");
	is_int(journal_fixture_close(&f), 0, "the journal closes");
	f.config.checkpoint--;
	end_refused();
}

static int
fail_third_batch(void *arg, const struct disk_call *call)
{
	bool is_hit = call->op == DISK_READ && call->offset <= BATCH_AT(2) &&
	    call->offset + call->len > BATCH_AT(2);

	(void)arg;
	return (is_hit ? EIO : 0);
}

static void
test_unreadable(void)
{
	begin("an unreadable last batch is damage");
	disk_set_hook(fail_third_batch, NULL);
	end_refused();
	disk_set_hook(NULL, NULL);
}

static void
test_accepted(void)
{
	const char *why;

	begin("accepted damage is recorded, and its segment is set aside");
	corrupt(BATCH_AT(1));
	f.config.accept_damage = true;
	f.config.manifest = manifest_create(f.dirs[0], false);
	is_int(journal_fixture_open(&f), BK_OK, "the journal opens");
	ok(manifest_limbo(f.config.manifest), "the manifest records the loss");
	is_int(journal_release_replayed(f.journal, &why), BK_OK,
	    "the segment is released");
	is_int(journal_fixture_close(&f), 0, "the journal closes");
	is_int(access(path_of(FIRST FILENAME_BAD), F_OK), 0,
	    "the file is kept");
	manifest_close(f.config.manifest);
	journal_fixture_fini(&f);
}

static void
test_split_record(void)
{
	uint64_t position;

	begin("a replayed split record keeps its segments until it is flushed");
	is_int(journal_fixture_open(&f), BK_OK, "the journal opens");
	position = journal_fixture_add(&f, "large", 100000);
	is_int(journal_fixture_close(&f), 0, "the journal closes");
	f.config.checkpoint = position - 1;
	for (int i = 0; i < 2; i++) {
		is_int(journal_fixture_open(&f), BK_OK, "the journal opens");
		ok(f.nreplayed > 0 &&
			strstr(f.replayed[f.nreplayed - 1], "large") != NULL,
		    "the record is replayed");
		is_int(journal_fixture_close(&f), 0, "the journal closes");
	}
	journal_fixture_fini(&f);
}

static void
test_deleted_segment(void)
{
	int64_t deadline = bk_clock_now() + 30 * BK_SECOND;
	char name[SEGMENT_NAME];
	uint64_t position;

	begin("a batch in a deleted segment is not confirmed before a flush");
	is_int(journal_fixture_open(&f), BK_OK, "the journal opens");
	ok(journal_fixture_add(&f, "record", 100) != 0, "a segment is in use");
	segment_name(f.journal->current->epoch, name);
	is_int(unlink(path_of(name)), 0, "the segment is deleted");
	position = journal_fixture_put(&f, "exposed", 100);
	/* This flush ends just before the batch. */
	journal_checkpoint(f.journal, position - 1);
	journal_push(f.journal);
	while (!syncer_awaits_flush(f.journal->syncer) &&
	    journal_synced(f.journal) < position && bk_clock_now() < deadline)
		(void)usleep(1000);
	ok(journal_synced(f.journal) < position, "the batch is not durable");
	journal_checkpoint(f.journal, position);
	ok(journal_fixture_wait(&f, position), "a flush makes it durable");
	is_int(journal_fixture_close(&f), 0, "the journal closes");
	journal_fixture_fini(&f);
}

static void
test_manifest_sync(void)
{
	struct manifest *m;

	begin("the manifest never trusts a sync after one has failed");
	m = manifest_create(f.dirs[0], false);
	disk_fault_watch();
	disk_fault_arm(
	    &(struct disk_fault){DISK_SYNC, .times = 1, .error = EIO});
	is_int(manifest_sync(m), -1, "a sync fails");
	is_int(manifest_sync(m), -1, "the next sync fails too");
	manifest_close(m);
	journal_fixture_fini(&f);
}

int
main(void)
{
	test_damage();
	test_missing_batch();
	test_unreadable();
	test_accepted();
	test_split_record();
	test_deleted_segment();
	test_manifest_sync();
	return (tap_done());
}
