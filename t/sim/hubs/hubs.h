/*
 * hubs.h - one or two linked regions of whole hubs, with their bookies and clients.
 *
 * Each hub runs relay_run(), and each client runs lib/client. A run consists of
 * episodes: a storm of overlapping faults, a lasting partition of one hub, or an outage
 * of all bookies. A run with faults ends with the crash of a hub whose last entries are
 * not synced yet. A run checks four things:
 * - safety: each region stores an acknowledged message once and in order, delivers it
 *   to every subscription, and retains it if its topic has a rule; a delayed message
 *   is never early, and never arrives once it is cancelled;
 * - progress: messages flow soon after the faults end, and while one hub is cut off;
 * - cost: the moves of shards, the ledgers, the nodes and the traffic are bounded;
 * - alarms: nothing warns in a run without faults, and healthy hubs are ready.
 *
 * Processes crash, disks fill, clocks jump, and routes drop or refuse traffic in one or
 * both directions. From 30 s after the faults end, or after one hub is cut off, each
 * message must arrive within 10 s. A region link gets 30 s more to recover. The other
 * bounds are in episodes.c and costs.c. One seed in ten has no fault, and three in four
 * also delay, cancel and list messages; see delays.c.
 */
#ifndef T_HUBS_H
#define T_HUBS_H

#include <stdint.h>

/* The arguments and the result are as for scenario_run(). */
uint64_t hubs_run(uint64_t seed, bool verbose, char fault[200]);
/* Run a seed without delayed messages, which would change the course of its faults. */
uint64_t hubs_run_undelayed(uint64_t seed, bool verbose, char fault[200]);
/* Run a seed with a failing or endless job at the front of the subscriptions. */
uint64_t hubs_run_queues(uint64_t seed, bool verbose, char fault[200]);
/* Like hubs_run(), but publishers repeat messages that have a unique id. */
uint64_t hubs_run_unique(uint64_t seed, bool verbose, char fault[200]);
/* Run a seed whose workers keep each topic in order, and are paused now and then. */
uint64_t hubs_run_order(uint64_t seed, bool verbose, char fault[200]);
/* Run a seed with all of these, while an operator pauses and deletes further topics. */
uint64_t hubs_run_mixed(uint64_t seed, bool verbose, char fault[200]);

#endif
