/*
 * manifest.c - tests that the manifest grows, reuses slots and detects damage.
 */
#include "bk-bookied/io/manifest.h"
#include "bk-bookied/io/disk.h"
#include "t/lib/fixtures/store_fixture.h"
#include "t/lib/tap.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <unistd.h>

#define NLOGS 1000

static bool
add_logs(struct manifest *m, uint32_t first, uint32_t last)
{
	for (uint32_t i = first; i <= last; i++) {
		struct manifest_file f = {.kind = MANIFEST_LOG,
		    .number = i,
		    .size = i};

		if (manifest_stage(m, &f) == -1)
			return (false);
	}
	return (manifest_sync(m) == 0);
}

static bool
is_rejected(const char *dir)
{
	struct manifest *m = manifest_open(dir);

	if (m == NULL)
		return (errno == EBADMSG);
	manifest_close(m);
	return (false);
}

static bool
flip(int fd, off_t offset)
{
	uint8_t byte;

	if (pread(fd, &byte, 1, offset) != 1)
		return (false);
	byte ^= 1;
	return (pwrite(fd, &byte, 1, offset) == 1);
}

static void
test_records(const char *dir)
{
	struct manifest *m = manifest_create(dir, true);
	struct manifest_file f = {0};
	unsigned n = 0;

	tap_case("manifest records survive a reopen and reuse free slots");
	ok(m != NULL && add_logs(m, 1, NLOGS) &&
		manifest_remove(m, MANIFEST_LOG, 7) == 0 &&
		add_logs(m, NLOGS, NLOGS + 1) &&
		manifest_set_generation(m, 5) == 0,
	    "records are added, removed and replaced");
	manifest_close(m);
	m = manifest_open(dir);
	while (manifest_next(m, &f))
		n += f.size == f.number &&
		    f.number == (f.slot == 7 ? NLOGS + 1 : f.slot);
	ok(n == NLOGS, "all records are read back, and a free slot was reused");
	ok(manifest_limbo(m) && manifest_generation(m) == 5,
	    "the header is read back");
	manifest_close(m);
}

static void
test_damage(const char *dir)
{
	char path[PATH_MAX];
	int fd =
	    disk_path(path, dir, "MANIFEST") == 0 ? open(path, O_RDWR) : -1;
	off_t size = fd != -1 ? lseek(fd, 0, SEEK_END) : 0;
	bool detected = size > 0;

	tap_case(
	    "a damaged manifest is rejected, and a torn record is tolerated");
	for (off_t at = 9; detected && at < size; at += 64)
		detected = flip(fd, at) && flip(fd, at + 32) &&
		    is_rejected(dir) && flip(fd, at) && flip(fd, at + 32);
	ok(detected, "damage to both records of any slot is detected");
	ok(detected && flip(fd, 64 + 32) && !is_rejected(dir),
	    "a torn record falls back to its predecessor");
	ok(fd != -1 && ftruncate(fd, size - DISK_BLOCK) == 0 &&
		is_rejected(dir),
	    "truncation at a block boundary is detected");
	disk_close(fd);
}

int
main(void)
{
	struct store_fixture f;

	st_init(&f, 1);
	test_records(f.root);
	test_damage(f.root);
	st_fini(&f);
	return (tap_done());
}
