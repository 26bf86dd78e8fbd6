/*
 * exposure.h - decides whether a bookie or hub serves other machines. It does so
 * only if it authenticates its clients, or has a "listen" or "advertise" value.
 */
#ifndef BK_EXPOSURE_H
#define BK_EXPOSURE_H

#include "crypto/trust.h"

/* Both functions are for a daemon without a "listen" or "advertise" value. */

/* Refuse the daemon if its cluster or a linked region needs it on other machines.
 * Returns 0, or EX_CONFIG after logging an error. */
int bk_exposure_check(const struct bk_trust *trust, bool has_regions);
/* Return whether the daemon may serve the connection `fd`.
 * The first refusal logs the remedy. */
bool bk_exposure_admits(int fd, const struct bk_trust *trust);

#endif
