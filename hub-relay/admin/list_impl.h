/* list_impl.h - what list.c and list_regions.c share: asking hubs. */
#ifndef HUB_LIST_IMPL_H
#define HUB_LIST_IMPL_H

#include "hub-relay/admin/list.h"
#include "tool/connect/await.h"
#include "tool/connect/hubs.h"

struct query {
	struct bk_hubs *hubs;
	struct bk_buf answer;
	struct bk_await wait;
	enum bk_hub_code code;
};

/* The line above a table, if somebody looks at it. */
void list_header(const struct options *o, const char *text);

/* Ask the hub at an address (NULL: any, or the topic's), and wait. The answer is
 * valid until the next question. */
enum bk_status list_query(struct query *a, const char *address,
    const struct bk_hub_request *r);
struct bk_bytes list_response(const struct query *a);

/* Call for each hub until one fails; the exit status. */
typedef enum bk_status list_hub_fn(const struct options *o, struct query *a,
    const char *address, void *arg);
int list_each(const struct options *o, struct query *a, list_hub_fn *fn,
    void *arg);

/* list_regions.c */
int list_regions(const struct options *o, struct query *a);

#endif
