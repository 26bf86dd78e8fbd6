/*
 * proto_detect.h - guesses the protocol of a peer that sent an invalid length
 * prefix, to produce a helpful error message.
 */
#ifndef BK_PROTO_DETECT_H
#define BK_PROTO_DETECT_H

#include <stdint.h>

#define BK_PROTO_DETECT_TEXT 128

/* Write an error message for the 4 bytes received in place of a valid length
 * prefix. Returns whether they are the start of a TLS record. */
bool bk_proto_detect(const uint8_t head[4], char text[BK_PROTO_DETECT_TEXT]);

#endif
