/*
 * free_port.h - TCP ports for test servers, allocated by t/lib/shell/free-port.
 *
 * Use these functions instead of port 0 if the test stops the server and then
 * restarts it or expects connections to fail. They must be called from the top
 * of the source tree, and they exit on failure.
 */
#ifndef T_FREE_PORT_H
#define T_FREE_PORT_H

#include <stdint.h>

/* Allocate a port. */
uint16_t free_port(void);
/* Allocate a port and return "127.0.0.1:PORT", valid until the next call. */
const char *free_loopback_address(void);

#endif
