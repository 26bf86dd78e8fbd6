/* content.c - reads plain and compressed files through one interface. */
#include "bk-add/bk-ship/content/content_impl.h"

#include "base/file/access_error.h"
#include "base/xalloc.h"
#include "format/split/file_magic.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

struct content *
content_new(const char *path, const struct file_info *info)
{
	struct content *c = xmalloc(sizeof(*c));

	*c = (struct content){.path = xstrdup(path), .info = *info, .fd = -1};
	return (c);
}

void
content_close(struct content *c)
{
	content_drop_decoder(c);
	if (c->fd != -1)
		fs_close(c->fd);
	c->fd = -1;
}

void
content_close_if_scarce(struct content *c)
{
	if (c->fd != -1 && fs_is_scarce(c->fd))
		content_close(c);
}

void
content_free(struct content *c)
{
	if (c == NULL)
		return;
	content_close(c);
	free(c->path);
	free(c);
}

static enum encoding
detect_encoding(const struct content *c)
{
	static const char *const names[] = {[ENCODING_GZIP] = "gzip",
	    [ENCODING_ZSTD] = "zstd",
	    [ENCODING_XZ] = "xz",
	    [ENCODING_BZIP2] = "bzip2"};
	const char *suffix = strrchr(c->path, '.'), *name;
	uint8_t start[BK_FILE_MAGIC_SIZE];
	ssize_t n = fs_read(c->fd, start, sizeof(start), 0);
	enum encoding e = ENCODING_GZIP;

	if (n <= 0)
		return (ENCODING_PLAIN);
	name = bk_file_compression((struct bk_bytes){start, (size_t)n});
	if (name != NULL) {
		while (e < ENCODING_UNSUPPORTED && strcmp(name, names[e]) != 0)
			e++;
		return (e);
	}
	/* These two formats have no magic number. */
	if (suffix != NULL &&
	    (strcmp(suffix, ".br") == 0 || strcmp(suffix, ".lzma") == 0))
		return (ENCODING_UNSUPPORTED);
	return (ENCODING_PLAIN);
}

int
content_stat(struct content *c)
{
	struct file_info now;
	int result = c->fd != -1 ? fs_stat_open(c->fd, &now) :
				   fs_stat(c->path, FS_FILE, &now);

	if (result == 0 && file_info_is(&now, c->info.inode, c->info.birth)) {
		c->info = now;
		return (0);
	}
	if (result == 0 || errno == ENOENT || errno == EINVAL)
		errno = ESTALE;
	return (-1);
}

int
content_open(struct content *c)
{
	if (c->fd != -1)
		return (0);
	/* Check first, because opening a FIFO or a device has side effects. */
	if (content_stat(c) == -1)
		return (-1);
	if ((c->fd = fs_open(c->path)) == -1) {
		if (errno == ENOENT)
			errno = ESTALE;
		return (-1);
	}
	if (content_stat(c) == -1) {
		content_close(c);
		errno = ESTALE;
		return (-1);
	}
	c->encoding = detect_encoding(c);
	return (0);
}

void
content_take_descriptor(struct content *c, struct content *from)
{
	if (c->fd != -1 || from->fd == -1)
		return;
	c->fd = from->fd;
	from->fd = -1;
	c->encoding = detect_encoding(c);
}

bool
content_is_compressed(const struct content *c)
{
	return (c->encoding > ENCODING_PLAIN);
}

bool
content_is_read_raw(const struct content *c)
{
	return (c->fd != -1 && !content_has_decoder(c) &&
	    detect_encoding(c) != ENCODING_PLAIN);
}

ssize_t
content_read(struct content *c, void *data, size_t len, int64_t offset)
{
	if (content_open(c) == -1)
		return (-1);
	if (content_has_decoder(c))
		return (content_decode(c, data, len, offset));
	return (fs_read(c->fd, data, len, offset));
}

int64_t
content_size(struct content *c)
{
	uint8_t byte;

	if (content_open(c) == -1 || !content_has_decoder(c))
		return (c->info.size);
	(void)content_decode(c, &byte, 1, INT64_MAX / 2);
	return (c->decoder == NULL ?
		0 :
		c->decoder->out_offset + (int64_t)c->decoder->out_len);
}

bool
content_is_undecodable(struct content *c)
{
	uint8_t byte;

	return (content_open(c) == 0 &&
	    (c->encoding == ENCODING_UNSUPPORTED ||
		(content_read(c, &byte, 1, 0) == -1 && errno == EBADMSG)));
}

const char *
content_error(const char *path, int error)
{
	if (error == EINVAL)
		return ("not a regular file");
	if (error == EBADMSG)
		return ("the compressed data is corrupt or incomplete");
	return (bk_access_error(path, error));
}

void
content_report_withheld(const struct content *c, enum bk_severity level,
    int64_t len)
{
	bk_log(level,
	    "%s: withholding the last line (%" PRId64 " bytes) until it has a "
	    "newline or the file is rotated",
	    c->path, len);
}
