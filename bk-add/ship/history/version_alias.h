/* version_alias.h - recognizes the positions of rotated files that were stored one by one. */
#ifndef ADD_VERSION_ALIAS_H
#define ADD_VERSION_ALIAS_H

#include "bk-add/ship/source/source.h"

/* Like source_alias(), but allow for positions of runs that were given a rotated file. */
enum alias version_alias(struct source *s, const struct position *p);

#endif
