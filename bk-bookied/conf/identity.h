/*
 * identity.h - determines a bookie's id and the addresses that it advertises.
 */
#ifndef BOOKIE_IDENTITY_H
#define BOOKIE_IDENTITY_H

#include "meta/bookie/registry.h"

#include <stddef.h>

struct identity {
	char id[256];
	struct bk_service_info info;
};

struct identity_subject {
	const char *id; /* The configured id, or NULL to use the address. */
	const char *advertise;    /* HOST, HOST:PORT, [V6]:PORT, or NULL */
	const char *rack;         /* Rack name, or NULL. */
	const char *const *names; /* Bound addresses, including "unix:PATH". */
	size_t nnames;
	/* True if the cluster uses the embedded metadata store. The bookie may
	 * then advertise a loopback address, and also advertises its Unix
	 * socket and pid. */
	bool is_local;
};

/* Determine the bookie's id and advertised addresses, and store them in *i.
 * Return 0, or -1 with an error message in *why. The caller must not free that
 * message. */
int identity_find(struct identity *i, const struct identity_subject *subject,
    const char **why);

#endif
