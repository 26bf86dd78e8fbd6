/*
 * topics_prefs.c - stores each distinct value of subscription preferences once.
 * The code calls such a value a "kind". Each has a 16-bit number, which is what
 * struct sub stores. Number 0 means no preferences and has no reference count.
 */
#include "hub-relay/subscriptions/topics_impl.h"

#include "base/xalloc.h"

#include <stdlib.h>

static struct bk_bytes
text_of(const void *owner, uint32_t kind)
{
	const struct topics *t = owner;

	return (intern_text(t->names, t->kinds[kind].name));
}

void
topics_init_prefs(struct topics *t, const uint8_t key[16])
{
	table_init(&t->kinds_table, 1, key, text_of, t);
}

void
topics_free_prefs(struct topics *t)
{
	table_fini(&t->kinds_table);
	free(t->kinds);
}

/* Double the array of distinct preference values, and add the new elements to
 * the free list. */
static int
grow(struct topics *t)
{
	uint32_t n = t->nkinds == 0 ? 4 : t->nkinds * 2;
	struct prefs_kind *grown;

	if (n > PREFS_MAX)
		return (-1);
	grown = xrealloc(t->kinds, n * sizeof(*grown));
	for (uint32_t i = n - 1; i >= t->nkinds && i > 0; i--) {
		grown[i] = (struct prefs_kind){.name = t->free_kind};
		t->free_kind = i;
	}
	t->kinds = grown;
	t->nkinds = n;
	return (0);
}

static int32_t
add(struct topics *t, struct bk_bytes prefs)
{
	uint32_t kind, next, name;

	if (t->free_kind == 0 && grow(t) == -1)
		return (-1);
	name = intern_string(t->names, prefs);
	kind = t->free_kind;
	next = t->kinds[kind].name;
	t->kinds[kind] = (struct prefs_kind){.name = name, .uses = 1};
	table_add(&t->kinds_table, prefs, kind);
	t->free_kind = next;
	return ((int32_t)kind);
}

int32_t
topics_prefs_intern(struct topics *t, struct bk_bytes prefs)
{
	uint32_t kind;

	if (prefs.len == 0)
		return (0);
	kind = table_find(&t->kinds_table, prefs);
	if (kind == TABLE_NONE)
		return (add(t, prefs));
	t->kinds[kind].uses++;
	return ((int32_t)kind);
}

void
topics_prefs_ref(struct topics *t, uint16_t prefs)
{
	if (prefs != 0)
		t->kinds[prefs].uses++;
}

void
topics_prefs_unref(struct topics *t, uint16_t prefs)
{
	struct prefs_kind *k;

	if (prefs == 0)
		return;
	k = &t->kinds[prefs];
	if (--k->uses > 0)
		return;
	table_remove(&t->kinds_table, intern_text(t->names, k->name), prefs);
	intern_unref(t->names, k->name);
	k->name = t->free_kind;
	t->free_kind = prefs;
}

int
topics_set_prefs(struct topics *t, struct sub *s, struct bk_bytes prefs)
{
	int32_t kind = topics_prefs_intern(t, prefs);

	if (kind == -1)
		return (-1);
	topics_prefs_unref(t, s->prefs);
	s->prefs = (uint16_t)kind;
	return (0);
}

struct bk_bytes
topics_prefs(const struct topics *t, const struct sub *s)
{
	struct bk_bytes none = {0};

	return (s->prefs == 0 ? none : text_of(t, s->prefs));
}

struct bk_hub_prefs
topics_decode_prefs(const struct topics *t, uint16_t prefs)
{
	struct bk_hub_prefs p;

	if (prefs == 0 || bk_hub_prefs_decode(text_of(t, prefs), &p) != BK_OK)
		return ((struct bk_hub_prefs){0});
	return (p);
}

uint32_t
topics_next_prefs(const struct topics *t, uint16_t *prefs)
{
	for (uint32_t kind = *prefs + 1U; kind < t->nkinds; kind++)
		if (t->kinds[kind].uses > 0) {
			*prefs = (uint16_t)kind;
			return (t->kinds[kind].uses);
		}
	return (0);
}
