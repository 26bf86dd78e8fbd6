/* store_location.h - identifies the machine and the file systems that hold the entries. */
#ifndef BOOKIE_STORE_LOCATION_H
#define BOOKIE_STORE_LOCATION_H

#define STORE_LOCATION_SIZE 800

struct store;

/*
 * Format the fields " boot=ID device0=N device1=N ..." for the reply to an admin
 * command. ID identifies the running kernel, and each N the file system of a data
 * directory within that kernel. Containers see the same values as their host. The
 * text is empty if the kernel has no id, and omits the devices that do not fit.
 */
void store_location(const struct store *s, char text[STORE_LOCATION_SIZE]);

#endif
