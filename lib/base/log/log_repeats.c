/* log_repeats.c - counts similar log lines, and writes their summaries. */
#include "base/log/log_repeats.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* Return the FNV-1a hash of the words that contain no digit. */
static uint64_t
hash_line(const char *line)
{
	uint64_t hash = UINT64_C(0xcbf29ce484222325);

	while (*(line += strspn(line, " ")) != '\0') {
		size_t len = strcspn(line, " ");
		bool counts = strcspn(line, "0123456789 ") == len;

		for (size_t i = 0; counts && i < len; i++)
			hash = (hash ^ (unsigned char)line[i]) *
			    UINT64_C(0x100000001b3);
		line += len;
	}
	return (hash);
}

static void
summarize(struct log_repeats *r, struct log_kind *k, int64_t now)
{
	char line[LOG_LINE_MAX + 1];

	if (k->pending == 0)
		return;
	(void)snprintf(line, sizeof(line),
	    "%.940s (%" PRIu64 " similar messages suppressed)", k->latest,
	    k->pending - 1);
	r->write(r->arg, k->severity, k->pending > 1 ? line : k->latest);
	k->pending = 0;
	k->written = now;
}

/* Return the record of a kind of line. A new one replaces the record that was
 * used least recently, so an error can be written too often but is never lost. */
static struct log_kind *
find_kind(struct log_repeats *r, uint64_t hash, int64_t now)
{
	struct log_kind *oldest = &r->kinds[0];

	for (struct log_kind *k = r->kinds; k < r->kinds + LOG_KINDS; k++) {
		if (k->hash == hash)
			return (k);
		if (k->seen < oldest->seen ||
		    (k->seen == oldest->seen && k->burst < oldest->burst))
			oldest = k;
	}
	summarize(r, oldest, now);
	oldest->hash = hash;
	oldest->burst = 0;
	return (oldest);
}

bool
bk_log_repeats_admit(struct log_repeats *r, enum bk_severity severity,
    const char *line, int64_t now)
{
	struct log_kind *k = find_kind(r, hash_line(line), now);

	if (now - k->seen >= LOG_PERIOD) {
		summarize(r, k, now);
		k->burst = 0;
	}
	k->seen = now;
	if (k->burst < LOG_BURST) {
		k->burst++;
		k->written = now;
		return (true);
	}
	k->pending++;
	k->severity = severity;
	(void)snprintf(k->latest, sizeof(k->latest), "%s", line);
	return (false);
}

bool
bk_log_repeats_flush(struct log_repeats *r, int64_t now, bool all)
{
	bool remain = false;

	for (struct log_kind *k = r->kinds; k < r->kinds + LOG_KINDS; k++) {
		if (all || now - k->written >= LOG_PERIOD)
			summarize(r, k, now);
		remain |= k->pending > 0;
	}
	return (remain);
}
