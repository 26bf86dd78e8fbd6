/*
 * recognition.h - how a log file is recognized through its rotations.
 *
 * A generation is what a log file holds between two rotations. Its content identifies
 * it: a file matches a generation if it has the first line and the last stored bytes
 * (see position.h). Inodes and times only break ties, and names only rule files out.
 * A short match is weak evidence, because many generations may start alike.
 *
 * The file that holds the last known generation shows how the rotator names its files.
 * Newer files with names of that shape (see names.h) are the generations in between.
 * Rotators delete the oldest file first, so none of those is missing as long as a known
 * generation is on disk.
 *
 * scan.c applies these rules in four steps:
 *
 * 1. candidates.c lists the files that may hold generations.
 * 2. locate.c gives each known generation the file that score.c rates best. claims.c
 *    leaves out the files of other sources, and missing.c handles what no file matches.
 * 3. discover.c adds a generation for each recent file with a rotated name, unless the
 *    file is foreign or duplicate.c finds that it is a copy. sequence.c orders them.
 * 4. continuity.c warns unless it can prove that no generation is missing.
 *
 * These terms describe a file:
 *
 * live       It is at the source's path.
 * spare      It is not live, and the scan has not accounted for it yet.
 * held       It was kept open for this scan, because it may be deleted.
 * recent     It was last modified at or after the horizon, which separates the files
 *            that are accounted for from the others (see position.h).
 * young      It was created after the horizon. Some file systems do not record that.
 * moved      It was renamed after its last write.
 * foreign    Its owner or its times show that it was never live.
 * ceded      It is left to another source, which has the better claim.
 * forgotten  It may hold a generation that is too old to be in the position.
 * duty       It matches the pattern and is named like a version of this source.
 * successor  It continues the live file, because the logger counts upwards instead of
 *            renaming its files.
 *
 * These terms describe a generation:
 *
 * empty      It has no first line yet, so only an inode or a time identifies it.
 * seen       The last bytes of its file at the last check, stored or not.
 * header     Its start, if other generations share that.
 * uniform    It is one line, or repeats one line, so the next one may look the same.
 * guessed    It has moved to a file that only its first bytes identify.
 * fresh      The last complete scan did not know it.
 * lost       No file is known to hold it, and the search has not ended.
 * anchor     It is certainly in a rotated file, and older than all unread generations.
 *
 * A rotator renames the live file, or copies and truncates it, or recycles a fixed set
 * of files. A compressor keeps the time of the original, or renews it. A mirror, such
 * as rsync, replaces files by newer copies in any order.
 */
#ifndef ADD_RECOGNITION_H
#define ADD_RECOGNITION_H

#include "bk-add/bk-ship/source/source.h"

#endif
