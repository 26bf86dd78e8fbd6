/* known.c - tells a bookie that is down from a mistyped bookie id. */
#include "bk-ledger/bookies/known.h"

#include "bk-ledger/bookies/retire_local.h"
#include "bk-ledger/common/bookie/bookie_list.h"

bool
bookie_is_known(struct bk_runtime *s, const char *id)
{
	return (bk_registry_find(s->registry, id) != NULL ||
	    retire_is_local(s, id) ||
	    bk_cookie_read(&s->tree, id, NULL) != BK_ENONODE);
}
