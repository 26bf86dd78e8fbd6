/* loss.h - prints and counts the warnings that input is or may be missing from a log. */
#ifndef ADD_LOSS_H
#define ADD_LOSS_H

#include "base/log/log.h"

#include <stdint.h>

/* Log such a warning. The arguments are those of printf(). */
#define loss_warn(...) \
	(loss_count_warning(), bk_log(BK_LOG_WARNING, __VA_ARGS__))

void loss_count_warning(void);
/* Return the number of these warnings since the process started. */
uint64_t loss_warnings(void);

#endif
