/* skipped_values.c - keeps an example of the skipped values, and chooses a remedy for
 * it. */
#include "bk-read/fields/skipped_values.h"

#include "base/log/log.h"
#include "base/xalloc.h"
#include "format/format.h"

#include <inttypes.h>
#include <sys/param.h>

#define EXAMPLE_MAX 40

static const char *const remedies[AMOUNT_KINDS] = {
    [AMOUNT_NONE] = "a named group of --grep can extract the number",
    [AMOUNT_NUMBER] =
	"to select bare numbers, give --where a limit without a unit",
    [AMOUNT_DURATION] =
	"to select durations, give --where a limit with a unit, such as 0s",
};

bool
skipped_values_add(struct skipped_values *s, struct bk_bytes value)
{
	struct amount amount;

	if (s->count++ > 0)
		return (false);
	s->kind = amount_parse(value, &amount);
	value.len = MIN(value.len, EXAMPLE_MAX);
	xcheck(bk_put_escaped(&s->example, value));
	return (true);
}

void
skipped_values_join(struct skipped_values *s,
    const struct skipped_values *later)
{
	if (s->count == 0 && later->count > 0) {
		s->kind = later->kind;
		xbuf_put(&s->example, later->example.data, later->example.end);
	}
	s->count += later->count;
}

void
skipped_values_warn(const struct skipped_values *s, const char *option,
    const char *argument, enum amount_kind wanted, bool is_final)
{
	const char *noun = wanted == AMOUNT_DURATION ? "duration" : "number";
	const char *remedy = s->kind != wanted ?
	    remedies[s->kind] :
	    "its length or exponent is beyond the limits in bk-query(7)";
	const char *example = s->example.end > 0 ? (char *)s->example.data : "";

	if (s->count == 0)
		return;
	if (is_final)
		bk_log(BK_LOG_WARNING,
		    "--%s '%s': skipped %" PRId64
		    " %s whose value is not a %s, such as '%.*s'; %s",
		    option, argument, s->count,
		    s->count == 1 ? "entry" : "entries", noun,
		    (int)s->example.end, example, remedy);
	else
		bk_log(BK_LOG_WARNING,
		    "--%s '%s': skipping the entries whose value is not a %s, such as '%.*s'",
		    option, argument, noun, (int)s->example.end, example);
}

void
skipped_values_fini(struct skipped_values *s)
{
	bk_buf_fini(&s->example);
}

void
skipped_values_warn_unread(const char *option, int64_t count, const char *key)
{
	if (count > 0)
		bk_log(BK_LOG_WARNING,
		    "--%s: could not judge %" PRId64
		    " %s whose JSON is malformed, cut off or nested too deeply at or before the key '%s'; a named group of --grep can extract the value",
		    option, count, count == 1 ? "entry" : "entries", key);
}
