/* time_zones.h - reads the tz database, and warns about times in the wrong zone. The state
 * belongs to the process, so only one thread may call these functions. */
#ifndef BK_TIME_ZONES_H
#define BK_TIME_ZONES_H

#include "format/time/time_syntax.h"

struct bk_tz_file;

/* Return the zone with a name such as Europe/Berlin, or NULL. It is valid until the
 * next call. The name contains no dot. */
const struct bk_tz_file *bk_tz_file_find(const char *name);
/* Return the zone's offset at a Unix time, in seconds east of UTC. */
int bk_tz_file_offset(const struct bk_tz_file *z, int64_t seconds);

/* Get the offset of a common abbreviation that has only one usual meaning. */
bool bk_zone_abbreviation_offset(const char *name, int *offset);
/* Return the cached result of bk_tz_is_valid(). */
bool bk_local_zone_is_known(void);
/* Note that a line's time depends on the local zone. */
void bk_local_zone_use(void);
/* Return whether a time has depended on a local zone that is not known. */
bool bk_local_zone_is_missing(void);
/* Report that once, as an error if it stops the program, and otherwise as a warning. */
void bk_local_zone_report(bool is_fatal);

/* Warn once that the zone of `t` is not used. */
void bk_time_warn_zone(const struct bk_written_time *t,
    const struct bk_time_context *c);
/* Warn once that t->possible_year is not used. */
void bk_time_warn_year(const struct bk_written_time *t,
    const struct bk_time_context *c);
/* Warn once that a dotted date seems to begin with its month. */
void bk_time_warn_month(const struct bk_time_context *c);
/* Warn once that `what` may belong to the time or to the message. */
void bk_time_warn_suffix(const char *what, bool is_message,
    const struct bk_time_context *c);
/* Note that the local time `t`, which is `ms`, arrived at c->now_ms. Warn once if times
 * keep pace with the clock, but trail it by the difference between two zones. */
void bk_time_watch_delay(const struct bk_written_time *t, int64_t ms,
    const struct bk_time_context *c);

#endif
