/*
 * sources.h - the files that --resume or -F ships: one file, or those that match
 * a pattern and are not rotated versions of another.
 */
#ifndef ADD_SOURCES_H
#define ADD_SOURCES_H

#include "bk-add/shipper.h"

struct sources;

/* Find and open the files. This needs no runtime. Return NULL if out of
 * memory. */
struct sources *sources_new(struct shipping *all);
void sources_free(struct sources *ss);

/* Record that the log `name` exists. Call this for all logs before the first
 * sources_advance(). Return -1 if out of memory. */
int sources_note_log(struct sources *ss, const char *name);
/* Start the shippers that are due, and finish those that have ended. Call this
 * whenever all->changed fires. Return whether any work remains. */
bool sources_advance(struct sources *ss);
/* Start no more shippers. */
void sources_stop(struct sources *ss);
/* Pass on a failure of the metadata store; see appender_store_failed(). */
void sources_store_failed(struct sources *ss, enum bk_status status);
/* Finish all shippers, and return the exit status. */
int sources_finish(struct sources *ss);

#endif
