/* content.c - reads plain, gzip and zstd files through one interface. */
#include "bk-add/position/content.h"

#include "base/optional.h"
#include "env/env.h"

#include <errno.h>
#include <fcntl.h>
#include <isa-l/igzip_lib.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>
#include <zstd.h>

/* Decompressed bytes that are kept for reading backwards. */
#define HISTORY 16384
#define CHUNK 65536
/* The most descriptors that idle files leave free. */
#define RESERVED_FDS 256

struct decoder {
	ZSTD_DStream *zstd;
	struct inflate_state gzip;
	/* True between two gzip members or zstd frames, where the file may
	 * end. */
	bool at_boundary;
	bool corrupt;
	int64_t in_offset; /* File offset of the next compressed read. */
	size_t in_start, in_end;
	int64_t out_offset; /* Offset of out[0] in the content. */
	size_t out_len;
	uint8_t in[CHUNK], out[HISTORY + CHUNK];
};

static int64_t
nanoseconds(struct statx_timestamp t)
{
	const int64_t max = INT64_MAX / 4 / BK_SECOND;

	return (MAX(-max, MIN(t.tv_sec, max)) * BK_SECOND + t.tv_nsec);
}

/* Call statx(2), or fstatat(2) where a sandbox forbids the newer call. */
static int
stat_extended(int dirfd, const char *path, int flags, struct statx *x)
{
	struct stat st;

	if (statx(dirfd, path, flags, STATX_BASIC_STATS | STATX_BTIME, x) == 0)
		return (0);
	if (!bk_is_unsupported(errno) || fstatat(dirfd, path, &st, flags) == -1)
		return (-1);
	*x = (struct statx){.stx_mode = (uint16_t)st.st_mode,
	    .stx_ino = st.st_ino,
	    .stx_mtime = {.tv_sec = st.st_mtim.tv_sec,
		.tv_nsec = (uint32_t)st.st_mtim.tv_nsec},
	    .stx_ctime = {.tv_sec = st.st_ctim.tv_sec,
		.tv_nsec = (uint32_t)st.st_ctim.tv_nsec},
	    .stx_size = (uint64_t)st.st_size,
	    .stx_uid = st.st_uid,
	    .stx_nlink = (uint32_t)st.st_nlink};
	return (0);
}

int
file_info_get(int dirfd, const char *path, int flags, bool directory,
    struct file_info *info)
{
	struct statx st;

	if (stat_extended(dirfd, path, flags, &st) == -1)
		return (-1);
	if (directory ? !S_ISDIR(st.stx_mode) : !S_ISREG(st.stx_mode)) {
		errno = EINVAL;
		return (-1);
	}
	*info = (struct file_info){.inode = st.stx_ino,
	    .birth = st.stx_mask & STATX_BTIME ? nanoseconds(st.stx_btime) : 0,
	    .mtime = nanoseconds(st.stx_mtime),
	    .ctime = nanoseconds(st.stx_ctime),
	    .size = (int64_t)st.stx_size,
	    .uid = st.stx_uid,
	    .nlinks = st.stx_nlink};
	return (0);
}

bool
file_info_is(const struct file_info *info, uint64_t inode, int64_t birth)
{
	return (info->inode == inode &&
	    (info->birth == birth || info->birth == 0 || birth == 0));
}

struct content *
content_new(const char *path, const struct file_info *info)
{
	struct content *c = malloc(sizeof(*c));

	if (c == NULL)
		return (NULL);
	*c = (struct content){.path = strdup(path), .info = *info, .fd = -1};
	if (c->path != NULL)
		return (c);
	free(c);
	return (NULL);
}

static void
drop_decoder(struct content *c)
{
	if (c->decoder != NULL)
		(void)ZSTD_freeDStream(c->decoder->zstd);
	free(c->decoder);
	c->decoder = NULL;
}

void
content_close(struct content *c)
{
	drop_decoder(c);
	if (c->fd != -1)
		(void)close(c->fd);
	c->fd = -1;
}

