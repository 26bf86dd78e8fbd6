/* permission.h - decides whether a peer's rights cover a request, and names those it lacks. */
#ifndef BOOKIE_PERMISSION_H
#define BOOKIE_PERMISSION_H

#include "daemon/conn/missing_rights.h"
#include "wire/bookie/bookie_msg.h"

struct client;

/* The rights that would have let a refused request pass. */
struct refusal {
	unsigned
	    rights; /* A set of BK_RIGHT_BIT(), or 0 if no right is named. */
	/* The log for which they are needed, or empty. It is valid until the next check. */
	struct bk_bytes log;
	/* The rights are needed only for a log that the peer may not see. */
	bool hides_log;
};

/* Check that the peer has the set `rights` for a ledger. Return BK_OK, or the error status
 * to send. BK_EUA sets *why. BK_ECANCELED means that the request must wait until
 * ledger_name() has looked up the ledger. */
enum bk_status permission_for_ledger(struct client *c, unsigned rights,
    int64_t ledger_id, struct refusal *why);
/* Return BK_OK if the peer has the rights that a query asks about, and else BK_EUA. */
enum bk_status permission_for_intent(struct client *c,
    const struct bk_request *req, struct refusal *why);
/* Respond with BK_EUA for a missing right. */
void permission_refuse(struct client *c, const struct bk_request *req,
    struct refusal why);

#endif
