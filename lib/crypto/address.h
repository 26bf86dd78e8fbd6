/*
 * address.h - matches the first column of the peers file against the network
 * address of a client. One address has several spellings: a socket that serves
 * both IP versions reports an IPv4 client in the mapped form ::ffff:10.0.7.3,
 * and an IPv6 address may have brackets, capitals and leading zeros. Patterns
 * and addresses are therefore compared in a canonical form.
 */
#ifndef BK_ADDRESS_H
#define BK_ADDRESS_H

#define BK_HOST_PATTERN 64

/* A numeric host address in canonical form, or a shell pattern for such
 * addresses. */
struct bk_host {
	/* Empty if no client can have a matching address, as for a host name, a
	 * network in CIDR notation or an address with a fixed port. */
	char text[BK_HOST_PATTERN];
	bool is_mapped; /* The prefix "::ffff:" was removed from `text`. */
};

/* Parse the first column of a line of the peers file. */
void bk_host_from_pattern(struct bk_host *h, const char *pattern);
/* Parse a client's address, "HOST:PORT" or "[HOST]:PORT". */
void bk_host_from_address(struct bk_host *h, const char *address);
/* Return whether `pattern` matches `h`. If `h` is a pattern too, return whether
 * `pattern` matches all addresses that `h` matches. */
bool bk_host_covers(const struct bk_host *pattern, const struct bk_host *h);

#endif
