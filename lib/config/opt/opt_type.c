/* opt_type.c - the table of the types of option values and operands. */
#include "config/opt/opt_type.h"

#include "config/opt/complete.h"

#include <string.h>

static const struct bk_opt_type types[] = {
    {"ACTION", 0, 0, "init|protect|restored|moved|destroy|dismiss|set"},
    {"BOOKIE", 0, BK_COMPLETE_BOOKIES, NULL},
    {"DIR", BK_TYPE_PATH, BK_COMPLETE_FOLDERS, NULL},
    {"FILE", BK_TYPE_PATH, BK_COMPLETE_FILES, NULL},
    {"GLOB", BK_TYPE_PATH | BK_TYPE_GLOB, BK_COMPLETE_FILES, NULL},
    {"LEDGER", BK_TYPE_OPERAND, BK_COMPLETE_LEDGERS, NULL},
    {"MIN[,MAX]", BK_TYPE_TIME, 0, NULL},
    {"FRAMING", 0, 0, "auto|lines|octets"},
    {"MODE", 0, 0, "read|sync|write|none"},
    {"N[,BYTES]", BK_TYPE_PAIR, 0, NULL},
    {"NAME", BK_TYPE_OPERAND, BK_COMPLETE_NAMES, NULL},
    {"PATTERN", BK_TYPE_SELECTS, BK_COMPLETE_NAMES | BK_COMPLETE_TOPICS, NULL},
    {"RULE", BK_TYPE_SIZE | BK_TYPE_TIME | BK_TYPE_RETENTION, 0, NULL},
    {"SIZE", BK_TYPE_SIZE, 0, NULL},
    {"TIME", BK_TYPE_TIME, 0, NULL},
    {"TOPIC", 0, BK_COMPLETE_TOPICS, NULL},
    {"WHEN", BK_TYPE_DATE, 0, "now|today|yesterday"},
};

const struct bk_opt_type *
bk_opt_type(const char *name)
{
	static const struct bk_opt_type plain = {.name = ""};

	for (size_t i = 0; name != NULL && i < sizeof(types) / sizeof(*types);
	     i++)
		if (strcmp(name, types[i].name) == 0)
			return (&types[i]);
	return (&plain);
}

bool
bk_opt_type_has(const char *name, unsigned traits)
{
	return ((bk_opt_type(name)->traits & traits) != 0);
}

bool
bk_opt_operand_type(const char *usage, int n, char word[BK_TYPE_NAME_MAX])
{
	const char *at = usage;
	bool repeats = false;
	size_t len, k;

	for (;; at += len) {
		at += strspn(at, " ");
		len = strcspn(at, " ");
		if (len == 0 || *at == '|')
			return (repeats);
		if (strncmp(at, "[-", 2) == 0 ||
		    strncmp(at, "[OPTION", 7) == 0) {
			at += strcspn(at, "]");
			len = strcspn(at, " ");
			continue;
		}
		for (size_t i = k = 0; i < len && k < BK_TYPE_NAME_MAX - 1; i++)
			if (strchr("[].", at[i]) == NULL)
				word[k++] = at[i];
		word[k] = '\0';
		repeats = memmem(at, len, "...", 3) != NULL;
		if (n-- == 0)
			return (true);
	}
}
