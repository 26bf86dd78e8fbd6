/* old_hubs.c - waits until no hub whose feature level is too low is registered. */
#include "hub-relay/ownership/old_hubs.h"

#include "meta/store/node.h"

#define POLL_INTERVAL (100 * BK_MS)

static const struct bk_hub_info *
find_old(const struct bk_hub_list *list)
{
	for (size_t i = 0; i < bk_hub_list_count(list); i++)
		if (hub_is_old(bk_hub_list_at(list, i)))
			return (bk_hub_list_at(list, i));
	return (NULL);
}

enum bk_status
old_hubs_await_gone(const struct bk_tree *t, int64_t limit)
{
	struct bk_env *env = t->meta->env;
	const struct bk_hub_info *old;
	struct bk_hub_list *list;
	enum bk_status status = bk_hub_list_open(t, &list);
	int64_t deadline = bk_now(env) + limit;

	if (status == BK_OK && (old = find_old(list)) != NULL)
		old_hub_report(old, "this hub waits until it is gone");
	while (status == BK_OK && (old = find_old(list)) != NULL) {
		if (bk_now(env) < deadline) {
			status = bk_sleep(env, POLL_INTERVAL);
		} else {
			old_hub_report(old, "this hub does not start");
			status = BK_EOLDHUB;
		}
	}
	bk_hub_list_free(list);
	return (status);
}
