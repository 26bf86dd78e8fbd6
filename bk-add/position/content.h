/*
 * content.h - reads a regular file at any offset, and decompresses it if it is
 * in gzip or zstd format.
 */
#ifndef ADD_CONTENT_H
#define ADD_CONTENT_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

/* The attributes of a file. The times are Unix times in nanoseconds. */
struct file_info {
	uint64_t inode;
	int64_t birth; /* 0 if the file system does not record it. */
	int64_t mtime, ctime, size;
	uint32_t uid, nlinks;
};

enum encoding {
	ENCODING_UNKNOWN, /* The file has not been opened yet. */
	ENCODING_PLAIN,
	ENCODING_GZIP,
	ENCODING_ZSTD,
	ENCODING_UNSUPPORTED, /* Another compression format, such as xz. */
};

struct content {
	char *path;
	struct file_info info;
	enum encoding encoding;
	int fd; /* -1 while the file is closed. */
	struct decoder *decoder;
};

/* Fill *info as statx(2) does. Return 0, or -1 with errno, which is EINVAL if
 * the file is neither a regular file nor, with `directory`, a directory. */
int file_info_get(int dirfd, const char *path, int flags, bool directory,
    struct file_info *info);
/* Return whether `info` describes the file with this inode and birth time. */
bool file_info_is(const struct file_info *info, uint64_t inode, int64_t birth);

/* Describe a file without opening it. Return NULL if out of memory. */
struct content *content_new(const char *path, const struct file_info *info);
void content_free(struct content *c);
/* Open the file unless it is open. Return 0, or -1 with errno, which is ESTALE
 * if its path now leads to another file or to none. */
int content_open(struct content *c);
/* Release the descriptor and the buffers. The next read opens the file again. */
void content_close(struct content *c);
/* Close the file if the process is running out of descriptors. */
void content_close_if_scarce(struct content *c);
/* Update c->info. Return 0, or -1 with errno as for content_open(). */
int content_stat(struct content *c);
bool content_is_compressed(const struct content *c);
/*
 * Read `len` bytes at `offset` of the uncompressed content. Return their number,
 * which is smaller only if no more can be read, or -1 with errno. EBADMSG means
 * that the compressed data is corrupt or incomplete at that offset.
 *
 * Reading a compressed file backwards by more than 16 KiB is slow.
 */
ssize_t content_read(struct content *c, void *data, size_t len, int64_t offset);
/* Return the number of bytes that can be read. This decompresses the file. */
int64_t content_size(struct content *c);

#endif
