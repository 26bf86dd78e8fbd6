/*
 * port_owner.h - finds the owner of a TCP port, for the "address in use"
 * message.
 */
#ifndef BK_PORT_OWNER_H
#define BK_PORT_OWNER_H

#include <stdint.h>
#include <sys/types.h>

/* Return the process that listens on a local TCP port. Returns 0 if /proc does
 * not show it, for example because it belongs to another user or namespace. */
pid_t bk_port_owner(uint16_t port);

#endif
