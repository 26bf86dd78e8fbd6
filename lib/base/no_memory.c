/* no_memory.c - keeps the handler for a lack of memory on a connection. */
#include "base/no_memory.h"

#include <errno.h>

static void (*on_no_memory)(void);

void
bk_no_memory_set_handler(void (*handler)(void))
{
	on_no_memory = handler;
}

void
bk_no_memory_check(void)
{
	if (errno == ENOMEM && on_no_memory != nullptr)
		on_no_memory();
}
