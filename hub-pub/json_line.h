/* json_line.h - parses a line in the format of "hub-sub -J". */
#ifndef PUB_JSON_LINE_H
#define PUB_JSON_LINE_H

#include "wire/hedwig/hedwig.h"

/* The parts of a message. Zero the struct before its first use. */
struct json_line {
	bool ignores_due; /* set by the caller */
	bool has_topic;
	struct bk_hub_due due;
	struct bk_buf topic, body;
	struct bk_buf map; /* the headers, as Hedwig's protobuf type Map */
	struct bk_buf name, value; /* temporary space for one header */
	struct bk_buf base64;      /* temporary space for an encoded string */
	char why[200];
};

/* Replace the parts with those of a line. Return NULL, or the reason why the line is
 * invalid, which stays valid until the next call. */
const char *json_line_parse(struct json_line *j, struct bk_bytes line);
void json_line_fini(struct json_line *j);

#endif
