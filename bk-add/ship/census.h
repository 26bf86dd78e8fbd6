/* census.h - sums up the state of all shipped files, for monitoring. */
#ifndef ADD_CENSUS_H
#define ADD_CENSUS_H

#include "bk-add/monitor/exporter.h"

struct fileset;

/* This does not access the disk or the cluster. */
struct shipper_stats fileset_census(struct fileset *set);

#endif
