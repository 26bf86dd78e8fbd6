/* set.h - the named-log options that "create", "set" and "import" share. */
#ifndef LEDGER_SET_H
#define LEDGER_SET_H

#include "config/opt/opt.h"
#include "meta/chain/chain.h"

/* Rollover and retention limits. Sizes are in bytes, times in nanoseconds and
 * the count in ledgers. 0 means no limit, and -1 that the option was not
 * given. */
struct log_settings {
	int64_t roll_size, roll_time, keep_size, keep_time, keep_count;
};

/* clang-format off */
#define SETTINGS_NOT_GIVEN {-1, -1, -1, -1, -1}

#define SETTINGS_OPTS(s) \
	{0, "roll-size", BK_OPT_SIZE, .value = &(s).roll_size, \
	    .arg = "SIZE", \
	    .help = "named log: start a new ledger after SIZE bytes"}, \
	{0, "roll-time", BK_OPT_TIME, .value = &(s).roll_time, \
	    .arg = "TIME", \
	    .help = "named log: start a new ledger after TIME"}, \
	{0, "keep-size", BK_OPT_SIZE, BK_OPT_RETENTION | BK_OPT_NONE, \
	    .value = &(s).keep_size, \
	    .arg = "SIZE", \
	    .help = "named log: retain only the newest SIZE bytes"}, \
	{0, "keep-time", BK_OPT_TIME, BK_OPT_RETENTION | BK_OPT_NONE, \
	    .value = &(s).keep_time, \
	    .arg = "TIME", \
	    .help = "named log: retain entries only for TIME"}, \
	{0, "keep-count", BK_OPT_INT, BK_OPT_NONE, \
	    .value = &(s).keep_count, .arg = "N", \
	    .help = "named log: retain only the newest N ledgers", \
	    .max = INT64_MAX}

/* The options for the ensemble size, write quorum and ack quorum. */
#define QUORUM_OPTS(o, flags) \
	{'E', "ensemble", BK_OPT_INT, flags, .value = &(o).ensemble, \
	    .arg = "N", \
	    .help = "number of bookies to stripe the entries over", \
	    .min = 1, .max = BK_ENSEMBLE_MAX}, \
	{'W', "write-quorum", BK_OPT_INT, flags, .value = &(o).write, \
	    .arg = "N", \
	    .help = "number of replicas of each entry", \
	    .min = 1, .max = BK_ENSEMBLE_MAX}, \
	{'A', "ack-quorum", BK_OPT_INT, flags, .value = &(o).ack, \
	    .arg = "N", \
	    .help = "number of replicas that must acknowledge an entry", \
	    .min = 1, .max = BK_ENSEMBLE_MAX}
/* clang-format on */

/* Copy the rollover and retention limits that were given on the command line
 * from `s` into the named log's metadata `c`. */
void log_settings_apply(const struct log_settings *s, struct bk_chain *c);
/* Likewise copy the options -E, -W and -A, which are 0 if they were not given.
 * Exit with a usage error unless all three or none are given. */
void log_quorum_apply(int64_t ensemble, int64_t write, int64_t ack,
    struct bk_chain *c);

#endif
