/* census.h - sums up the state of all shipped files, for monitoring. */
#ifndef ADD_CENSUS_H
#define ADD_CENSUS_H

#include "bk-add/writer/monitor/exporter.h"
#include "bk-add/writer/monitor/presence.h"

struct fileset;

/* This does not access the disk or the cluster. */
struct shipper_stats fileset_census(struct fileset *set);
/* Return whether a file cannot be shipped or has never existed, and describe the first. */
bool fileset_find_error(struct fileset *set, char text[INPUT_ERROR_SIZE]);

#endif
