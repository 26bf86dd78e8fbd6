/*
 * link_reason.h - the codes for the problems of a link to a remote region.
 *
 * Hubs send these strings to each other, and --list regions prints them
 * for scripts. They are protocol values and must not change. link_explain() has the
 * messages for people.
 */
#ifndef HUB_LINK_REASON_H
#define HUB_LINK_REASON_H

#include "wire/hedwig/hedwig.h"

#define LINK_DENIED "serves only peers that it knows"
#define LINK_BAD_RESPONSE "sent what is no answer"
#define LINK_BAD_ADDRESS "no such address"
#define LINK_SILENT "does not answer"
#define LINK_OTHER_NAME "the region there has another name"
#define LINK_OTHER_SHARDS "its topics are spread otherwise over its shards"
#define LINK_NO_PEER "no --peer of that name here"
#define LINK_MALFORMED "no region speaks like that"
#define LINK_OTHER_KEY \
	"the peers file there says another key of this region, or none"
#define LINK_RESTORED \
	"it was restored, and lacks messages that were sent here: " \
	"start a hub there with --restored"

#endif
