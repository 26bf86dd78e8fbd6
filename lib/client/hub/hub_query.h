/* hub_query.h - sends a query to a hub, and blocks until the response arrives. */
#ifndef BK_HUB_QUERY_H
#define BK_HUB_QUERY_H

#include "client/hub/hub.h"

/* The fields of struct bk_hub_response that queries use. */
struct bk_hub_reply {
	uint32_t code; /* BK_HUB_OK if no hub has responded */
	uint64_t last, finished;
	struct bk_buf result; /* Empty after a failure. The caller frees it. */
};

/* The query cannot be withdrawn, so nothing may cancel or limit the wait. BK_ETOOBIG means
 * that the request or its topic has an invalid size. */
enum bk_status bk_hub_query_wait(struct bk_hub *h,
    const struct bk_hub_request *request, struct bk_hub_reply *reply);

#endif
