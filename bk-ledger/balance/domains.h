/* domains.h - finds out which bookies share a rack, a machine or a file system. */
#ifndef LEDGER_BALANCE_DOMAINS_H
#define LEDGER_BALANCE_DOMAINS_H

#include "bk-ledger/balance/survey.h"

/* Set the domains of the survey's bookies. The number of a domain is the index of one of
 * its bookies. A bookie that does not report its file systems counts as having its own. */
void balance_find_domains(struct bk_runtime *s, struct balance_survey *v);

#endif
