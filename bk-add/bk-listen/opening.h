/* opening.h - recognizes the protocol of a connection by its first line. */
#ifndef ADD_OPENING_H
#define ADD_OPENING_H

#include "base/buf.h"

enum protocol {
	PROTOCOL_UNDECIDED,
	PROTOCOL_OTHER,
	PROTOCOL_SYSLOG, /* The first message has a priority. */
	PROTOCOL_HTTP,
	PROTOCOL_RELP,
};

/* This is valid if it is zeroed. `line` is empty once the protocol is decided. */
struct opening {
	enum protocol protocol;
	struct bk_buf line;
};

/* Examine the next input of a connection whose protocol is undecided. */
void opening_put(struct opening *o, struct bk_bytes input);

#endif
