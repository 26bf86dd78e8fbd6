/* listen_options.c - validates --listen and its companions. */
#include "bk-add/writer/conf/listen_options.h"

#include "loop/core/addr.h"

#include <sys/socket.h>

#define DEFAULT_CONNECTIONS 10000

bool
listen_address_parse(const char *text, struct listen_address *a)
{
	static const struct {
		const char *prefix;
		int type;
		bool is_path;
	} schemes[] = {
	    {"tcp://", SOCK_STREAM, false},
	    {"udp://", SOCK_DGRAM, false},
	    {"unix:", SOCK_STREAM, true},
	    {"unixgram:", SOCK_DGRAM, true},
	};
	char host[BK_HOST_SIZE];
	uint16_t port;

	for (size_t i = 0; i < sizeof(schemes) / sizeof(*schemes); i++) {
		size_t len = strlen(schemes[i].prefix);

		if (strncmp(text, schemes[i].prefix, len) != 0)
			continue;
		*a = (struct listen_address){schemes[i].type,
		    schemes[i].is_path, text + len};
		if (a->is_path)
			return (*a->rest != '\0');
		return (strchr(a->rest, ':') != NULL &&
		    bk_addr_split(a->rest, host, sizeof(host), &port) == 0);
	}
	return (false);
}

static enum listen_framing
parse_framing(const char *name)
{
	if (name == NULL || strcmp(name, "auto") == 0)
		return (FRAMING_AUTO);
	if (strcmp(name, "lines") == 0)
		return (FRAMING_LINES);
	if (strcmp(name, "octets") != 0)
		bk_opt_invalid("framing", name, "is not auto, lines or octets");
	return (FRAMING_OCTETS);
}

const struct listen_options *
listen_options_check(struct listen_options *l, const struct bk_program *p,
    bool has_files)
{
	static const char *const conflicts[] = {"follow", "resume", "match",
	    "journal", "message", "framed", "whole", "raw", "unacked",
	    "dry-run", "container"};
	struct listen_address address;

	l->framing = parse_framing(l->framing_name);
	if (l->addresses.n == 0) {
		bk_opt_warn_ignored((const char *[]){"framing",
					"max-connections", "with-sender", NULL},
		    "without --listen");
		return (NULL);
	}
	for (size_t i = 0; i < l->addresses.n; i++) {
		const char *text = l->addresses.values[i];

		if (strcmp(text, LISTEN_INHERITED) != 0 &&
		    !listen_address_parse(text, &address))
			bk_opt_invalid("listen", text,
			    "is not tcp://HOST:PORT, udp://HOST:PORT, unix:PATH, "
			    "unixgram:PATH, or - for the sockets from systemd or inetd");
	}
	for (size_t i = 0; i < sizeof(conflicts) / sizeof(*conflicts); i++)
		if (bk_opt_find(p, conflicts[i])->origin == BK_FROM_LINE)
			bk_usage("--%s cannot be used with --listen",
			    conflicts[i]);
	if (has_files)
		bk_usage(
		    "--listen takes no FILE; for several addresses, repeat the option");
	l->has_delimiter =
	    bk_opt_find(p, "delimiter")->origin == BK_FROM_LINE ||
	    bk_opt_find(p, "null")->origin == BK_FROM_LINE;
	if (l->max_connections == 0)
		l->max_connections = DEFAULT_CONNECTIONS;
	return (l);
}
