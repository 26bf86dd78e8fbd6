/*
 * link_reason.c - explains the problems of a link to a remote region in the
 * log.
 */
#include "hub-relay/region/links_impl.h"

#include "hub-relay/region/link_reason.h"

#include <string.h>

const char *
link_explain(const char *why)
{
	if (strcmp(why, LINK_DENIED) == 0)
		return ("the remote hub denied access; add this hub's "
			"public key to the remote hub's peers file");
	if (strcmp(why, LINK_BAD_RESPONSE) == 0)
		return ("the remote server sent an invalid response; check "
			"the address in --peer");
	if (strcmp(why, LINK_BAD_ADDRESS) == 0)
		return (
		    "cannot start a connection to the remote hub; check the "
		    "address in --peer");
	if (strcmp(why, LINK_SILENT) == 0)
		return ("the remote hub is not responding");
	if (strcmp(why, LINK_OTHER_NAME) == 0)
		return ("the region at that address has another name; use "
			"its --region name in --peer");
	if (strcmp(why, LINK_OTHER_SHARDS) == 0)
		return ("the two regions assign topics to shards differently; "
			"both regions must be created with the same --shards");
	if (strcmp(why, LINK_NO_PEER) == 0)
		return ("the remote hub has no --peer option for the local "
			"region; add that option to the remote hubs");
	if (strcmp(why, LINK_MALFORMED) == 0)
		return ("a replication request or response was malformed; "
			"check the address in --peer");
	if (strcmp(why, LINK_OTHER_KEY) == 0)
		return ("the remote hub's peers file does not list this "
			"hub's public key for the local region; add the key "
			"to that file");
	if (strcmp(why, LINK_RESTORED) == 0)
		return (
		    "the remote region was restored from a backup and lacks "
		    "messages that it had already sent; stop all hubs of "
		    "that region, then start the first one with --restored");
	return (why);
}
