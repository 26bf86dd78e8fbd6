/*
 * maintenance.h - executes the admin commands for compaction and scrubbing:
 *
 *    compact now       remove deleted ledgers, then compact
 *    compact confirm   like "compact now", but also remove the ledgers that
 *                      are kept because their metadata may have been lost
 *    compact recompress NS  recompress the entry logs for at most NS nanoseconds
 *    compact pause NS  pause compaction for NS nanoseconds; 0 resumes it
 *    compact rate N    limit compaction to N bytes per second; 0 is unlimited
 *    compact status    report the state of compaction
 *    scrub now         read and verify all files
 *    scrub status      report the state of the scrub
 *
 * Each reply carries statistics as "key=value" fields. The "now", "confirm" and
 * "recompress" commands get their replies when the work is finished.
 */
#ifndef BOOKIE_MAINTENANCE_H
#define BOOKIE_MAINTENANCE_H

#include <stdint.h>

struct bk_admin_inbox;
struct bk_loop;
struct gc;
struct limbo_repair;
struct store;
struct maintenance;

/* Create the object that executes the "compact" and "scrub" admin commands. */
struct maintenance *maintenance_new(struct bk_loop *loop, struct store *store,
    struct gc *gc, struct limbo_repair *limbo_repair);
void maintenance_free(struct maintenance *u);

/* Return whether the bookie has found corrupt or missing files that are not repaired
 * yet. */
bool maintenance_has_damage(struct store *store);
/* Write the reply to "compact status" to `text`, of BK_ADMIN_CMD_TEXT_MAX bytes. */
void maintenance_describe(struct store *store, struct gc *gc, char *text);

/* Execute a "compact" or "scrub" command. The reply goes to inbox, which must
 * be the same in all calls. */
void maintenance_compact(struct maintenance *u, struct bk_admin_inbox *inbox,
    uint64_t id, const char *arg);
void maintenance_scrub(struct maintenance *u, struct bk_admin_inbox *inbox,
    uint64_t id, const char *arg);

#endif
