/* limits_check.c - compares the retention options with the limits of an existing log. */
#include "bk-add/writer/append/limits_check.h"

#include "base/log/log.h"
#include "client/name/named_log.h"
#include "config/opt/opt.h"

#include <sys/param.h>

static void
warn_ignored(const struct bk_client *c, const char *log, const char *option,
    int64_t given, int64_t stored,
    void (*print)(char *out, size_t size, int64_t value))
{
	char given_text[32] = "none", stored_text[32] = "none";

	if (given > 0)
		print(given_text, sizeof(given_text), given);
	if (stored > 0)
		print(stored_text, sizeof(stored_text), stored);
	bk_log(BK_LOG_WARNING,
	    "%s: --%s applies only to a new log, and this log's limit is %s; "
	    "to change it, run 'bk-ledger set --%s %s %s'%s",
	    log, option, stored_text, option, given_text, log,
	    c->tree->meta->append_only ? " on the server" : "");
}

static void
print_ms(char *out, size_t size, int64_t ms)
{
	bk_print_time(out, size, MIN(ms, INT64_MAX / BK_MS) * BK_MS);
}

bool
limits_check(struct bk_client *c, const struct options *o)
{
	struct bk_named_log_reader *r;
	const struct bk_chain *log;
	enum bk_status status;

	if (!o->has_keep_size && !o->has_keep_time)
		return (true);
	if ((status = bk_named_log_reader_open(c, o->target, &r)) != BK_OK)
		return (status == BK_ENONAME);
	log = bk_named_log_reader_chain(r);
	if (o->has_keep_size && o->keep_size != log->keep_bytes)
		warn_ignored(c, o->target, "keep-size", o->keep_size,
		    log->keep_bytes, bk_print_size);
	if (o->has_keep_time && o->keep_time / BK_MS != log->keep_age_ms)
		warn_ignored(c, o->target, "keep-time", o->keep_time / BK_MS,
		    log->keep_age_ms, print_ms);
	bk_named_log_reader_free(r);
	return (true);
}
