/* journal_stats.h - observes the run that ships the journal. A process has only one. */
#ifndef ADD_JOURNAL_STATS_H
#define ADD_JOURNAL_STATS_H

#include "bk-add/writer/append/feeder.h"
#include "bk-add/writer/monitor/exporter.h"
#include "bk-add/writer/monitor/presence.h"

/* Return a tracker that works like journal_tracker, but also counts the stored entries and
 * tells `presence` when the log has been opened. */
const struct tracker *journal_stats_tracker(struct presence *presence);

/* The callbacks for presence_new() and exporter_new(), which take the run's feeder. */
bool journal_stats_has_log(void *feeder);
shipper_stats_fn journal_stats_collect;

#endif
