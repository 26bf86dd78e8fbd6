/* result.c - the results and error texts that the application sees. */
#include "api/api_impl.h"

#include "version.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <sysexits.h>

static _Thread_local char error_text[BK_API_TEXT];

const char *
bk_version(void)
{
	return (BK_VERSION);
}

const char *
bk_strerror(int result)
{
	static const char *const texts[] = {
	    [BK_OK] = "success",
	    [BK_AGAIN] = "the timeout has expired",
	    [BK_END] = "no more entries",
	    [BK_UNCONFIRMED] = "the end is unconfirmed",
	    [BK_NOT_STORED] = "not stored",
	    [BK_UNKNOWN] = "the outcome is unknown",
	    [BK_FENCED] = "another client has taken over",
	    [BK_NOT_FOUND] = "not found",
	    [BK_TRUNCATED] = "the entries have been deleted",
	    [BK_BUSY] = "in use by another client",
	    [BK_DENIED] = "access denied",
	    [BK_UNAVAILABLE] = "the cluster is unavailable",
	    [BK_DAMAGED] = "the data cannot be read",
	    [BK_INVALID] = "invalid argument or setting",
	    [BK_SYSTEM] = "out of memory or another resource",
	    [BK_LOST] = "data has been lost",
	};

	return ((unsigned)result < sizeof(texts) / sizeof(*texts) ?
		texts[result] :
		"unknown result");
}

const char *
bk_error(void)
{
	return (error_text);
}

char *
bk_api_why(void)
{
	return (error_text);
}

int
bk_api_fail(char *why, int result, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	(void)vsnprintf(why, BK_API_TEXT, fmt, ap);
	va_end(ap);
	return (result);
}

int
bk_api_exit_result(int exit_status)
{
	switch (exit_status) {
	case EX_OK:
		return (BK_OK);
	case EX_USAGE:
	case EX_CONFIG:
		return (BK_INVALID);
	case EX_NOINPUT:
		return (BK_NOT_FOUND);
	case EX_NOPERM:
		return (BK_DENIED);
	case EX_OSERR:
		return (BK_SYSTEM);
	default:
		return (BK_UNAVAILABLE);
	}
}

int
bk_api_result(enum bk_status status)
{
	switch (status) {
	case BK_EFENCED:
	case BK_ECLOSED:
		return (BK_FENCED);
	case BK_EHELD:
		return (BK_BUSY);
	case BK_ESEALED:
	case BK_EPLAIN:
	case BK_ENOKEY:
		return (BK_DENIED);
	case BK_EDIGEST:
	case BK_ESEAL:
	case BK_EBADMETA:
	case BK_ENEWER:
	case BK_EDAMAGE:
		return (BK_DAMAGED);
	case BK_EBADREQ:
	case BK_ETOOBIG:
		return (BK_INVALID);
	default:
		return (bk_api_exit_result(bk_status_exit(status)));
	}
}

int
bk_api_report(const struct bk_api_call *call, enum bk_status status)
{
	const struct bk_runtime *s = call->c->runtime;
	const char *text = s != NULL ? bk_runtime_status_text(s, status) :
				       bk_status_text(status);
	int result = bk_api_result(status);

	if (status == BK_OK)
		return (BK_OK);
	if (call->name != NULL)
		return (
		    bk_api_fail(call->why, result, "%s: %s", call->name, text));
	return (bk_api_fail(call->why, result, "ledger %" PRId64 ": %s",
	    call->ledger, text));
}

int
bk_api_report_logged(const struct bk_api_call *call, int result)
{
	char *logged = call->c->logged;

	if (result != BK_OK)
		(void)bk_api_fail(call->why, result, "%s",
		    *logged != '\0' ? logged : bk_strerror(result));
	*logged = '\0';
	return (result);
}
