/* common.c - the values of the options all programs share. */
#include "tool/opt/common.h"

#include <strings.h>

struct bk_common bk_common;

bool
bk_common_uncompressed(void)
{
	return (bk_common.compression != NULL &&
	    strcasecmp(bk_common.compression, "none") == 0);
}
