/* advertise.h - the address that a daemon publishes to its clients. */
#ifndef BK_ADVERTISE_H
#define BK_ADVERTISE_H

#include <stddef.h>
#include <stdint.h>

struct bk_advertise {
	/* The value of --advertise: HOST, HOST:PORT or [IPV6]:PORT. NULL if the
	 * option is not set. */
	const char *configured;
	/* The addresses on which the daemon listens, including "unix:PATH". */
	const char *const *names;
	size_t nnames;
	/* True if the metadata store is embedded. All clients are then on this
	 * host, so a loopback address may be advertised. */
	bool is_local;
};

/* Determine the host (without brackets) and port to advertise. Returns 1 on
 * success, 0 with an empty host if there is no TCP address, or -1 with a static
 * message in *why. */
int bk_advertise_find(const struct bk_advertise *s, char *host, size_t len,
    uint16_t *port, const char **why);
/*
 * Parse "HOST:PORT", "[V6]:PORT" or "HOST" into a host without brackets and a
 * port. On entry, *port is the default port, or 0 to require one. Returns 0, or
 * -1 if the address is invalid.
 */
int bk_advertise_parse(const char *text, char *host, size_t len,
    uint16_t *port);
/* Validate the value of --advertise, which may be NULL, when the daemon checks
 * its configuration (--test). Returns 0, or EX_CONFIG after logging an
 * error. */
int bk_advertise_test(const char *configured);

#endif
