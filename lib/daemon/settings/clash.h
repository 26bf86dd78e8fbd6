/* clash.h - finds settings that give one address, directory or id to two
 * daemons of the same configuration. */
#ifndef BK_CLASH_H
#define BK_CLASH_H

#include "base/log/log.h"

/*
 * Log each clash that involves the daemon `who`, or any daemon if `who` is NULL,
 * and return their number.
 *
 * The configuration describes a bookie if it gives it a directory, an instance
 * if it has a line for it, and a hub if it has a line that only a hub uses.
 */
int bk_clashes_report(const char *who, enum bk_severity severity);

#endif
