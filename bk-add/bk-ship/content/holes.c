/* holes.c - finds the holes and the unused space of a file. */
#include "bk-add/bk-ship/content/holes.h"

#include "loop/core/loop.h"

#include <string.h>
#include <sys/param.h>

/* The size of a block of the file system. */
#define HOLE_MIN 4096
/* The most NUL bytes that one call of content_skip_hole() reads. */
#define SKIP_MAX (4 << 20)
/* The pause after a search of unused space is this many times as long as the search. */
#define SEARCH_PAUSE 200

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
