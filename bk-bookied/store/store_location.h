/* store_location.h - describes the machine and the file systems that hold the entries. */
#ifndef BOOKIE_STORE_LOCATION_H
#define BOOKIE_STORE_LOCATION_H

#define STORE_LOCATION_SIZE 1000

struct store;

/*
 * Format these fields for the reply to an admin command, each after a space:
 *
 * - data_free: the free bytes of the data disks
 * - data_own: the bytes that the journal and the entry logs take on those disks at the
 *   same moment, including the logs that are being written or freed
 * - fullest_total, fullest_free, fullest_reserved: the figures of the fullest data disk,
 *   if there are several
 * - fullest_dir: a directory on that disk, with "?" for each space or control character
 * - boot: the id of the running kernel
 * - device0, device1, ...: the file system of each data directory within that kernel
 *
 * Containers see the same ids as their host. Fields that are unknown or do not fit are
 * omitted.
 */
void store_location(const struct store *s, char text[STORE_LOCATION_SIZE]);

#endif
