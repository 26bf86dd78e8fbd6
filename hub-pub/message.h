/*
 * message.h - turns an input item, such as a line, into the topic, header and
 * body of a message, and checks their size limits.
 */
#ifndef PUB_MESSAGE_H
#define PUB_MESSAGE_H

#include "hub-pub/json_line.h"
#include "hub-pub/options.h"

struct message {
	struct bk_bytes topic, body;
	struct bk_bytes header; /* an encoded MessageHeader, or empty */
	struct bk_hub_due due;
};

/* Reusable buffers for building one message at a time. Before the first use,
 * set `o` and zero the other fields. */
struct builder {
	const struct options *o;
	struct bk_buf decoded, map, header;
	struct json_line json; /* the current input line, with -J */
	/* header text parsed from the current input line */
	struct bk_bytes headers;
	/* true if `header` holds only the -H headers and can be reused */
	bool has_fixed;
};

void builder_fini(struct builder *k);
/* Build the message for an input item, such as a line. The message is valid
 * until the next call, and may point into the item. Return 0, or -1 with the
 * reason in *why. */
int message_build(struct builder *k, struct bk_bytes item, struct message *m,
    const char **why);

/* Encrypt the body if --seal was given. The result is valid until the next
 * call. Return 0, or -1 if out of memory. */
int message_encrypt(const struct options *o, struct message *m);

#endif
