/* opt_misplaced.c - recognizes operands that were meant as an option or its value. */
#include "base/text/text.h"
#include "config/opt/opt_impl.h"

#include <string.h>

static bool
starts_with_dash(const char *word)
{
	/* Unicode's dashes, and the other characters that are drawn like a hyphen. */
	static const char *const dashes[] = {"-", u8"\u00ad", u8"\u02d7",
	    u8"\u058a", u8"\u05be", u8"\u1400", u8"\u1806", u8"\u2010",
	    u8"\u2011", u8"\u2012", u8"\u2013", u8"\u2014", u8"\u2015",
	    u8"\u2043", u8"\u2053", u8"\u207b", u8"\u208b", u8"\u2212",
	    u8"\u2500", u8"\u2796", u8"\u2e17", u8"\u2e1a", u8"\u2e3a",
	    u8"\u2e3b", u8"\u2e40", u8"\u2e5d", u8"\u301c", u8"\u3030",
	    u8"\u30a0", u8"\u30fc", u8"\ufe31", u8"\ufe32", u8"\ufe58",
	    u8"\ufe63", u8"\uff0d", u8"\uff70", u8"\U00010d6e", u8"\U00010ead",
	    NULL};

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
		bk_parse_size(word, &n, &why) == 0 ||
		bk_opt_is_unit(word + len)));
}

const char *
bk_opt_resemblance(const char *previous, const char *operand)
{
	operand += bk_text_blanks(operand);
	if (starts_with_dash(operand))
		return ("an option");
	if (has_number_and_unit(operand))
		return ("a time or size");
	if (previous != NULL && is_number(previous) && bk_opt_is_unit(operand))
		return ("the unit of a time or size");
	return (NULL);
}
