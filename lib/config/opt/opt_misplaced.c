/* opt_misplaced.c - recognizes operands that were meant as an option or its value. */
#include "base/text/text.h"
#include "config/opt/opt_impl.h"

#include <string.h>

static bool
starts_with_dash(const char *word)
{
	/* Unicode's dashes, and the other characters that are drawn like a hyphen. */
	static const char *const dashes[] = {"-", "\u00ad", "\u02d7", "\u058a",
	    "\u05be", "\u1400", "\u1806", "\u2010", "\u2011", "\u2012",
	    "\u2013", "\u2014", "\u2015", "\u2043", "\u2053", "\u207b",
	    "\u208b", "\u2212", "\u2500", "\u2796", "\u2e17", "\u2e1a",
	    "\u2e3a", "\u2e3b", "\u2e40", "\u2e5d", "\u301c", "\u3030",
	    "\u30a0", "\u30fc", "\ufe31", "\ufe32", "\ufe58", "\ufe63",
	    "\uff0d", "\uff70", "\U00010d6e", "\U00010ead", NULL};

	for (const char *const *dash = dashes; *dash != NULL; dash++)
		if (strncmp(word, *dash, strlen(*dash)) == 0)
			return (true);
	return (false);
}

static size_t
number_length(const char *word)
{
	return (strspn(word, "0123456789."));
}

static bool
is_number(const char *word)
{
	return (*word != '\0' && word[number_length(word)] == '\0');
}

/* The parsers refuse months and years, but "6mo" is meant as a time too. */
static bool
has_number_and_unit(const char *word)
{
	size_t len = number_length(word);
	const char *why;
	int64_t n;

	return (len > 0 && !is_number(word) &&
	    (bk_parse_time(word, &n, &why) == 0 ||
		bk_parse_size(word, &n, &why) == 0 || bk_is_unit(word + len)));
}

const char *
bk_opt_resemblance(const char *previous, const char *operand)
{
	operand += bk_text_blanks(operand);
	if (starts_with_dash(operand))
		return ("an option");
	if (has_number_and_unit(operand))
		return ("a time or size");
	if (previous != NULL && is_number(previous) && bk_is_unit(operand))
		return ("the unit of a time or size");
	return (NULL);
}
