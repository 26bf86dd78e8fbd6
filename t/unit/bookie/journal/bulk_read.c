/*
 * bulk_read.c - tests two mechanisms that speed up journal replay: the
 * read-ahead buffer (window), and memtable memory that a background thread
 * faults in before it is needed.
 */
#include "bk-bookied/io/disk.h"
#include "bk-bookied/io/window.h"
#include "bk-bookied/table/memtable_pool.h"
#include "t/lib/fixtures/store_fixture.h"
#include "t/lib/tap.h"

#include <fcntl.h>
#include <limits.h>

#define STEP ((size_t)4 * DISK_BLOCK)
#define FILE_SIZE (5 * STEP + 100)
#define CHUNKS 56

/*
 * Return whether reading through the read-ahead buffer `w`, from offset `from`
 * to the end of the file, yields the same bytes as `data`.
 */
static bool
window_shows(struct window *w, const uint8_t *data, size_t from)
{
	for (size_t len; from < FILE_SIZE; from += len) {
		const uint8_t *bytes = window_at(w, from, DISK_BLOCK, &len);

		if (len == 0 || memcmp(bytes, data + from, len) != 0)
			return (false);
	}
	return (!w->unreadable);
}

static void
test_window(const char *dir)
{
	static uint8_t data[FILE_SIZE];
	char path[PATH_MAX];
	struct window w;
	int fd = -1;

	tap_case("a window that reads ahead handles unaligned, unsynced data");
	for (size_t i = 0; i < FILE_SIZE; i++)
		data[i] = (uint8_t)(i % 251);
	if (disk_path(path, dir, "window") == 0)
		fd = disk_open(path, O_RDWR | O_CREAT, 0600);
	is_int(disk_write(fd, data, FILE_SIZE, 0), 0, "the file is written");
	if (!ok(window_init(&w, STEP) == 0, "the window is allocated"))
		return;
	window_read_ahead(&w);
	window_open(&w, fd, FILE_SIZE);
	ok(window_shows(&w, data, 0), "the file is read from its start");
	window_open(&w, fd, FILE_SIZE);
	ok(window_shows(&w, data, 7), "the file is read from an odd offset");
	window_fini(&w);
	is_int(disk_write(fd, data, 3, 1), 0, "unaligned writes still work");

	tap_case("a write that cannot bypass the page cache still succeeds");
	disk_set_direct(fd, true);
	is_int(disk_write(fd, data, 3, 1), 0, "an unaligned write");
	disk_close(fd);
}

static void
test_pool(void)
{
	struct memtable_pool *pool = memtable_pool_new();
	uint8_t *chunks[CHUNKS];
	size_t n;

	tap_case("chunks that are taken in bulk mode keep their contents");
	if (!ok(pool != NULL, "the pool is allocated"))
		return;
	pool_set_bulk(pool, true);
	for (n = 0; n < CHUNKS && (chunks[n] = pool_take(pool, n)) != NULL; n++)
		memset(chunks[n], (int)n + 1, POOL_CHUNK);
	pool_set_bulk(pool, false);
	is_int(n, CHUNKS, "all chunks are allocated");
	ok(pool->n > 0 && pool->n <= CHUNKS / 4,
	    "some chunks are mapped in advance, but at most a quarter more");
	for (size_t i = 0; i < n; i++) {
		ok(chunks[i][0] == i + 1 &&
			memcmp(chunks[i], chunks[i] + 1, POOL_CHUNK - 1) == 0,
		    "chunk %zu is intact", i);
		pool_give(pool, chunks[i]);
	}
	memtable_pool_free(pool);
}

int
main(void)
{
	struct store_fixture f;

	st_init(&f, 1);
	test_window(f.root);
	st_fini(&f);
	test_pool();
	return (tap_done());
}
