/* key_advice.c - records how this process reports that a server has refused its key. */
#include "loop/conn/key_advice.h"

#include "crypto/trust.h"

#include <stdatomic.h>

static atomic_bool uses_gate, expects_refusals;
static const char *_Atomic group_advice;

/* On a server, clients share the daemons' peers file, so it names their own keys. */
void
bk_advise_admission(const struct bk_trust *trust)
{
	const struct bk_peer_line *self =
	    bk_trust_find(trust, NULL, bk_trust_self(trust)->public);

	uses_gate = true;
	if (self != NULL && bk_peer_is_users(self))
		group_advice =
		    "the group bk-users may only read; join bk-writers to change logs, or use root to administer the cluster";
}

const char *
bk_group_advice(void)
{
	return (group_advice);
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
