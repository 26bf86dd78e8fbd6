/* key_advice.c - records how this process reports that a server has refused its key. */
#include "loop/conn/key_advice.h"

#include <stdatomic.h>

static atomic_bool uses_gate, expects_refusals;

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

void
bk_expect_refusals(void)
{
	expects_refusals = true;
}

enum bk_severity
bk_refusal_severity(enum bk_severity usual)
{
	return (expects_refusals ? BK_LOG_INFO : usual);
}
