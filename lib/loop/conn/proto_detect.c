/* proto_detect.c - recognizes the first bytes of TLS and HTTP traffic. */
#include "loop/conn/proto_detect.h"

#include "base/buf.h"
#include "crypto/digest.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* The first bytes of a TLS record. */
enum { TLS_ALERT = 0x15, TLS_HANDSHAKE = 0x16, TLS_MAJOR = 3 };

static bool
is_http(const uint8_t head[4])
{
	return (memcmp(head, "HTTP", 4) == 0 || memcmp(head, "GET ", 4) == 0 ||
	    memcmp(head, "POST", 4) == 0 || memcmp(head, "HEAD", 4) == 0);
}

bool
bk_proto_detect(const uint8_t head[4], char text[BK_PROTO_DETECT_TEXT])
{
	bool is_tls = (head[0] == TLS_ALERT || head[0] == TLS_HANDSHAKE) &&
	    head[1] == TLS_MAJOR;

	if (is_tls)
		(void)snprintf(text, BK_PROTO_DETECT_TEXT,
		    "wrong protocol: the peer uses TLS without START_TLS");
	else if (is_http(head))
		(void)snprintf(text, BK_PROTO_DETECT_TEXT,
		    "wrong protocol: the peer uses HTTP");
	else if (bk_be32_get(head) > BK_FRAME_MIN)
		(void)snprintf(text, BK_PROTO_DETECT_TEXT,
		    "the peer announced an oversized frame of %" PRIu32 " "
		    "bytes; for large ledger entries, raise the setting "
		    "max-frame-size",
		    bk_be32_get(head));
	else
		(void)snprintf(text, BK_PROTO_DETECT_TEXT,
		    "the peer announced an oversized frame of %" PRIu32 " "
		    "bytes",
		    bk_be32_get(head));
	return (is_tls);
}
