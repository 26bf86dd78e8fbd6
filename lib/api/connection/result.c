/* result.c - the results and error texts that the application sees. */
#include "api/connection/api.h"

#include "config/opt/config.h"
#include "version.h"

#include <bsd/string.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/param.h>
#include <sysexits.h>

/* The most bytes of a cause, so that the outcome still fits after it. */
#define CAUSE_MAX (BK_API_TEXT - 64)

static thread_local char error_text[BK_API_TEXT];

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
	    [BK_INTERRUPTED] = "the call was interrupted",
	    [BK_STALE] = "the job is no longer held",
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
bk_api_fail_wait(char *why, int result, const char *timed_out)
{
	return (bk_api_fail(why, result, "%s",
	    result == BK_AGAIN ? timed_out : bk_strerror(result)));
}

int
bk_api_fail_entry(char *why, int outcome, const char *cause)
{
	const char *meaning = "";

	if (outcome == BK_NOT_STORED)
		meaning = "; the entry is not stored";
	else if (outcome == BK_UNKNOWN)
		meaning = "; the entry may or may not be stored";
	return (bk_api_fail(why, outcome, "%.*s%s", CAUSE_MAX, cause, meaning));
}

/* Return whether `word` begins with the command-line option of a setting. */
static bool
is_option(const char *word)
{
	char name[32];

	if (sscanf(word, "--%31[abcdefghijklmnopqrstuvwxyz-]", name) != 1)
		return (false);
	return (strcmp(name, "seal") == 0 || bk_setting_find(name) != NULL);
}

void
bk_api_name_settings(char *to, const char *line)
{
	const char *command = strstr(line, " hub-sub ");

	*to = '\0';
	for (const char *at = line; *at != '\0';) {
		size_t len;

		if (is_option(at) && (command == NULL || at < command)) {
			if (at - line < 4 || strncmp(at - 4, "set ", 4) != 0)
				(void)strlcat(to, "the setting ", BK_API_TEXT);
			at += 2;
		}
		len = strcspn(at, " ");
		len += at[len] == ' ';
		(void)strlcat(to, at, MIN(strlen(to) + len + 1, BK_API_TEXT));
		at += len;
	}
}

const char *
bk_api_status_text(const struct bk_connection *c, enum bk_status status)
{
	if (status == BK_EMOVED && c->runtime != NULL &&
	    c->runtime->moved[0] != '\0')
		return (c->runtime->moved);
	switch (status) {
	case BK_EOUTCOME:
		return ("too few bookies have responded");
	case BK_EHELD:
		return ("another process has locked the metadata store");
	case BK_ENONAME:
		return ("no such named log");
	case BK_ESEALED:
		return ("the data is encrypted; name its key file in the "
			"setting seal");
	case BK_EPLAIN:
		return ("the data is not encrypted; read it without the "
			"setting seal");
	case BK_ECANCELED:
		return (bk_strerror(BK_INTERRUPTED));
	default:
		return (c->runtime != NULL ?
			bk_runtime_status_text(c->runtime, status) :
			bk_status_text(status));
	}
}

const char *
bk_api_hubs_text(const struct bk_connection *c, const struct bk_hubs *hubs,
    enum bk_status status)
{
	static thread_local char text[BK_API_TEXT];

	if (status == BK_ECANCELED)
		return (bk_api_status_text(c, status));
	bk_api_name_settings(text,
	    bk_hubs_status_text(hubs,
		status == BK_EOUTCOME ? BK_ETIMEOUT : status));
	return (text);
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
	const char *text = bk_api_status_text(call->c, status);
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
