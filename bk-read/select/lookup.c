/* lookup.c - connects the word index to the choice of ranges. */
#include "bk-read/select/lookup.h"

#include "base/log/log.h"
#include "base/os/clock.h"
#include "bk-read/index/index_search.h"
#include "client/index/index_format.h"

#include <unistd.h>

#define SLOW_SEARCH (500 * BK_MS)

static enum bk_status
look_up(void *index, struct bk_named_log_ledger ledger,
    const struct bk_ledger_meta *meta, struct bk_runs *candidates)
{
	return (index_search_ledger(index, ledger, meta, candidates));
}

static bool
rules_out(void *index, struct bk_named_log_ledger ledger)
{
	return (index_search_rules_out(index, ledger));
}

void
lookup_begin(struct selection *s, struct bk_log_ranges *p)
{
	const struct bk_walk *w = s->walk;
	struct index_query query = {.client = w->client,
	    .epoch_cache = s->o->follow ? NULL : &s->run->epoch_cache,
	    .password = w->password,
	    .keyring = w->keyring};

	if (s->o->matcher == NULL || w->chain == NULL || w->bookie != NULL)
		return;
	/* The index has only the stored words, and --journal also matches decoded ones. */
	if (s->o->journal)
		return;
	query.chain_id = bk_named_log_reader_chain(w->chain)->id;
	query.name_stat = *bk_named_log_reader_stat(w->chain);
	query.texts = matcher_texts(s->o->matcher, &query.ntexts);
	query.any = matcher_accepts_any(s->o->matcher);
	if (s->o->where != NULL)
		where_narrow(s->o->where, &query);
	if (s->index == NULL && query.ntexts + query.nalso > 0)
		s->index = index_search_new(&query);
	if (s->index != NULL && !index_search_has_keys(s->index))
		lookup_end(s);
	p->look_up = s->index != NULL ? look_up : NULL;
	/* --range and --cursor depend on the number of entries in each ledger. */
	if (s->index != NULL && s->o->from == 0 && s->o->to == INT64_MAX &&
	    s->o->cursor == NULL)
		p->rules_out = rules_out;
	p->look_up_arg = s->index;
	if (s->run->search_began == 0)
		s->run->search_began = bk_clock_now();
}

void
lookup_advise(struct selection *s)
{
	bool by_pattern = s->source.is_matched && s->o->npatterns == 1;
	bool helps_where = s->o->where != NULL && where_uses_index(s->o->where);

	if (s->index == NULL || s->o->follow || s->run->suggested_index ||
	    bk_clock_now() - s->run->search_began < SLOW_SEARCH ||
	    index_search_unindexed(s->index) < BK_INDEX_MIN_BYTES ||
	    !isatty(STDERR_FILENO))
		return;
	s->run->suggested_index = true;
	reading_drain(&s->reading);
	bk_log(BK_LOG_WARNING,
	    "%s: to make %s faster, run: bk-ledger index %s%s%s%s",
	    s->source.name, helps_where ? "--where" : "--find",
	    s->o->keyring != NULL ? "--seal FILE " : "",
	    by_pattern ? "--match '" : "",
	    by_pattern ? s->o->patterns[0] : s->source.name,
	    by_pattern ? "'" : "");
}

void
lookup_end(struct selection *s)
{
	index_search_free(s->index);
	s->index = NULL;
}
