/* ledger_times.c - encodes and decodes the summary of a ledger's timestamps. */
#include "client/ledger/ledger_times.h"

#include "meta/chain/chain.h"
#include "meta/ledger/tree.h"

#include <inttypes.h>
#include <string.h>
#include <sys/param.h>

#define DIGITS_MAX 19

/* The numbers of BK_TIMES_KEY. Only a lagged ledger has the last one. */
enum { LOWEST, HIGHEST, ASCENDING, LAG, NUMBERS };

size_t
bk_ledger_numbers_get(const struct bk_ledger_meta *m, const char *key,
    void *numbers, size_t max)
{
	const struct bk_custom *c = bk_ledger_meta_custom(m, key);
	size_t n = 0;

	for (size_t at = 0; c != NULL && at < c->len && n < max; at++, n++) {
		char word[DIGITS_MAX + 2] = "";
		int64_t value;

		for (size_t i = 0;
		     at < c->len && c->value[at] != ' ' && i <= DIGITS_MAX; i++)
			word[i] = (char)c->value[at++];
		if ((value = bk_digits_value(word)) < 0)
			break;
		memcpy((char *)numbers + n * sizeof(value), &value,
		    sizeof(value));
	}
	return (n);
}

int
bk_ledger_numbers_set(struct bk_ledger_meta *m, const char *key,
    const void *numbers, size_t n)
{
	struct bk_buf text = {0};
	int failed = 0;

	for (size_t i = 0; i < n; i++) {
		int64_t value;

		memcpy(&value, (const char *)numbers + i * sizeof(value),
		    sizeof(value));
		failed |= bk_buf_printf(&text, "%" PRId64 " ", value);
	}
	if (failed == 0)
		failed = bk_ledger_meta_set_custom(m, key, bk_buf_head(&text),
		    bk_buf_len(&text) - 1);
	bk_buf_fini(&text);
	return (failed);
}

bool
bk_ledger_times_get(const struct bk_ledger_meta *m, struct bk_ledger_times *t)
{
	int64_t v[NUMBERS] = {0};
	bool is_valid = m->state == BK_LEDGER_CLOSED &&
	    bk_ledger_numbers_get(m, BK_TIMES_KEY, v, NUMBERS) >= LAG &&
	    v[HIGHEST] >= v[LOWEST];

	*t = (struct bk_ledger_times){0};
	if (is_valid)
		*t = (struct bk_ledger_times){v[LOWEST], v[HIGHEST],
		    v[ASCENDING], v[LAG]};
	return (is_valid);
}

int
bk_ledger_times_set(struct bk_ledger_meta *m, const struct bk_ledger_times *t)
{
	const int64_t v[NUMBERS] = {t->min_ms, t->max_ms, t->ascending,
	    t->lag_ms};

	return (bk_ledger_numbers_set(m, BK_TIMES_KEY, v,
	    bk_ledger_is_lagged(m) ? NUMBERS : LAG));
}

/* The writer of a named log starts a new ledger when its clock is set back. */
bool
bk_ledger_times_ascend(const struct bk_ledger_meta *m)
{
	struct bk_ledger_times t;

	return (bk_ledger_meta_custom(m, BK_CHAIN_KEY) != NULL ||
	    (bk_ledger_times_get(m, &t) && t.ascending > 0));
}

bool
bk_ledger_has_line_times(const struct bk_ledger_meta *m)
{
	return (bk_ledger_meta_custom(m, BK_LINE_TIMES_KEY) != NULL);
}

int
bk_ledger_mark_line_times(struct bk_ledger_meta *m, int64_t closed_ms)
{
	return (bk_ledger_meta_set_number(m, BK_LINE_TIMES_KEY, closed_ms));
}

int
bk_ledger_declare_lag(struct bk_ledger_meta *m, int64_t lag_ms)
{
	return (
	    bk_ledger_meta_set_number(m, BK_LAG_KEY, MIN(lag_ms, BK_LAG_MAX)));
}

/* A damaged value promises no order. */
int64_t
bk_ledger_declared_lag(const struct bk_ledger_meta *m)
{
	int64_t lag_ms = bk_ledger_meta_number(m, BK_LAG_KEY);

	if (!bk_ledger_is_lagged(m))
		return (0);
	return (lag_ms > 0 ? MIN(lag_ms, BK_LAG_MAX) : BK_LAG_MAX);
}

int64_t
bk_ledger_lag(const struct bk_ledger_meta *m)
{
	int64_t declared = bk_ledger_declared_lag(m);
	struct bk_ledger_times t;

	if (bk_ledger_times_get(m, &t) && t.ascending > 0)
		return (0);
	return (t.lag_ms > 0 ? MIN(t.lag_ms, declared) : declared);
}

int64_t
bk_ledger_stored_ms(const struct bk_ledger_meta *m)
{
	int64_t closed_ms = bk_ledger_meta_number(m, BK_LINE_TIMES_KEY);
	struct bk_ledger_times t;

	if (bk_ledger_has_line_times(m))
		return (closed_ms > 0 ? closed_ms : -1);
	return (bk_ledger_times_get(m, &t) ? t.max_ms : -1);
}
