/* accept_damage.c - gives a bookie the permission to start once with damaged files. */
#include "bk-ledger/bookies/accept_damage.h"

#include "bk-ledger/bookies/retire_local.h"
#include "bk-ledger/common/bookie/admin_command.h"
#include "bk-ledger/common/bookie/bookie_list.h"
#include "bk-ledger/common/bookie/reply_fields.h"

#include "base/log/log.h"
#include "config/opt/confirm.h"

#include <sysexits.h>

#define QUERY_TIMEOUT (10 * BK_SECOND)

/* Return whether the bookie responds and reports no damage. One that does not respond
 * may be about to exit; if it resumes instead, it withdraws the permission itself. */
static bool
is_known_intact(struct bk_runtime *s, const char *id)
{
	char reply[BK_ADMIN_CMD_TEXT_MAX + 1];
	const struct bookie_item *b;
	struct bookie_list l;
	bool is_up;

	if (bk_registry_find(s->registry, id) == NULL ||
	    bookie_list_read(s, &l) != BK_OK)
		return (false);
	b = bookie_list_find(&l, id);
	is_up = b != NULL && b->responded;
	bookie_list_fini(&l);
	return (is_up &&
	    admin_query_state(s, id, QUERY_TIMEOUT, reply) == BK_OK &&
	    reply_field_number(reply, "has_damage") == 0);
}

int
accept_damage(struct bk_runtime *s, const char *id, bool dry_run)
{
	enum bk_status status = bk_bookie_has_run(&s->tree, id);

	if (status == BK_ENONODE)
		return (bookie_report_unknown(id));
	if (status == BK_OK && is_known_intact(s, id)) {
		bk_log(BK_LOG_WARNING,
		    "bookie %s is up and has reported no damage, so nothing "
		    "was changed; run this command again if it refuses to start",
		    id);
		return (EX_OK);
	}
	if (status == BK_OK && dry_run)
		return (EX_OK);
	if (status == BK_OK)
		status = bk_damage_accept(&s->tree, id, true);
	if (status == BK_OK && retire_is_local(s, id))
		status = bk_runtime_restart_bookies(s);
	if (status != BK_OK)
		return (bk_runtime_fail(status, "bookie %s", id));
	bk_announce(
	    "bookie %s: may start once with missing or damaged files; "
	    "the repair service or 'bk-ledger replicate' then restores its entries",
	    id);
	return (EX_OK);
}