void
content_close_if_scarce(struct content *c)
{
	long limit = c->fd != -1 ? sysconf(_SC_OPEN_MAX) : 0;

	/* A new descriptor has the lowest free number, so the high numbers stay
	 * available for connections and for the files that are being read. */
	if (limit > 0 && c->fd >= limit - MIN(limit / 2, RESERVED_FDS))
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
	static const struct {
		size_t offset;
		const char *magic;
		enum encoding encoding;
	} formats[] = {
	    {0, "\x1f\x8b\x08", ENCODING_GZIP},
	    {0, "\x28\xb5\x2f\xfd", ENCODING_ZSTD},
	    {0, "\x50\x2a\x4d\x18", ENCODING_ZSTD}, /* as written by pzstd */
	    {0, "\xfd\x37zXZ", ENCODING_UNSUPPORTED},
	    {4, "1AY&SY", ENCODING_UNSUPPORTED},           /* bzip2 */
	    {0, "\x04\x22\x4d\x18", ENCODING_UNSUPPORTED}, /* lz4 */
	    {0, "PK\x03\x04", ENCODING_UNSUPPORTED},
	    {0, "\x1f\x9d\x90", ENCODING_UNSUPPORTED}, /* compress */
	    {0, "LZIP\x01", ENCODING_UNSUPPORTED},
	    {0, "\x89LZO", ENCODING_UNSUPPORTED},
	};
	const char *suffix = strrchr(c->path, '.');
	char start[16] = "";

	if (pread(c->fd, start, sizeof(start), 0) <= 0)
		return (ENCODING_PLAIN);
	for (size_t i = 0; i < sizeof(formats) / sizeof(*formats); i++)
		if (memcmp(start + formats[i].offset, formats[i].magic,
			strlen(formats[i].magic)) == 0)
			return (formats[i].encoding);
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
	int result = c->fd != -1 ?
	    file_info_get(c->fd, "", AT_EMPTY_PATH, false, &now) :
	    file_info_get(AT_FDCWD, c->path, 0, false, &now);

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
	if ((c->fd = open(c->path, O_RDONLY | O_NONBLOCK | O_CLOEXEC)) == -1) {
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

bool
content_is_compressed(const struct content *c)
{
	return (c->encoding > ENCODING_PLAIN);
}

/* The functions below decompress. Each step consumes d->in and extends
 * d->out. */

static void
step_gzip(struct decoder *d)
{
	struct inflate_state *z = &d->gzip;

	if (d->at_boundary) {
		/* gzip(1) accepts NUL bytes as padding after a member. */
		while (d->in_start < d->in_end && d->in[d->in_start] == '\0')
			d->in_start++;
		if (d->in_start == d->in_end)
			return;
		isal_inflate_init(z);
		z->crc_flag = ISAL_GZIP;
	}
	z->next_in = d->in + d->in_start;
	z->avail_in = (uint32_t)(d->in_end - d->in_start);
	z->next_out = d->out + d->out_len;
	z->avail_out = (uint32_t)(sizeof(d->out) - d->out_len);
	d->corrupt = isal_inflate(z) < 0;
	d->in_start = d->in_end - z->avail_in;
	d->out_len = sizeof(d->out) - z->avail_out;
	d->at_boundary = z->block_state == ISAL_BLOCK_FINISH;
}

static void
step_zstd(struct decoder *d)
{
	ZSTD_inBuffer in = {d->in, d->in_end, d->in_start};
	ZSTD_outBuffer out = {d->out, sizeof(d->out), d->out_len};
	size_t result;

	if (d->at_boundary && d->in_start == d->in_end)
		return;
	result = ZSTD_decompressStream(d->zstd, &out, &in);
	d->corrupt = ZSTD_isError(result);
	d->at_boundary = result == 0;
	d->in_start = in.pos;
	d->out_len = out.pos;
}

/* Decompress more of the file. Return 1, 0 at its end, or -1 with errno. */
static int
decode_more(struct content *c)
{
	struct decoder *d = c->decoder;
	size_t kept = MIN(d->out_len, HISTORY);
	ssize_t n = 1;

	memmove(d->out, d->out + d->out_len - kept, kept);
	d->out_offset += (int64_t)(d->out_len - kept);
	d->out_len = kept;
	while (d->out_len == kept && !d->corrupt && n > 0) {
		if (d->in_start == d->in_end) {
			n = pread(c->fd, d->in, sizeof(d->in), d->in_offset);
			if (n == -1)
				return (-1);
			d->in_offset += n;
			d->in_start = 0;
			d->in_end = (size_t)n;
		}
		if (c->encoding == ENCODING_GZIP)
			step_gzip(d);
		else
			step_zstd(d);
	}
	if (d->out_len > kept)
		return (1);
	errno = EBADMSG;
	return (d->at_boundary && !d->corrupt ? 0 : -1);
}

static ssize_t
read_compressed(struct content *c, uint8_t *data, size_t len, int64_t offset)
{
	struct decoder *d;
	size_t done = 0;
	int more = 1;

	if (c->decoder != NULL && offset < c->decoder->out_offset)
		drop_decoder(c);
	if (c->decoder == NULL) {
		if ((c->decoder = calloc(1, sizeof(*c->decoder))) == NULL)
			return (-1);
		c->decoder->at_boundary = true;
	}
	d = c->decoder;
	if (c->encoding == ENCODING_ZSTD && d->zstd == NULL &&
	    (d->zstd = ZSTD_createDStream()) == NULL)
		return (-1);
	while (done < len && more == 1) {
		int64_t skip = offset + (int64_t)done - d->out_offset;
		size_t n;

		if (skip >= (int64_t)d->out_len) {
			more = decode_more(c);
			continue;
		}
		n = MIN(len - done, d->out_len - (size_t)skip);
		memcpy(data + done, d->out + skip, n);
		done += n;
	}
	return (done == 0 && more == -1 ? -1 : (ssize_t)done);
}

ssize_t
content_read(struct content *c, void *data, size_t len, int64_t offset)
{
	if (content_open(c) == -1)
		return (-1);
	if (c->encoding == ENCODING_GZIP || c->encoding == ENCODING_ZSTD)
		return (read_compressed(c, data, len, offset));
	return (pread(c->fd, data, len, offset));
}

int64_t
content_size(struct content *c)
{
	uint8_t byte;

	if (content_open(c) == -1 ||
	    (c->encoding != ENCODING_GZIP && c->encoding != ENCODING_ZSTD))
		return (c->info.size);
	(void)read_compressed(c, &byte, 1, INT64_MAX / 2);
	return (c->decoder == NULL ?
		0 :
		c->decoder->out_offset + (int64_t)c->decoder->out_len);
}
