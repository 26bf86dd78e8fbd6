/*
 * properties.c - the rules for the custom metadata of ledgers.
 *
 * Readers and retention trust several keys, some of which describe earlier ledgers. The
 * gate computes or corrects those instead of comparing them, because an honest writer may
 * have computed them from metadata that has changed since.
 */
#include "bk-bookied/bk-gate/rules/rules_impl.h"

#include "base/os/clock.h"
#include "client/ledger/outliers.h"
#include "client/ledger/parked.h"
#include "client/ledger/recovery/recover.h"
#include "client/name/earlier.h"
#include "client/name/previous_end.h"
#include "client/name/shipper_state.h"
#include "crypto/encrypt.h"
#include "meta/ledger/closing_time.h"

#include <fnmatch.h>
#include <stddef.h>

/* When a writer may set, change or remove a key. */
enum freedom { NEVER, AT_CREATION, UNTIL_CLOSED, ALWAYS, SET_BY_GATE };

static const struct {
	const char *pattern;
	enum freedom freedom;
} properties[] = {
    {BK_NAME_KEY, AT_CREATION},
    {BK_CHAIN_KEY, AT_CREATION},
    {BK_LAG_KEY, AT_CREATION},
    {BK_LAG_CHAIN_KEY, AT_CREATION},
    {BK_RUN_KEY, AT_CREATION},
    {BK_STREAM_KEY, AT_CREATION},
    {BK_ENCRYPT_MARK, AT_CREATION},
    {BK_ENCRYPT_MARK ".key", UNTIL_CLOSED},
    {BK_LINE_TIMES_KEY, UNTIL_CLOSED},
    {BK_CLAIM_KEY, UNTIL_CLOSED},
    {BK_CLOSE_KEY, UNTIL_CLOSED},
    {BK_STOP_KEY, UNTIL_CLOSED},
    {BK_JOURNAL_KEY "*", UNTIL_CLOSED},
    {BK_SAVED_LINES_KEY, UNTIL_CLOSED},
    {BK_SOURCE_KEY, UNTIL_CLOSED},
    {BK_FILE_KEY_PREFIX "*", ALWAYS},
    {BK_POSITIONS_KEY, ALWAYS},
    {BK_EARLIER_KEY, SET_BY_GATE},
    {BK_PREVIOUS_END_KEY, SET_BY_GATE},
    {BK_CREATED_AT_KEY, SET_BY_GATE},
    {BK_EMPTY_KEY, SET_BY_GATE},
    {BK_EMPTY_AFTER_KEY, SET_BY_GATE},
    {BK_TIMES_KEY, SET_BY_GATE},
    {BK_OUTLIERS_KEY, SET_BY_GATE},
    {BK_PARKED_KEY, SET_BY_GATE},
    {BK_CLOSED_AT_KEY, SET_BY_GATE},
};

static enum freedom
freedom_of(const char *key)
{
	for (size_t i = 0; i < sizeof(properties) / sizeof(*properties); i++)
		if (fnmatch(properties[i].pattern, key, 0) == 0)
			return (properties[i].freedom);
	return (NEVER);
}

static bool
is_new(const struct ledger_write *w)
{
	return (w->stored.nfragments == 0);
}

static enum bk_status
take_property(struct check *k, struct ledger_write *w, const char *key)
{
	const struct bk_custom *old = bk_ledger_meta_custom(&w->stored, key);
	const struct bk_custom *asked = bk_ledger_meta_custom(&w->asked, key);
	enum freedom freedom = freedom_of(key), needed = UNTIL_CLOSED;

	if (freedom == SET_BY_GATE ||
	    (old != NULL && asked != NULL &&
		bk_bytes_equal((struct bk_bytes){old->value, old->len},
		    (struct bk_bytes){asked->value, asked->len})))
		return (BK_OK);
	if (is_new(w))
		needed = AT_CREATION;
	else if (w->stored.state == BK_LEDGER_CLOSED)
		needed = ALWAYS;
	if (freedom < needed)
		return (rules_refuse(k, "set this property of a ledger"));
	if (asked == NULL)
		bk_ledger_meta_remove_custom(&w->next, key);
	else if (bk_ledger_meta_set_custom(&w->next, key, asked->value,
		     asked->len) != 0)
		return (BK_ENOMEM);
	return (BK_OK);
}

enum bk_status
rules_take_properties(struct check *k, struct ledger_write *w)
{
	enum bk_status status = BK_OK;

	/* Without this key, readers assume that no entry precedes the ledger's creation. */
	if (!is_new(w) &&
	    bk_ledger_has_line_times(&w->stored) !=
		bk_ledger_has_line_times(&w->asked))
		return (
		    rules_refuse(k, "change the source of a ledger's times"));
	for (size_t i = 0; status == BK_OK && i < w->stored.ncustom; i++)
		status = take_property(k, w, w->stored.custom[i].key);
	for (size_t i = 0; status == BK_OK && i < w->asked.ncustom; i++)
		status = take_property(k, w, w->asked.custom[i].key);
	return (status);
}

enum bk_status
rules_describe_earlier(struct check *k, struct ledger_write *w,
    const struct bk_chain_snapshot *at)
{
	int64_t last = bk_chain_last_ledger(at);
	struct bk_ledger_meta previous;
	enum bk_status status;

	if (last == -1)
		return (BK_OK);
	if (bk_ledger_meta_set_number(&w->next, BK_CREATED_AT_KEY,
		bk_wall_ms()) != 0)
		return (BK_ENOMEM);
	status = bk_ledger_read(k->tree, last, BK_NO_WATCH, &previous, NULL);
	if (status == BK_OK && previous.state == BK_LEDGER_CLOSED) {
		bk_previous_end_set(&w->next, last, &previous);
		bk_earlier_set(&w->next, at, &previous);
	}
	bk_ledger_meta_fini(&previous);
	return (status == BK_ENOLEDGER ? BK_OK : status);
}

int64_t
rules_predecessor(const struct bk_ledger_meta *m)
{
	size_t n = offsetof(struct bk_earlier, order) / sizeof(int64_t);
	struct bk_earlier e = {.previous_id = -1};

	(void)bk_ledger_numbers_get(m, BK_EARLIER_KEY, &e, n);
	return (e.previous_id);
}
