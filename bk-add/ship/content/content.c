/* content.c - reads plain and compressed files through one interface. */
#include "bk-add/ship/content/content.h"

#include "base/log/log.h"
#include "format/split/file_magic.h"
#include "loop/core/loop.h"

#include <bsd/sys/queue.h>
#include <bzlib.h>
#include <errno.h>
#include <isa-l/igzip_lib.h>
#include <lzma.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sysexits.h>
#include <unistd.h>
#include <zstd.h>
#include <zstd_errors.h>

/* Decompressed bytes that are kept for reading backwards. */
#define HISTORY 16384
#define CHUNK 65536
/* The size of a block of the file system. */
#define HOLE_MIN 4096
/* The most NUL bytes that one call of content_skip_hole() reads. */
#define SKIP_MAX (4 << 20)
/* The pause after a search of unused space is this many times as long as the search. */
#define SEARCH_PAUSE 200
/* The memory limit for an xz file. The highest preset needs 65 MiB. */
#define XZ_MEMORY_MAX (256 << 20)
#define BZIP2_MEMORY (4 << 20)
/* The memory for all decoders. A larger decoder runs alone. */
#define DECODERS_MEMORY (48 << 20)
/* A file whose log accepts nothing for this long must not hold up the others. */
#define TURN_TIMEOUT (10 * BK_SECOND)

struct decoder {
	LIST_ENTRY(decoder) link;
	struct content *owner;
	bool has_turn;
	int64_t used; /* The monotonic time of the last read. */
	ZSTD_DStream *zstd;
	struct inflate_state gzip;
	lzma_stream xz;
	bz_stream bzip2;
	/* True between two compressed streams, where the file may end. */
	bool at_boundary;
	bool corrupt;
	int64_t in_offset; /* File offset of the next compressed read. */
	size_t in_start, in_end;
	int64_t out_offset; /* Offset of out[0] in the content. */
	size_t out_len;
	uint8_t in[CHUNK], out[HISTORY + CHUNK];
};

/* All decoders, starting with the one that was used last. */
static LIST_HEAD(, decoder) decoders;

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

