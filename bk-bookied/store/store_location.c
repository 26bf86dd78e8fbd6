/* store_location.c - formats the boot id and the device numbers of the data directories. */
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
	size_t len;

	text[0] = '\0';
	if (!bk_boot_id(boot))
		return;
	len = (size_t)snprintf(text, STORE_LOCATION_SIZE, " boot=%s",
	    boot + BK_BOOT_ID_LEN - BOOT_CHARS);
	for (size_t i = 0;
	     i < space_ndirs(s->space) && len + FIELD_MAX < STORE_LOCATION_SIZE;
	     i++)
		len += (size_t)snprintf(text + len, STORE_LOCATION_SIZE - len,
		    " device%zu=%" PRIu64, i, space_device(s->space, i));
}
