/*
 * link_reason.c - explains the problems of a link to a remote region in the
 * log.
 *
 * --list regions prints a short text for each problem, and hubs also send some
 * of those texts to each other. Scripts may compare the short texts, so they
 * must not change. The log uses a longer text that includes the remedy.
 */
#include "hub-relay/region/links_impl.h"

#include <string.h>

const char *
link_explain(const char *why)
{
	if (strcmp(why, "serves only peers that it knows") == 0)
		return ("the remote hub denied access; add this hub's "
			"public key to the remote hub's peers file");
	if (strcmp(why, "sent what is no answer") == 0)
		return ("the remote server sent an invalid response; check "
			"the address in --peer");
	if (strcmp(why, "no such address") == 0)
		return (
		    "cannot start a connection to the remote hub; check the "
		    "address in --peer");
	if (strcmp(why, "does not answer") == 0)
		return ("the remote hub is not responding");
	if (strcmp(why, "the region there has another name") == 0)
		return ("the region at that address has another name; use "
			"its --region name in --peer");
	if (strcmp(why, "its topics are spread otherwise over its shards") == 0)
		return ("the two regions assign topics to shards differently; "
			"both regions must be created with the same --shards");
	if (strcmp(why, "no --peer of that name here") == 0)
		return ("the remote hub has no --peer option for the local "
			"region; add that option to the remote hubs");
	if (strcmp(why, "no region speaks like that") == 0)
		return ("a replication request or response was malformed; "
			"check the address in --peer");
	if (strcmp(why,
		"the peers file there says another key of this region, "
		"or none") == 0)
		return ("the remote hub's peers file does not list this "
			"hub's public key for the local region; add the key "
			"to that file");
	if (strcmp(why,
		"it was restored, and lacks messages that were sent "
		"here: start a hub there with --restored") == 0)
		return (
		    "the remote region was restored from a backup and lacks "
		    "messages that it had already sent; stop all hubs of "
		    "that region, then start the first one with --restored");
	return (why);
}
