/* listen_options.h - the addresses and the options of bk-listen. */
#ifndef ADD_LISTEN_OPTIONS_H
#define ADD_LISTEN_OPTIONS_H

#include "bk-add/writer/command/parse.h"

#include <netinet/in.h>

/* The most that --with-sender adds to an entry. */
#define SENDER_PREFIX_MAX INET6_ADDRSTRLEN
/* The address that stands for the sockets from systemd or inetd. */
#define LISTEN_INHERITED "-"

enum listen_framing { FRAMING_AUTO, FRAMING_LINES, FRAMING_OCTETS };

struct listen_options {
	struct bk_opt_list addresses;
	enum listen_framing framing;
	int64_t max_connections;
	bool with_sender;
	bool has_delimiter; /* True with -d or -0. */
};

/* Check the addresses, and complete *l with the value of --framing. Exit on a usage error. */
void listen_options_check(struct listen_options *l, const char *framing);

struct listen_address {
	int type; /* SOCK_STREAM or SOCK_DGRAM */
	bool is_path, is_http;
	const char *rest; /* The path, or HOST:PORT. */
	uint16_t port;
};

/* Return false if `text` is not an address that can be bound. */
bool listen_address_parse(const char *text, struct listen_address *a);

#endif
