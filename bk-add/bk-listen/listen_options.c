/* listen_options.c - validates the addresses and the options of bk-listen. */
#include "bk-add/bk-listen/listen_options.h"

#include "loop/core/addr.h"

#include <sys/socket.h>

bool
listen_address_parse(const char *text, struct listen_address *a)
{
	static const struct {
		const char *prefix;
		int type;
		bool is_path, is_http;
	} schemes[] = {
	    {"tcp://", SOCK_STREAM, false, false},
	    {"udp://", SOCK_DGRAM, false, false},
	    {"http://", SOCK_STREAM, false, true},
	    {"unix:", SOCK_STREAM, true, false},
	    {"unixgram:", SOCK_DGRAM, true, false},
	};
	char host[BK_HOST_SIZE];

	for (size_t i = 0; i < sizeof(schemes) / sizeof(*schemes); i++) {
		size_t len = strlen(schemes[i].prefix);

		if (strncmp(text, schemes[i].prefix, len) != 0)
			continue;
		*a = (struct listen_address){schemes[i].type,
		    schemes[i].is_path, schemes[i].is_http, text + len, 0};
		if (a->is_path)
			return (*a->rest != '\0');
		return (strchr(a->rest, ':') != NULL &&
		    bk_addr_split(a->rest, host, sizeof(host), &a->port) == 0);
	}
	return (false);
}

static enum listen_framing
parse_framing(const char *name)
{
	if (strcmp(name, "auto") == 0)
		return (FRAMING_AUTO);
	if (strcmp(name, "lines") == 0)
		return (FRAMING_LINES);
	if (strcmp(name, "octets") != 0)
		bk_opt_invalid("framing", name, "is not auto, lines or octets");
	return (FRAMING_OCTETS);
}

void
listen_options_check(struct listen_options *l, const char *framing)
{
	struct listen_address address;

	l->framing = parse_framing(framing);
	l->has_delimiter =
	    command_has_option("delimiter") || command_has_option("null");
	for (size_t i = 0; i < l->addresses.n; i++) {
		const char *text = l->addresses.values[i];

		if (strcmp(text, LISTEN_INHERITED) != 0 &&
		    !listen_address_parse(text, &address))
			bk_usage(
			    "'%s' is not tcp://HOST:PORT, udp://HOST:PORT, http://HOST:PORT, "
			    "unix:PATH, unixgram:PATH, or - for the sockets from systemd or inetd",
			    text);
	}
}
