/* common.c - the values of the options all programs share. */
#include "config/opt/common.h"

#include "config/opt/profile.h"

#include <strings.h>

struct bk_common bk_common;

bool
bk_common_uncompressed(void)
{
	const char *name = bk_profile()->common->compression;

	return (name != NULL && strcasecmp(name, "none") == 0);
}
