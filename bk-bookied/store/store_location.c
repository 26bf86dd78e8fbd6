/* store_location.c - formats the fields that describe the disks of the data directories. */
#include "bk-bookied/store/store_location.h"

#include "base/os/proc.h"
#include "bk-bookied/store/maintenance/store_tasks.h"

#include <inttypes.h>
#include <stdio.h>

/* The end of a boot id is random enough, and fits into a field of a reply. */
#define BOOT_CHARS 24
#define FIELD_MAX 40
#define MEASUREMENTS_MAX 4
#define DIR_CHARS 200

/* A flush or a compaction adds its log to s->logs only when that is complete. */
static uint64_t
own_bytes(const struct store *s)
{
	uint64_t bytes = logs_bytes(s->logs) + s->tasks->unfreed_bytes +
	    space_shared_journal(s->space);
	uint32_t copy;

	if (s->frozen != NULL)
		bytes += space_log_size(s->space, memtable_number(s->frozen));
	if (space_get_copy(s->space, &copy) && !logs_has(s->logs, copy))
		bytes += space_log_size(s->space, copy);
	return (bytes);
}

/* Other threads write and remove files, so repeat a measurement that one of them has
 * disturbed. Return -1 if the disks cannot be measured. */
static int
measure(const struct store *s, int64_t *free_bytes, uint64_t *own)
{
	uint64_t before;
	int64_t total;
	int n = 0;

	*own = own_bytes(s);
	do {
		before = *own;
		if (space_usage(s->space, &total, free_bytes) == -1)
			return (-1);
		*own = own_bytes(s);
	} while (*own != before && ++n < MEASUREMENTS_MAX);
	return (0);
}

/* Append the fields of the fullest disk to the `len` bytes of `text`, and return the new
 * length. */
static size_t
put_fullest(const struct store *s, char text[STORE_LOCATION_SIZE], size_t len)
{
	struct space_figures disk;
	const char *dir = space_fullest(s->space, &disk);

	if (dir == NULL)
		return (len);
	len += (size_t)snprintf(text + len, STORE_LOCATION_SIZE - len,
	    " fullest_total=%" PRId64 " fullest_free=%" PRId64
	    " fullest_reserved=%" PRId64 " fullest_dir=",
	    disk.total, disk.free, disk.reserved);
	for (size_t i = 0; i < DIR_CHARS && dir[i] != '\0'; i++)
		text[len++] =
		    (char)((unsigned char)dir[i] <= ' ' ? '?' : dir[i]);
	text[len] = '\0';
	return (len);
}

void
store_location(const struct store *s, char text[STORE_LOCATION_SIZE])
{
	char boot[BK_BOOT_ID_LEN + 1];
	int64_t free_bytes;
	uint64_t own;
	size_t len = 0;

	text[0] = '\0';
	if (measure(s, &free_bytes, &own) == 0)
		len = (size_t)snprintf(text, STORE_LOCATION_SIZE,
		    " data_free=%" PRId64 " data_own=%" PRIu64, free_bytes,
		    own);
	len = put_fullest(s, text, len);
	if (!bk_boot_id(boot))
		return;
	len += (size_t)snprintf(text + len, STORE_LOCATION_SIZE - len,
	    " boot=%s", boot + BK_BOOT_ID_LEN - BOOT_CHARS);
	for (size_t i = 0;
	     i < space_ndirs(s->space) && len + FIELD_MAX < STORE_LOCATION_SIZE;
	     i++)
		len += (size_t)snprintf(text + len, STORE_LOCATION_SIZE - len,
		    " device%zu=%" PRIu64, i, space_device(s->space, i));
}
