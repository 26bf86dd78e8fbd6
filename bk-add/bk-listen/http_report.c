/* http_report.c - counts failed requests, and limits the rate of each kind of warning. No
 * warning quotes a request, which may contain secrets. */
#include "bk-add/bk-listen/http_report.h"

#include "base/log/log.h"

#include <assert.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>

#define KINDS_MAX 48
#define REFUSING "refusing an HTTP request: "

enum { FIRST_CODE = 400, END_CODE = 600 };

static atomic_ulong counts[END_CODE - FIRST_CODE];

static void
warn(const char *peer, const char *prefix, const char *text, const char *suffix)
{
	static struct kind {
		const char *text;
		int64_t next;
	} kinds[KINDS_MAX];
	struct kind *k = kinds;

	while (k->text != NULL && strcmp(k->text, text) != 0)
		k++;
	assert(k < &kinds[KINDS_MAX - 1]);
	if (bk_clock_now() < k->next)
		return;
	*k = (struct kind){text, bk_clock_now() + BK_HTTP_WARNING_INTERVAL};
	bk_log(BK_LOG_WARNING, "connection from %s: %s%s%s", peer, prefix, text,
	    suffix);
}

void
http_warn(const char *peer, const char *text)
{
	warn(peer, "", text, "");
}

static void
report(const char *peer, int code, const char *prefix, const char *text)
{
	char suffix[32];

	assert(code >= FIRST_CODE && code < END_CODE);
	counts[code - FIRST_CODE]++;
	(void)snprintf(suffix, sizeof(suffix), " (status %d)", code);
	warn(peer, prefix, text, suffix);
}

void
http_report_refusal(const char *peer, int code, const char *reason)
{
	report(peer, code, REFUSING, reason);
}

void
http_report_failure(const char *peer, int code, enum bk_http_failure why)
{
	static const char *const texts[] = {
	    [BK_HTTP_TLS] =
		"refusing TLS on an HTTP address; send to http://, or put a TLS proxy in front",
	    [BK_HTTP_SYSLOG] =
		"refusing syslog or plain lines on an HTTP address; send them to a tcp:// address",
	    [BK_HTTP_LONG_LINE] =
		REFUSING "a header or chunk-size line exceeds 8 KiB",
	    [BK_HTTP_CONFLICTING_LENGTHS] =
		REFUSING "its headers give invalid or conflicting lengths",
	    [BK_HTTP_MALFORMED] =
		"refusing a request that is not valid HTTP, or whose headers exceed 8 KiB",
	    [BK_HTTP_TOO_LARGE] =
		"refusing an HTTP body that has malformed chunks or exceeds 32 MiB; send smaller batches",
	    [BK_HTTP_UNKNOWN_EXPECTATION] =
		REFUSING "the only supported Expect header is 100-continue",
	    [BK_HTTP_UNKNOWN_METHOD] =
		REFUSING "its method is unknown; send entries with POST",
	    [BK_HTTP_ABANDONED] =
		"the connection closed or timed out in the middle of an HTTP request, which is not stored",
	    [BK_HTTP_EVICTED_STALLED] =
		"refusing a stalled HTTP request, because the unanswered requests exceed 168 MiB",
	    [BK_HTTP_EVICTED_NEWEST] =
		"refusing the newest HTTP request, because the unanswered requests exceed 168 MiB; send smaller batches",
	    [BK_HTTP_STOPPING] =
		"refusing an incomplete HTTP request, because the receiver is starting or stopping",
	};

	report(peer, code, "", texts[why]);
}

/* The usual statuses appear even at 0, because Prometheus misses the first increase of a
 * counter that was absent. */
void
http_put_metrics(struct bk_metrics *m)
{
	static const char usual[] = "400 403 405 408 411 413 415 417 501 503";
	char status[16];

	bk_metrics_labeled_counter(m, "http_refused_requests",
	    "HTTP requests that were refused or abandoned, by status.");
	for (int code = FIRST_CODE; code < END_CODE; code++) {
		uint64_t count = counts[code - FIRST_CODE];

		(void)snprintf(status, sizeof(status), "%d", code);
		if (count > 0 || strstr(usual, status) != NULL)
			bk_metrics_sample(m, "status", status, count);
	}
}
