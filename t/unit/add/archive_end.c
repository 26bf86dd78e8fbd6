/*
 * archive_end.c - tests that a shipper takes an archive for complete only if it has read
 * the end of the compressed data.
 */
#include "bk-add/bk-ship/content/content.h"
#include "t/lib/tap.h"
#include "t/lib/test_dir.h"

#include <bzlib.h>
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <isa-l/igzip_lib.h>
#include <limits.h>
#include <lzma.h>
#include <unistd.h>
#include <zstd.h>

/* A shorter file lacks a part of its magic number, and is no archive yet. */
#define MAGIC_SIZE 10
#define ARCHIVE_MAX 256

static const char text[] = "one\ntwo\nthree\n";
#define TEXT_SIZE (sizeof(text) - 1)
static char path[PATH_MAX + NAME_MAX];

/* These functions compress `text`, and return the size of the archive. */

static size_t
put_gzip(uint8_t *out)
{
	static struct isal_zstream z;

	isal_deflate_stateless_init(&z);
	z.gzip_flag = IGZIP_GZIP;
	z.next_in = (uint8_t *)(uintptr_t)text;
	z.avail_in = TEXT_SIZE;
	z.next_out = out;
	z.avail_out = ARCHIVE_MAX;
	if (isal_deflate_stateless(&z) != COMP_OK)
		errx(1, "gzip");
	return (z.total_out);
}

static size_t
put_zstd(uint8_t *out)
{
	ZSTD_CCtx *z = ZSTD_createCCtx();
	size_t size;

	(void)ZSTD_CCtx_setParameter(z, ZSTD_c_checksumFlag, 1);
	size = ZSTD_compress2(z, out, ARCHIVE_MAX, text, TEXT_SIZE);
	if (ZSTD_isError(size))
		errx(1, "zstd");
	(void)ZSTD_freeCCtx(z);
	return (size);
}

static size_t
put_xz(uint8_t *out)
{
	size_t size = 0;

	if (lzma_easy_buffer_encode(0, LZMA_CHECK_CRC32, NULL,
		(const uint8_t *)text, TEXT_SIZE, out, &size,
		ARCHIVE_MAX) != LZMA_OK)
		errx(1, "xz");
	return (size);
}

static size_t
put_bzip2(uint8_t *out)
{
	unsigned size = ARCHIVE_MAX;

	if (BZ2_bzBuffToBuffCompress((char *)out, &size,
		(char *)(uintptr_t)text, TEXT_SIZE, 1, 0, 0) != BZ_OK)
		errx(1, "bzip2");
	return (size);
}

static struct content *
open_archive(const uint8_t *data, size_t size)
{
	int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC, 0600);
	struct file_info info;
	struct content *c;

	if (fd == -1 || write(fd, data, size) != (ssize_t)size ||
	    close(fd) == -1 || fs_stat(path, FS_FILE, &info) != 0 ||
	    (c = content_new(path, &info)) == NULL || content_open(c) == -1)
		err(1, "%s", path);
	return (c);
}

/* Read an archive and free it. Return the size of its content, or minus the error number. */
static int64_t
read_all(struct content *c)
{
	uint8_t buffer[ARCHIVE_MAX];
	int64_t size = 0;
	ssize_t n;

	while ((n = content_read(c, buffer, sizeof(buffer), size)) > 0)
		size += n;
	if (n == -1)
		size = -errno;
	content_free(c);
	return (size);
}

static void
test_format(const char *name, size_t (*put)(uint8_t *out))
{
	uint8_t data[2 * ARCHIVE_MAX];
	const size_t size = put(data);
	struct content *c;

	tap_case("%s: a file is complete only at the end of a stream", name);
	memcpy(data + size, data, size);
	for (size_t cut = MAGIC_SIZE; cut <= 2 * size; cut++)
		if (cut % size == 0)
			is_int(read_all(open_archive(data, cut)),
			    cut / size * TEXT_SIZE, "whole streams are read");
		else
			is_int(read_all(open_archive(data, cut)), -EBADMSG,
			    "a file that is cut off is incomplete, at %zu bytes",
			    cut);

	tap_case("%s: a read error is not the end of a file", name);
	c = open_archive(data, 2 * size);
	is_int(content_read(c, data + 2 * size, 1, 0), 1, "the start is read");
	/* The descriptor is replaced by one that does not allow reading. */
	if (close(c->fd) == -1 || (c->fd = open(path, O_WRONLY)) == -1)
		err(1, "%s", path);
	is_int(read_all(c), -EBADF, "the error is reported");

	tap_case("%s: a file with a damaged trailer is not complete", name);
	data[size - 3] ^= 0x10;
	is_int(read_all(open_archive(data, size)), -EBADMSG,
	    "the damage is reported");
}

int
main(void)
{
	char directory[PATH_MAX];

	test_dir_make(directory, sizeof(directory));
	(void)snprintf(path, sizeof(path), "%s/archive", directory);
	test_format("gzip", put_gzip);
	test_format("zstd", put_zstd);
	test_format("xz", put_xz);
	test_format("bzip2", put_bzip2);
	test_dir_remove(directory);
	return (tap_done());
}
