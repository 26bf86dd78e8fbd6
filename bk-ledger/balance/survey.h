/*
 * survey.h - describes the cluster for the planner.
 *
 * A bookie frees space long after a ledger has left it. The usage of a disk is therefore
 * computed as the stored size of the ledgers that the metadata assigns to its bookies,
 * plus all files other than their entry logs and journals. A journal grows and shrinks
 * with the load, and the moves themselves are such a load.
 *
 * A disk takes part if one of its bookies responds, is a bk-bookied and is not being
 * retired. A ledger may move if its old copy could be freed afterwards. It must be
 * closed and complete, and its bookies must all respond and stay in the cluster.
 */
#ifndef LEDGER_BALANCE_SURVEY_H
#define LEDGER_BALANCE_SURVEY_H

#include "bk-ledger/balance/plan.h"
#include "bk-ledger/common/bookie/bookie_list.h"

#include "meta/bookie/admin_cmd.h"

struct surveyed_bookie {
	const struct bookie_item *item;
	const char *exclusion; /* Why the bookie is left out, or NULL. */
	/* Its reply to a query of the compaction status, or "". */
	char reply[BK_ADMIN_CMD_TEXT_MAX + 1];
	/* The free capacity and the assigned bytes before planning changes the model. */
	int64_t room, assigned;
};

/* The arrays `bookies` and model.bookies are in the order of the bookie list. */
struct balance_survey {
	struct surveyed_bookie *bookies;
	struct balance_model model;
};

/* Survey the cluster, blocking. `list` comes from bookie_list_read_all(), and must
 * outlive the survey. The caller calls balance_survey_fini() even after a failure. */
enum bk_status balance_survey_read(struct bk_runtime *s,
    const struct bookie_list *list, struct balance_survey *v);
void balance_survey_fini(struct balance_survey *v);

#endif
