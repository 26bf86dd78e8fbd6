/*
 * orphans.h - examines the logs of a pattern whose files are not at their paths.
 *
 * Both functions block.
 */
#ifndef ADD_ORPHANS_H
#define ADD_ORPHANS_H

#include "bk-add/bk-ship/files/fileset.h"

/* Tell the fileset which files these logs store, so that it recognizes renamed ones and adds
 * its absent sources. Then do the same for each log whose name several files have. */
enum bk_status orphans_trace(struct shipping *all, struct fileset *set);
/* Delete each log that a pattern has created, once its file is gone and retention has
 * removed all its lines. One log remains, because it shows that the pattern has run.
 * The logs of named files are never deleted. */
enum bk_status orphans_remove(struct shipping *all, struct fileset *set);

#endif
