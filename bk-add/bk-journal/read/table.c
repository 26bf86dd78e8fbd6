/* table.c - decodes the header, entry arrays and entry stamps of a journal file. */
#include "bk-add/bk-journal/read/table.h"

#include <errno.h>
#include <fcntl.h>
#include <sodium.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#define SIGNATURE "LPKSHHRH"
#define ID_BYTES 16

/* The offsets of fields. All numbers are little-endian. */
enum {
	HEADER_FLAGS = 12,
	HEADER_STATE = 16,
	HEADER_FILE_ID = 24,
	HEADER_SEQUENCE = 72,
	HEADER_ENTRIES = 152,
	HEADER_ARRAY = 176,
};
enum { OBJECT_TYPE = 0, OBJECT_SIZE = 8 };
enum { ARRAY_NEXT = 16, ARRAY_ROWS = 24 };
enum {
	ENTRY_NUMBER = 16,
	ENTRY_REALTIME = 24,
	ENTRY_MONOTONIC = 32,
	ENTRY_BOOT = 40,
	ENTRY_HASH = 56,
	ENTRY_FIELDS = 64,
};

enum { TYPE_ENTRY = 3, TYPE_ARRAY = 6 };
enum { STATE_OFFLINE = 0, STATE_ARCHIVED = 2 };
/* The lower flags select the compression and the hash function. */
enum { FLAG_COMPACT = 16, FLAGS_KNOWN = 31 };

static uint64_t
number_at(const uint8_t *bytes, size_t len)
{
	uint64_t value = 0;

	while (len > 0)
		value = value << 8 | bytes[--len];
	return (value);
}

static bool
read_at(const struct table *t, uint8_t *to, size_t len, uint64_t offset)
{
	return (offset < (uint64_t)t->size &&
	    pread(t->fd, to, len, (off_t)offset) == (ssize_t)len);
}

/* Read the first `len` bytes of an object, which must be longer. */
static bool
read_object(const struct table *t, uint8_t *to, size_t len, uint64_t offset,
    int type)
{
	return (offset >= TABLE_HEADER_SIZE && read_at(t, to, len, offset) &&
	    to[OBJECT_TYPE] == type && number_at(to + OBJECT_SIZE, 8) > len &&
	    number_at(to + OBJECT_SIZE, 8) <= (uint64_t)t->size - offset);
}

static void
read_arrays(struct table *t)
{
	uint64_t offset = number_at(t->header + HEADER_ARRAY, 8);
	uint64_t total = number_at(t->header + HEADER_ENTRIES, 8);
	uint8_t array[ARRAY_ROWS];

	while (t->n < total && t->narrays < TABLE_ARRAYS &&
	    read_object(t, array, sizeof(array), offset, TYPE_ARRAY)) {
		uint64_t n = (number_at(array + OBJECT_SIZE, 8) - ARRAY_ROWS) /
		    t->row_size;

		t->arrays[t->narrays++] =
		    (struct table_array){offset + ARRAY_ROWS, n};
		t->n = MIN(t->n + n, total);
		offset = number_at(array + ARRAY_NEXT, 8);
	}
}

static int
read_header(struct table *t)
{
	ssize_t n = pread(t->fd, t->header, sizeof(t->header), 0);
	uint64_t flags = number_at(t->header + HEADER_FLAGS, 4);
	struct stat st;

	if (n == -1 || fstat(t->fd, &st) == -1)
		return (errno);
	if (n < TABLE_HEADER_SIZE ||
	    memcmp(t->header, SIGNATURE, strlen(SIGNATURE)) != 0)
		return (EBADMSG);
	t->size = st.st_size;
	t->row_size = (flags & FLAG_COMPACT) != 0 ? 4 : 8;
	t->is_archived = t->header[HEADER_STATE] == STATE_ARCHIVED;
	t->is_synced =
	    t->is_archived || t->header[HEADER_STATE] == STATE_OFFLINE;
	(void)sodium_bin2hex(t->file_id, ID_SIZE, t->header + HEADER_FILE_ID,
	    ID_BYTES);
	return (flags > FLAGS_KNOWN ? ENOTSUP : 0);
}

int
table_open(struct table *t, const char *path)
{
	int error;

	*t =
	    (struct table){.fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK)};
	if (t->fd == -1)
		return (errno);
	if ((error = read_header(t)) == 0)
		read_arrays(t);
	else
		table_close(t);
	return (error);
}

void
table_close(struct table *t)
{
	if (t->fd != -1)
		(void)close(t->fd);
	t->fd = -1;
}

bool
table_get(const struct table *t, uint64_t row, struct stamp *entry)
{
	const struct table_array *a = t->arrays;
	uint8_t offset[8], bytes[ENTRY_FIELDS];

	if (row >= t->n)
		return (false);
	for (; row >= a->n; a++)
		row -= a->n;
	if (!read_at(t, offset, t->row_size, a->offset + row * t->row_size) ||
	    !read_object(t, bytes, sizeof(bytes),
		number_at(offset, t->row_size), TYPE_ENTRY))
		return (false);
	/* An entry that is torn within its stamp has no fields. */
	if (number_at(bytes + ENTRY_HASH, 8) == 0)
		return (false);
	*entry = (struct stamp){.number = number_at(bytes + ENTRY_NUMBER, 8),
	    .monotonic = number_at(bytes + ENTRY_MONOTONIC, 8),
	    .realtime = number_at(bytes + ENTRY_REALTIME, 8),
	    .hash = number_at(bytes + ENTRY_HASH, 8)};
	(void)sodium_bin2hex(entry->boot, ID_SIZE, bytes + ENTRY_BOOT,
	    ID_BYTES);
	(void)sodium_bin2hex(entry->sequence, ID_SIZE,
	    t->header + HEADER_SEQUENCE, ID_BYTES);
	return (true);
}

uint64_t
table_next(const struct table *t, uint64_t row, uint64_t end,
    struct stamp *entry)
{
	while (row < end && !table_get(t, row, entry))
		row++;
	return (row);
}

uint64_t
table_skip(const struct table *t, uint64_t row, uint64_t end,
    table_test *passes, const struct stamp *key)
{
	while (row < end) {
		struct stamp entry;
		uint64_t middle = row + (end - row) / 2;
		uint64_t intact = table_next(t, middle, end, &entry);

		if (intact < end && passes(&entry, key))
			row = intact + 1;
		else
			end = middle;
	}
	return (row);
}
