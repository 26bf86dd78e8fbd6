/*
 * ship.h - ships files: the run of bk-ship, for one file or for a pattern.
 *
 * Read this folder from the top down:
 *
 * - ship.c connects to the cluster and runs the event loop.
 * - fileset.c decides which files to ship, from those that pattern.c finds.
 *   fileset_decide.c accounts for the others. orphans.c handles logs without a file.
 * - shipper.c stores one of these files in its log, through an appender.
 * - resume.c finds the file's stored position in the log; see resume_impl.h.
 * - follow.c reads the lines after that position. It asks source/source.h which
 *   file on disk has them, and realign.c where to continue in an edited file.
 *   realign.c reads the log through stored.h. In an import, the files of
 *   history/history.h come first.
 */
#ifndef ADD_SHIP_H
#define ADD_SHIP_H

#include "bk-add/bk-ship/follow/ship_options.h"

/* Store the lines that the logs of o->source lack, or with -n, count their
 * bytes. Report errors, and return an exit status. */
int ship_run(const struct options *o);

#endif
