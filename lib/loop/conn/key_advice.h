/* key_advice.h - records how this process reports that a server has refused its key. */
#ifndef BK_KEY_ADVICE_H
#define BK_KEY_ADVICE_H

#include "base/log/log.h"

struct bk_trust;

/* Note that this process uses a gate, whose keys and rights "bk-server admit" manages. */
void bk_advise_admission(const struct bk_trust *trust);
/* Return whether a refusal should name that command instead of a peers file. */
bool bk_advises_admission(void);
/* If this process uses the key of bk-users, whose rights that command does not
 * set, return the remedy for a missing right. Otherwise return NULL. */
const char *bk_group_advice(void);

/* Note that this process tries requests for which its key may lack the right. */
void bk_expect_refusals(void);
/* Return the severity with which to log such a refusal: `usual`, unless it is expected. */
enum bk_severity bk_refusal_severity(enum bk_severity usual);

#endif
