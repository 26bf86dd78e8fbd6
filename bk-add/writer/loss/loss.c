/* loss.c - counts the warnings about lost input. */
#include "bk-add/writer/loss/loss.h"

static uint64_t warnings;

void
loss_count_warning(void)
{
	warnings++;
}

uint64_t
loss_warnings(void)
{
	return (warnings);
}
