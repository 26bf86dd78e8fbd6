/* key_advice.h - records where the servers list their clients' keys, for error messages. */
#ifndef BK_KEY_ADVICE_H
#define BK_KEY_ADVICE_H

#include <stdbool.h>

/* Note that this process uses a gate, whose keys and rights "bk-server admit" manages. */
void bk_advise_admission(void);
/* Return whether a refusal should name that command instead of a peers file. */
bool bk_advises_admission(void);

#endif
