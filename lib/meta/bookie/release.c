/* release.c - finds the running bookies of unsupported releases. */
#include "meta/bookie/release.h"

#include "base/log/log.h"
#include "env/fiber.h"
#include "meta/ledger/tree.h"

#include <bsd/string.h>
#include <string.h>
#include <sys/param.h>

#define OLDEST_SAFE "0.3.0"
/* This exceeds the default session timeout, after which a dead bookie's nodes expire. */
#define EXPIRY_TIMEOUT (15 * BK_SECOND)
#define POLL_INTERVAL (250 * BK_MS)

static bool
precedes(const char *version, const char *release)
{
	return (*version != '\0' && strverscmp(version, release) < 0);
}

bool
bk_release_is_unsupported(const char *version)
{
	return (precedes(version, BK_OLDEST_SUPPORTED));
}

/* Return whether a bk-bookied runs with this id, and has itself written the registration. A
 * process that is still starting has not yet replaced the registration of its predecessor. */
static bool
has_running_author(const struct bk_tree *tree, const char *id)
{
	struct bk_node_stat running, registration;
	char path[BK_PATH_MAX + 1];

	bk_tree_path(tree, path, BK_RUNNING_PATH, id);
	return (
	    bk_node_exists(tree->meta, path, BK_NO_WATCH, &running) == BK_OK &&
	    bk_registration_stat(tree, id, &registration) == BK_OK &&
	    running.created_ms <=
		MAX(registration.created_ms, registration.modified_ms));
}

/* Copy the id of a running, unsafe bookie to `id`, or return false. */
static bool
find_unsafe(const struct bk_tree *tree, const struct bk_registry *registry,
    bool checks_unversioned, char id[BK_PATH_MAX + 1])
{
	for (size_t i = 0; i < bk_registry_count(registry); i++) {
		const struct bk_bookie_info *b = bk_registry_at(registry, i);
		bool is_old, may_be_old;

		if (b->service == NULL)
			continue;
		is_old = precedes(b->service->version, OLDEST_SAFE);
		may_be_old = checks_unversioned && *b->service->version == '\0';
		if (!is_old && !may_be_old)
			continue;
		(void)strlcpy(id, b->id, BK_PATH_MAX + 1);
		if ((is_old && !b->is_persistent) ||
		    has_running_author(tree, id))
			return (true);
	}
	return (false);
}

enum bk_status
bk_release_refuse_unsafe(const struct bk_tree *tree,
    const struct bk_registry *registry, bool checks_unversioned)
{
	char id[BK_PATH_MAX + 1];
	enum bk_status status;

	for (int64_t waited = 0;
	     find_unsafe(tree, registry, checks_unversioned, id);
	     waited += POLL_INTERVAL) {
		if (waited >= EXPIRY_TIMEOUT) {
			bk_log(BK_LOG_ERROR,
			    "bookie %s runs a release before " OLDEST_SAFE
			    ", which could delete entries early; stop all programs, and then upgrade them; see bk-upgrade(7)",
			    id);
			return (BK_EBADVERSION);
		}
		if ((status = bk_sleep(tree->meta->env, POLL_INTERVAL)) !=
		    BK_OK)
			return (status);
	}
	return (BK_OK);
}
