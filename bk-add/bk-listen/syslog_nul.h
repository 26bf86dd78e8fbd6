/* syslog_nul.h - finds the NUL bytes with which Python and glibc end their syslog messages. */
#ifndef ADD_SYSLOG_NUL_H
#define ADD_SYSLOG_NUL_H

#include "base/buf.h"

/* The state of one connection. Zero the struct to initialize it. */
struct syslog_nul {
	uint8_t head[sizeof("<191>") - 1]; /* The start of the current line. */
	size_t head_len;
	bool is_syslog;    /* An earlier line began with a priority. */
	bool is_after_end; /* The last byte was a NUL that ended a message. */
};

/* Copy the next input to `to`, so that each message ends with one newline. Return the length
 * of the copy, which is at most in.len. */
size_t syslog_nul_copy(struct syslog_nul *s, uint8_t *to, struct bk_bytes in);
/* Return whether the datagram is a syslog message that ends with a NUL. */
bool syslog_nul_ends(struct bk_bytes datagram);
/* Return whether the text begins with a priority, such as <13>. */
bool syslog_has_priority(const uint8_t *text, size_t len);

#endif
