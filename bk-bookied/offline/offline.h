/*
 * offline.h - the offline commands, which bk-bookied runs instead of serving.
 * All except --inspect require that the bookie is stopped. The functions return
 * an exit status, and log every error.
 */
#ifndef BOOKIE_OFFLINE_H
#define BOOKIE_OFFLINE_H

#include "bk-bookied/conf/paths.h"

#include <stddef.h>
#include <stdint.h>

struct bk_inherited;
struct options;

bool offline_requested(const struct options *o);
/* Run the offline command that the options select. */
int offline_run(struct options *o, const struct bk_inherited *in);

/*
 * --check: verify all files and log each problem. Return 1 if any problem was
 * found. The caller must hold the directory locks, as it must for wipe_run()
 * and upgrade_run().
 */
int check_run(const struct paths *p);
/* Log each file that does not match the manifest. Return 1 if any file was
 * logged, and 0 otherwise. */
int check_manifest(const struct paths *p);
/*
 * --rebuild-index: rebuild all index files, provided that the logs are intact.
 */
int rebuild_run(const struct options *o, const struct paths *p);
/* --add-dir: add a data directory to an existing bookie. */
int adddir_run(const struct options *o, const struct paths *p);
/*
 * --wipe: delete a bookie's files and cookie, unless a ledger still uses the
 * bookie.
 */
int wipe_run(const struct options *o, const struct paths *p);
/*
 * --upgrade: check that this version can read all files. No file is converted.
 */
int upgrade_run(const struct paths *p);

#endif
