/* key_advice.c - records where the servers list their clients' keys, for error messages. */
#include "loop/conn/key_advice.h"

#include <stdatomic.h>

static atomic_bool uses_gate;

void
bk_advise_admission(void)
{
	uses_gate = true;
}

bool
bk_advises_admission(void)
{
	return (uses_gate);
}
