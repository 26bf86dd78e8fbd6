/* http_scan.h - examines the bytes of a request before libevent parses them. */
#ifndef BK_HTTP_SCAN_H
#define BK_HTTP_SCAN_H

#include <stddef.h>

/* The limit on all headers together, and on a chunk-size line. */
#define BK_HTTP_HEADERS_MAX 8192

struct evbuffer;

enum bk_http_failure {
	BK_HTTP_NO_FAILURE,
	BK_HTTP_TLS,
	BK_HTTP_SYSLOG,
	BK_HTTP_LONG_LINE,
	BK_HTTP_CONFLICTING_LENGTHS,
	/* The server finds the failures below. */
	BK_HTTP_MALFORMED,
	BK_HTTP_TOO_LARGE, /* For libevent, this includes malformed chunks. */
	BK_HTTP_UNKNOWN_EXPECTATION,
	BK_HTTP_UNKNOWN_METHOD,
	BK_HTTP_ABANDONED,
	BK_HTTP_EVICTED_STALLED,
	BK_HTTP_EVICTED_NEWEST,
	BK_HTTP_STOPPING,
};

/* Zero this struct for each request. */
struct bk_http_scan {
	enum {
		BK_HTTP_AT_START,
		BK_HTTP_IN_HEADERS,
		BK_HTTP_IN_CHUNKS,
		BK_HTTP_IN_TRAILERS,
		BK_HTTP_AT_END, /* No more lines follow. */
	} phase;
	/* The offset of the next line. The caller subtracts what leaves the input. */
	size_t next;
	/* The memory that libevent needs for the request, apart from its bytes. */
	size_t overhead;
	bool is_chunked, has_length;
	long long length;
};

/* Examine the new lines of the nonempty `input`, and turn chunk extensions into text that
 * libevent ignores. */
enum bk_http_failure bk_http_scan(struct bk_http_scan *s,
    struct evbuffer *input);

#endif
