/* store_location.c - formats the fields that describe the disks of the data directories. */
#include "bk-bookied/store/store_location.h"

#include "base/proc.h"
#include "bk-bookied/store/store_impl.h"

#include <inttypes.h>
#include <stdio.h>

/* The end of a boot id is random enough, and fits into a field of a reply. */
#define BOOT_CHARS 24
#define FIELD_MAX 40

void
store_location(const struct store *s, char text[STORE_LOCATION_SIZE])
{
	char boot[BK_BOOT_ID_LEN + 1];
	int64_t total, free_bytes;
	size_t len = 0;

	text[0] = '\0';
	if (space_usage(s->space, &total, &free_bytes) == 0)
		len = (size_t)snprintf(text, STORE_LOCATION_SIZE,
		    " data_free=%" PRId64 " data_journal=%" PRIu64, free_bytes,
		    space_shared_journal(s->space));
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