void
content_drop_decoder(struct content *c)
{
	if (c->decoder == NULL)
		return;
	(void)ZSTD_freeDStream(c->decoder->zstd);
	lzma_end(&c->decoder->xz);
	(void)BZ2_bzDecompressEnd(&c->decoder->bzip2);
	LIST_REMOVE(c->decoder, link);
	free(c->decoder);
	c->decoder = NULL;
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

static bool
has_decoder(const struct content *c)
{
	return (
	    content_is_compressed(c) && c->encoding != ENCODING_UNSUPPORTED);
}

bool
content_is_read_raw(const struct content *c)
{
	return (c->fd != -1 && !has_decoder(c) &&
	    detect_encoding(c) != ENCODING_PLAIN);
}

/* The functions below share the memory among the decoders. */

/* Exit at once if memory is lacking. Files are identified by their content, so continuing
 * could skip or repeat the unreadable file. The next run recovers as it does after a kill. */
static void
require_memory(const struct content *c, bool has_memory)
{
	if (has_memory)
		return;
	bk_log(BK_LOG_ERROR,
	    "%s: not enough memory to decompress the file; the next run tries again",
	    c->path);
	_exit(EX_OSERR);
}

static bool
has_turn(const struct decoder *d)
{
	return (d->has_turn && bk_clock_now() - d->used < TURN_TIMEOUT);
}

static size_t
memory_of_turns(void)
{
	const struct decoder *d;
	size_t total = 0;

	LIST_FOREACH(d, &decoders, link)
		total += has_turn(d) ? d->owner->decoder_size : 0;
	return (total);
}

/* Drop the decoders without a turn that exceed the limit, except for the `spared` latest. */
static void
trim_decoders(int spared)
{
	size_t total = memory_of_turns();
	struct decoder *d, *next;

	LIST_FOREACH_SAFE(d, &decoders, link, next) {
		if (has_turn(d))
			continue;
		total += d->owner->decoder_size;
		if (spared-- <= 0 && total > DECODERS_MEMORY)
			content_drop_decoder(d->owner);
	}
}

static struct decoder *
use_decoder(struct content *c)
{
	struct decoder *d = c->decoder;

	if (d != NULL) {
		LIST_REMOVE(d, link);
		d->has_turn = has_turn(d);
	} else {
		/* Spare the latest decoder, whose file may be compared with this one. */
		trim_decoders(1);
		c->decoder = d = calloc(1, sizeof(*d));
		require_memory(c, d != NULL);
		d->owner = c;
		d->at_boundary = true;
	}
	LIST_INSERT_HEAD(&decoders, d, link);
	d->used = bk_clock_now();
	return (d);
}

bool
content_take_turn(struct content *c)
{
	size_t others;

	if (!has_decoder(c) || (c->decoder != NULL && has_turn(c->decoder)))
		return (true);
	others = memory_of_turns();
	if (others > 0 && others + c->decoder_size > DECODERS_MEMORY)
		return (false);
	use_decoder(c)->has_turn = true;
	trim_decoders(0);
	return (true);
}

void
content_end_turn(struct content *c)
{
	if (c != NULL && c->decoder != NULL)
		c->decoder->has_turn = false;
}

/* The functions below decompress. Each step consumes d->in and extends
 * d->out. */

/* Skip the NUL bytes that may follow a stream. Return whether input remains. */
static bool
skip_padding(struct decoder *d)
{
	while (d->in_start < d->in_end && d->in[d->in_start] == '\0')
		d->in_start++;
	return (d->in_start < d->in_end);
}

static void
step_gzip(struct decoder *d)
{
	struct inflate_state *z = &d->gzip;

	if (d->at_boundary) {
		if (!skip_padding(d))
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
	require_memory(d->owner,
	    ZSTD_getErrorCode(result) != ZSTD_error_memory_allocation);
	d->corrupt = ZSTD_isError(result);
	d->at_boundary = result == 0;
	d->in_start = in.pos;
	d->out_len = out.pos;
}

static void
step_xz(struct decoder *d)
{
	lzma_stream *z = &d->xz;
	lzma_ret result = LZMA_OK;

	if (d->at_boundary) {
		if (!skip_padding(d))
			return;
		result = lzma_stream_decoder(z, XZ_MEMORY_MAX, 0);
	}
	z->next_in = d->in + d->in_start;
	z->avail_in = d->in_end - d->in_start;
	z->next_out = d->out + d->out_len;
	z->avail_out = sizeof(d->out) - d->out_len;
	if (result == LZMA_OK)
		result = lzma_code(z, LZMA_RUN);
	require_memory(d->owner, result != LZMA_MEM_ERROR);
	d->in_start = d->in_end - z->avail_in;
	d->out_len = sizeof(d->out) - z->avail_out;
	d->at_boundary = result == LZMA_STREAM_END;
	/* LZMA_BUF_ERROR means that the rest of the file is not written yet. */
	d->corrupt =
	    !d->at_boundary && result != LZMA_OK && result != LZMA_BUF_ERROR;
}

static void
step_bzip2(struct decoder *d)
{
	bz_stream *z = &d->bzip2;
	int result = BZ_OK;

	if (d->at_boundary) {
		if (!skip_padding(d))
			return;
		(void)BZ2_bzDecompressEnd(z);
		result = BZ2_bzDecompressInit(z, 0, 0);
	}
	z->next_in = (char *)d->in + d->in_start;
	z->avail_in = (unsigned)(d->in_end - d->in_start);
	z->next_out = (char *)d->out + d->out_len;
	z->avail_out = (unsigned)(sizeof(d->out) - d->out_len);
	if (result == BZ_OK)
		result = BZ2_bzDecompress(z);
	require_memory(d->owner, result != BZ_MEM_ERROR);
	d->in_start = d->in_end - z->avail_in;
	d->out_len = sizeof(d->out) - z->avail_out;
	d->at_boundary = result == BZ_STREAM_END;
	d->corrupt = !d->at_boundary && result != BZ_OK;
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
			n = fs_read(c->fd, d->in, sizeof(d->in), d->in_offset);
			if (n == -1)
				return (-1);
			d->in_offset += n;
			d->in_start = 0;
			d->in_end = (size_t)n;
		}
		if (c->encoding == ENCODING_GZIP)
			step_gzip(d);
		else if (c->encoding == ENCODING_ZSTD)
			step_zstd(d);
		else if (c->encoding == ENCODING_XZ)
			step_xz(d);
		else
			step_bzip2(d);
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
	size_t done = 0, size;
	int more = 1;

	if (c->decoder != NULL && offset < c->decoder->out_offset)
		content_drop_decoder(c);
	d = use_decoder(c);
	if (c->encoding == ENCODING_ZSTD && d->zstd == NULL)
		require_memory(c, (d->zstd = ZSTD_createDStream()) != NULL);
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
	size = sizeof(*d) + (size_t)lzma_memusage(&d->xz) +
	    ZSTD_sizeof_DStream(d->zstd) +
	    (c->encoding == ENCODING_BZIP2 ? BZIP2_MEMORY : 0);
	c->decoder_size = MAX(c->decoder_size, size);
	/* A long search for the offset does not count as a pause. */
	d->used = bk_clock_now();
	return (done == 0 && more == -1 ? -1 : (ssize_t)done);
}

ssize_t
content_read(struct content *c, void *data, size_t len, int64_t offset)
{
	if (content_open(c) == -1)
		return (-1);
	if (has_decoder(c))
		return (read_compressed(c, data, len, offset));
	return (fs_read(c->fd, data, len, offset));
}

int64_t
content_size(struct content *c)
{
	uint8_t byte;

	if (content_open(c) == -1 || !has_decoder(c))
		return (c->info.size);
	(void)read_compressed(c, &byte, 1, INT64_MAX / 2);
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

/* The functions below find holes. */

/* Return the length of `data` without the NUL bytes at its end. */
static size_t
trimmed_length(const uint8_t *data, size_t len)
{
	if (len > 0 && *data == '\0' && memcmp(data, data + 1, len - 1) == 0)
		return (0);
	while (len > 0 && data[len - 1] == '\0')
		len--;
	return (len);
}

bool
content_find_hole(struct content *c, const uint8_t *data, size_t *len,
    int64_t offset)
{
	size_t n = *len;

	if (memchr(data, '\0', n) == NULL)
		return (false);
	if (content_is_compressed(c)) {
		if ((n = trimmed_length(data, n)) + HOLE_MIN > *len)
			return (false);
		*len = n;
		return (true);
	}
	/* The search can take long, so remember that it found nothing. */
	if (offset < c->solid_start || offset + (int64_t)n >= c->solid_end) {
		c->solid_start = offset;
		c->solid_end = fs_next_hole(c->fd, offset);
		if (c->solid_end <= offset + (int64_t)n) {
			*len = trimmed_length(data,
			    (size_t)(c->solid_end - offset));
			return (true);
		}
		c->solid_end = MIN(c->solid_end, c->info.size);
	}
	return (false);
}

bool
content_skip_hole(struct content *c, int64_t *offset)
{
	uint8_t data[HOLE_MIN];
	int64_t next;
	ssize_t n;

	for (size_t i = 0; i < SKIP_MAX / sizeof(data); i++) {
		if (content_open(c) == -1)
			return (true);
		next = content_is_compressed(c) ? *offset :
						  fs_next_data(c->fd, *offset);
		if (next == INT64_MAX) {
			*offset = MAX(*offset, c->info.size);
			return (true);
		}
		*offset = next;
		if ((n = content_read(c, data, sizeof(data), next)) <= 0)
			return (true);
		for (ssize_t k = 0; k < n; k++, ++*offset)
			if (data[k] != '\0')
				return (true);
	}
	return (false);
}

int64_t
content_data_end(struct content *c, int64_t known)
{
	int64_t size = c->info.size, end, next = MAX(0, MIN(known, size) - 1);
	uint8_t data[HOLE_MIN];
	size_t len;

	if (size == 0 || content_open(c) == -1 ||
	    fs_next_data(c->fd, size - 1) == size - 1)
		return (size);
	do
		end = MIN(fs_next_hole(c->fd, next), size);
	while (end < size && (next = fs_next_data(c->fd, end)) < size &&
	    next > end);
	len = (size_t)MIN(end, HOLE_MIN);
	if (fs_read(c->fd, data, len, end - (int64_t)len) != (ssize_t)len)
		return (end);
	return (MAX(end - (int64_t)(len - trimmed_length(data, len)),
	    MIN(known, end)));
}

/* Return the trimmed length of the block at `start`, which ends no later than at `end`. An
 * unreadable block counts as used. */
static int64_t
used_length(const struct content *c, int64_t start, int64_t end)
{
	uint8_t data[HOLE_MIN];
	size_t len = (size_t)MIN(end - start, HOLE_MIN);

	if (fs_read(c->fd, data, len, start) == (ssize_t)len)
		len = trimmed_length(data, len);
	return ((int64_t)len);
}

int64_t
content_used_end(struct content *c, int64_t known)
{
	int64_t end = content_data_end(c, known), began = bk_clock_now(), n;

	/* The unused space may be large, and is normally filled from its start. */
	if (known > 0 &&
	    (began < c->next_search || c->info.mtime == c->searched_mtime)) {
		while (known < end && (n = used_length(c, known, end)) > 0)
			known += n;
		return (MIN(known, end));
	}
	for (n = 0; end > known && n == 0;) {
		int64_t start = MAX(known, end - HOLE_MIN);

		n = used_length(c, start, end);
		end = start + n;
	}
	c->searched_mtime = c->info.mtime;
	c->next_search = began + SEARCH_PAUSE * (bk_clock_now() - began);
	return (end);
}

int64_t
content_hole_bytes(struct content *c, int64_t start, int64_t end)
{
	int64_t total = 0, hole;

	if (content_open(c) == -1 || content_is_compressed(c))
		return (0);
	while ((hole = fs_next_hole(c->fd, start)) < end &&
	    (start = MIN(fs_next_data(c->fd, hole), end)) > hole)
		total += start - hole;
	return (total);
}
