/*
 * unless.c - leaves out what --where would select with the same condition.
 *
 * An entry that lacks a condition's words is kept, so neither the index nor the scan's
 * skipping may use them. Both see only the conditions of --where.
 */
#include "bk-read/fields/unless.h"

#include "base/log/log.h"
#include "base/xalloc.h"

#include <inttypes.h>
#include <stdatomic.h>
#include <stdlib.h>

#define UNJUDGED \
	"the value is not a number or duration like the limit, or the JSON is malformed"

struct unless {
	struct bk_opt_list texts;
	const struct field_options *o;
	/* The test of --where, or NULL. A copy of the state owns it. */
	struct where *where, *own_where;
	/* All copies point to the original's flag, and set it at an entry that a condition
	 * cannot judge. Until then, unless_count() need not test any entry again. */
	atomic_bool *has_unjudged, own_has_unjudged;
	bool was_unjudged; /* The same, for the last test of this copy. */
	/* The number of such entries that were selected, and the first such condition. */
	int64_t nunjudged;
	const char *unjudged;
	struct where *conditions[]; /* Each has one of the texts. */
};

static void
unless_free(void *state)
{
	struct unless *u = state;

	for (size_t i = 0; i < u->texts.n && u->conditions[i] != NULL; i++)
		where_ops.free(u->conditions[i]);
	if (u->own_where != NULL)
		where_ops.free(u->own_where);
	free(u);
}

struct fields *
unless_fields(const struct unless *u)
{
	return (
	    where_fields(u->where != nullptr ? u->where : u->conditions[0]));
}

struct unless *
unless_new(struct bk_opt_list conditions, const struct field_options *o,
    struct where *where)
{
	struct unless *u =
	    xcalloc(1, sizeof(*u) + conditions.n * sizeof(struct where *));

	*u = (struct unless){conditions, o, .where = where,
	    .has_unjudged = &u->own_has_unjudged};
	for (size_t i = 0; i < conditions.n; i++) {
		struct bk_opt_list one = {.values = conditions.values + i,
		    .n = 1};

		if ((u->conditions[i] = where_new("unless", one, o)) == NULL) {
			unless_free(u);
			return (NULL);
		}
		if (where != nullptr || i > 0)
			fields_follow(where_fields(u->conditions[i]),
			    unless_fields(u));
	}
	return (u);
}

static void *
copy(const void *state)
{
	const struct unless *model = state;
	struct where *where = nullptr;
	struct unless *u;

	if (model->where != NULL &&
	    (where = where_ops.copy(model->where)) == NULL)
		return (NULL);
	if ((u = unless_new(model->texts, model->o, where)) != NULL) {
		u->has_unjudged = model->has_unjudged;
		u->own_where = where;
	} else if (where != NULL) {
		where_ops.free(where);
	}
	return (u);
}

static size_t
skip(void *state, struct bk_bytes text)
{
	const struct unless *u = state;

	return (u->where != NULL ? where_ops.skip(u->where, text) : 0);
}

/* Returns BK_NO_MATCH if a condition holds. The failure of another does not matter
 * then. */
static enum bk_match
test_conditions(struct unless *u, struct bk_bytes payload, bool has_run_where)
{
	enum bk_match result = BK_MATCH;

	u->was_unjudged = false;
	for (size_t i = 0; i < u->texts.n; i++) {
		enum bk_match one;

		if (u->where != nullptr ? has_run_where : i > 0)
			fields_expect_same_entry(
			    where_fields(u->conditions[i]));
		one = where_ops.test(u->conditions[i], payload);
		if (one == BK_MATCH)
			return (BK_NO_MATCH);
		if (one == BK_MATCH_FAILED)
			result = one;
		u->was_unjudged |= one == BK_MATCH_NOTED;
		if (u->was_unjudged && !*u->has_unjudged)
			*u->has_unjudged = true;
	}
	return (result);
}

/* Either option can reject an entry. If neither does, a failure or a note of --where takes
 * precedence over the result of --unless. */
static enum bk_match
test(void *state, struct bk_bytes payload)
{
	struct unless *u = state;
	enum bk_match where =
	    u->where != NULL ? where_ops.test(u->where, payload) : BK_MATCH;
	enum bk_match own = where != BK_NO_MATCH ?
	    test_conditions(u, payload, true) :
	    BK_NO_MATCH;

	return (own == BK_NO_MATCH || where == BK_MATCH ? own : where);
}

const struct bk_sieve_ops unless_ops = {copy, unless_free, skip, test};

const char *
unless_key(const struct unless *u, size_t condition)
{
	return (where_condition(u->conditions[condition], 0)->key);
}

bool
unless_excludes(struct unless *u, struct bk_bytes payload)
{
	return (test_conditions(u, payload, false) == BK_NO_MATCH);
}

const char *
unless_explain(struct unless *u, struct bk_bytes payload)
{
	const char *why = NULL;

	for (size_t i = 0; i < u->texts.n && why == NULL; i++)
		why = where_explain(u->conditions[i], payload);
	return (why);
}

bool
unless_was_unjudged(const struct unless *u)
{
	return (u->was_unjudged);
}

void
unless_count(struct unless *u, struct bk_bytes payload, bool warns)
{
	for (size_t i = 0; *u->has_unjudged && i < u->texts.n; i++) {
		if (where_ops.test(u->conditions[i], payload) != BK_MATCH_NOTED)
			continue;
		if (u->nunjudged++ > 0)
			return;
		u->unjudged = u->texts.values[i];
		if (warns)
			bk_log(BK_LOG_WARNING,
			    "--unless '%s': keeping the entries that it cannot judge, because " UNJUDGED,
			    u->unjudged);
		return;
	}
}

void
unless_report(const struct unless *u)
{
	if (u->nunjudged > 0)
		bk_log(BK_LOG_WARNING,
		    "--unless: kept %" PRId64
		    " %s that a condition such as '%s' could not judge, because " UNJUDGED,
		    u->nunjudged, u->nunjudged == 1 ? "entry" : "entries",
		    u->unjudged);
}
