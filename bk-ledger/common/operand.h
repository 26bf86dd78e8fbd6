/* operand.h - parses operands that are either a ledger id or a log name. */
#ifndef LEDGER_OPERAND_H
#define LEDGER_OPERAND_H

#include <stdbool.h>
#include <stdint.h>

struct operand {
	const char *text; /* The operand as typed. */
	bool is_name;
	int64_t ledger_id; /* Used only if is_name is false. */
};

/* Return false if text is neither a ledger id nor a valid log name. */
bool operand_parse(const char *text, struct operand *t);

/* Like operand_parse(), but exit with a usage error for an invalid operand. */
struct operand operand_require(const char *operand);

/* Exit with a usage error unless all n operands are log names. */
void operand_require_names(char **operands, int n);

#endif
