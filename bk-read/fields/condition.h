/* condition.h - one condition of --where or --unless, such as status>=500. */
#ifndef READ_CONDITION_H
#define READ_CONDITION_H

#include "bk-read/fields/number.h"
#include "bk-read/match/expression.h"
#include "client/ledger/reader/reader.h"

enum comparison { COMPARES_TEXT, COMPARES_NUMBER, COMPARES_PATTERN };

struct condition {
	const char *option, *text; /* The option's name and value. */
	char *key;
	enum comparison kind;
	/* A mask of the outcomes of the comparison for which the condition holds. */
	unsigned accepts;
	bool ignore_case, is_quoted;
	struct bk_bytes value; /* It is allocated, and followed by a NUL. */
	struct amount limit;
	/* The pattern, or a text that is compared by Unicode's rules for case. */
	struct expression expression;
};

/* Exits with a usage error if the text is invalid. Returns false when out of memory. */
bool condition_init(struct condition *c, const char *option, const char *text,
    bool ignore_case);
void condition_fini(struct condition *c);
/* Returns whether the operator is "=". */
bool condition_is_equality(const struct condition *c);
/* Returns whether the operator is "!=" or "!~". */
bool condition_is_negation(const struct condition *c);
/* Returns BK_MATCH_NOTED for a value that is not an amount of the limit's kind. After
 * BK_MATCH_FAILED, the reason is in *failure. */
enum bk_match condition_test(struct condition *c, struct bk_bytes value,
    const char **failure);

#endif
