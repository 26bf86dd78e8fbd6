/* version_alias.h - recognizes the positions of rotated files that were stored one by
 * one. */
#ifndef ADD_VERSION_ALIAS_H
#define ADD_VERSION_ALIAS_H

#include "bk-add/bk-ship/source/source.h"

/* Like source_alias(), but allow for positions of runs that were given a rotated file. */
enum alias version_alias(struct source *s, const struct position *p);
/* If a run on one rotated file has stored `p`, add its generations to s->versions,
 * except those older than the horizon of `own`, which may be NULL. */
void version_remember(struct source *s, const struct position *own,
    const struct position *p);
/* If `g` matches an element of s->versions, skip the lines that its run has stored. */
void version_skip_stored(struct source *s, struct generation *g);

#endif
