/*
 * mode.h - what bk-bookied does in place of serving: look into its files, check
 * them, make them anew, delete them. But to look, the bookie must not run.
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
/* Exit status; why it is not 0 has been reported. */
int mode_run(struct options *o, const struct bk_inherited *in);

/* Read everything, 1 if something is damaged: each thing is named. */
int check_run(const struct place *p);
/* Log each file that does not match the manifest. Return 1 if there is one, and
 * 0 otherwise. */
int check_manifest(const struct place *p);
/* Make all index files anew, from logs that are sound. */
int rebuild_run(const struct options *o, const struct place *p);
/* A further data directory for an existing bookie. */
int adddir_run(const struct options *o, const struct place *p);
/* Delete a bookie's files and its cookie, unless a ledger names it. */
int wipe_run(const struct options *o, const struct place *p);
/* Whether all files are of this version; there is none to bring up yet. */
int upgrade_run(const struct place *p);

#endif
