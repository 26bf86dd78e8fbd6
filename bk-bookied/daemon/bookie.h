/* bookie.h - the entry points that run, initialize or test a whole bookie. */
#ifndef BOOKIE_BOOKIE_H
#define BOOKIE_BOOKIE_H

struct bk_inherited;
struct options;

/* Start the bookie and serve until it is stopped. Return the exit status;
 * errors have been logged. A configuration reload modifies *o. */
int bookie_run(struct options *o, const struct bk_inherited *in);
/* Create a new bookie's directories and cookies. Return the exit status, which
 * is EX_CANTCREAT if the bookie already exists. */
int bookie_init(struct options *o, const struct bk_inherited *in);
/* Check the configuration without changing anything. Return the exit status. */
int bookie_test(const struct options *o);

#endif
