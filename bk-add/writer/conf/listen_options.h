/* listen_options.h - --listen, and the options that apply only to it. */
#ifndef ADD_LISTEN_OPTIONS_H
#define ADD_LISTEN_OPTIONS_H

#include "config/opt/opt.h"

#include <netinet/in.h>

/* The most that --with-sender adds to an entry. */
#define SENDER_PREFIX_MAX INET6_ADDRSTRLEN
/* The address that stands for the sockets from systemd or inetd. */
#define LISTEN_INHERITED "-"

enum listen_framing { FRAMING_AUTO, FRAMING_LINES, FRAMING_OCTETS };

struct listen_options {
	struct bk_opt_list addresses;
	const char *framing_name; /* The value of --framing, or NULL. */
	enum listen_framing framing;
	int64_t max_connections;
	bool with_sender;
	bool has_delimiter; /* True with -d or -0. */
};

/* Validate the values that the option table of `p` has put into `l`, and complete them.
 * Return `l`, or NULL without --listen. Exit on a usage error. */
const struct listen_options *listen_options_check(struct listen_options *l,
    const struct bk_program *p, bool has_files);

struct listen_address {
	int type; /* SOCK_STREAM or SOCK_DGRAM */
	bool is_path;
	const char *rest; /* The path, or HOST:PORT. */
};

/* Return false if `text` is not an address that can be bound. */
bool listen_address_parse(const char *text, struct listen_address *a);

#endif
