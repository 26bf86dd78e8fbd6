/* retry_delay.h - parses the value of --retry-delay. */
#ifndef BK_RETRY_DELAY_H
#define BK_RETRY_DELAY_H

#include <stdint.h>

/* Parse "MIN[,MAX]" into ns. If `text` is NULL, store the defaults. Return 0, or -1 with a
 * phrase in *why to print after the value. */
int bk_parse_retry_delay(const char *text, int64_t *first, int64_t *max,
    const char **why);

#endif
