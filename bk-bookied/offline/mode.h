/*
 * mode.h - the offline commands, which bk-bookied runs instead of serving. All
 * except --inspect require that the bookie is stopped. The functions return an
 * exit status, and log every error.
 */
#ifndef BOOKIE_MODE_H
#define BOOKIE_MODE_H

#include "bk-bookied/conf/place.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct bk_inherited;
struct options;

bool mode_asked(const struct options *o);
/* Run the offline command that the options select. */
int mode_run(struct options *o, const struct bk_inherited *in);

/* --check: verify all files, log each problem and return 1 if there is any. */
int check_run(const struct place *p);
/* Log each file that does not match the manifest. Return 1 if there is one, and
 * 0 otherwise. */
int check_manifest(const struct place *p);
/*
 * --rebuild-index: rebuild all index files, provided that the logs are intact.
 */
int rebuild_run(const struct options *o, const struct place *p);
/* --add-dir: add a data directory to an existing bookie. */
int adddir_run(const struct options *o, const struct place *p);
/* --wipe: delete a bookie's files and cookie, unless a ledger still uses it. */
int wipe_run(const struct options *o, const struct place *p);
/*
 * --upgrade: check that this version can read all files. None needs conversion.
 */
int upgrade_run(const struct place *p);

#endif
