/* sender_prefix.h - the text that --with-sender puts before each entry. */
#ifndef ADD_SENDER_PREFIX_H
#define ADD_SENDER_PREFIX_H

#include "bk-add/bk-listen/listen_options.h"

union sender_address {
	struct sockaddr sa;
	struct sockaddr_in v4;
	struct sockaddr_in6 v6;
};

/* Write the address without its port, and a space, but no NUL. Return the length. */
uint8_t sender_prefix(const union sender_address *from,
    uint8_t prefix[SENDER_PREFIX_MAX]);

#endif
