/*
 * content.h - reads a regular file at any offset, and decompresses it if it is
 * in gzip, zstd, xz or bzip2 format.
 */
#ifndef ADD_CONTENT_H
#define ADD_CONTENT_H

#include "base/log/log.h"
#include "bk-add/writer/fs/fs.h"

enum encoding {
	ENCODING_UNKNOWN, /* The file has not been opened yet. */
	ENCODING_PLAIN,
	ENCODING_GZIP,
	ENCODING_ZSTD,
	ENCODING_XZ,
	ENCODING_BZIP2,
	ENCODING_UNSUPPORTED, /* Another compression format, such as lz4. */
};

struct content {
	char *path;
	struct file_info info;
	enum encoding encoding;
	int fd; /* -1 while the file is closed. */
	struct content_decoder *decoder;
	size_t decoder_size; /* The most memory that a decoder has needed. */
	int64_t solid_start, solid_end; /* A range that has no hole. */
	/* The file's modification time at the last search of all its unused space, and the
	 * earliest monotonic time of the next. */
	int64_t searched_mtime, next_search;
};

/* Describe a file without opening it. */
struct content *content_new(const char *path, const struct file_info *info);
void content_free(struct content *c);
/* Open the file unless it is open. Return 0, or -1 with errno, which is ESTALE
 * if its path now leads to another file or to none. */
int content_open(struct content *c);
/* If `c` is closed, give it the descriptor of `from`, which is the same file. */
void content_take_descriptor(struct content *c, struct content *from);
/* Release the descriptor and the buffers. The next read opens the file again. */
void content_close(struct content *c);
/* Release the buffers for decompression, which may be large. */
void content_drop_decoder(struct content *c);
/* Return whether the process has the memory to read on in this file now. The turn ends with
 * content_end_turn(), or when the file has not been read for a while. */
bool content_take_turn(struct content *c);
void content_end_turn(struct content *c);
/* Close the file if the process is running out of descriptors. */
void content_close_if_scarce(struct content *c);
/* Update c->info. Return 0, or -1 with errno as for content_open(). */
int content_stat(struct content *c);
bool content_is_compressed(const struct content *c);
/* Return whether the open file is compressed, but is read as it is. */
bool content_is_read_raw(const struct content *c);
/*
 * Read `len` bytes at `offset` of the uncompressed content. Return their number,
 * which is smaller only if no more can be read, or -1 with errno. EBADMSG means
 * that the compressed data is corrupt or incomplete at that offset. The process exits
 * if it lacks the memory to decompress.
 *
 * Reading a compressed file backwards by more than 16 KiB is slow.
 */
ssize_t content_read(struct content *c, void *data, size_t len, int64_t offset);
/* Return the number of bytes that can be read. This decompresses the file. */
int64_t content_size(struct content *c);
/* Return whether the file is compressed, and not even its first byte can be
 * decompressed. */
bool content_is_undecodable(struct content *c);

/* Describe the errno value that one of these functions has set for the file `path`. */
const char *content_error(const char *path, int error);
/* Report that the last `len` bytes of the file are not a complete line. */
void content_report_withheld(const struct content *c, enum bk_severity level,
    int64_t len);

#endif
