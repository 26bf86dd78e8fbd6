/* short.h - converts entries of the systemd journal to the short format of journalctl. */
#ifndef READ_SHORT_H
#define READ_SHORT_H

#include "base/buf.h"

#include <time.h>

/* The working memory of one thread. It starts as all zeros. */
struct short_format {
	struct bk_buf values, message, text;
	time_t second; /* The time that `date` shows, unless that is empty. */
	char date[32];
};

enum short_result {
	SHORT_CONVERTED,
	SHORT_FOREIGN, /* The payload is not a journal entry. */
	SHORT_HIDDEN,  /* It has no message, so journalctl prints nothing. */
};

/* After SHORT_CONVERTED, *text has the lines without the last newline, and is valid
 * until the next call. After any other result, it is the payload. */
enum short_result short_convert(struct short_format *s, struct bk_bytes payload,
    struct bk_bytes *text);
void short_fini(struct short_format *s);

#endif
