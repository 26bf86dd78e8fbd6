/* options.h - the command line of bk-read. */
#ifndef READ_OPTIONS_H
#define READ_OPTIONS_H

#include "bk-read/fields/unless.h"
#include "bk-read/match/matcher.h"
#include "client/walk/log_walk.h"
#include "format/print/printer.h"

/* A position of --before. select/before.c sets the members after the first. */
struct log_end {
	struct bk_entry_position at;
	/* The log to which the ledger's metadata assigns it, or -1. */
	int64_t chain_id;
	bool is_deleted; /* The ledger does not exist. */
	bool is_used;    /* A source has had the ledger, or may have had it. */
};

struct options {
	struct bk_printer printer; /* How to format each entry. */
	bool lists_fields;         /* --fields was given. */
	/* --print-period was given. Only the period and printer.json are then set. */
	bool prints_period;
	bool journal; /* Print journal entries as journalctl does. */
	/* --tally or --stats was given, and -J with it. `printer` then only has the format
	 * of -o. */
	bool tally, tally_json;
	const char *stats; /* The key of --stats, or NULL. */
	/* The key of each %{KEY} in -o, and then that of --stats. */
	struct bk_opt_list output_keys;
	int64_t every; /* The value of --every in milliseconds, or 0. */
	bool follow, follow_name, verify, recover, unconfirmed, wait, merge;
	const char *bookie; /* Read only from this bookie, unless NULL. */
	const char *cursor; /* Path of the cursor file, or NULL. */
	int64_t from, to;   /* Bounds of --range; 0 and INT64_MAX by default. */
	bool has_position;  /* --from was given. */
	struct bk_entry_position position;
	/* The earliest position of --before for each ledger, sorted by ledger. */
	struct log_end *ends;
	size_t nends;
	/* -n N: print only the last N entries. -1 if not given. */
	int64_t last;
	bool by_time; /* --since or --until was given. */
	/* The values of --since and --until in milliseconds since the epoch;
	 * INT64_MIN and INT64_MAX by default. */
	int64_t since, until;
	int64_t began; /* The time from which relative times count. */
	bool since_is_time_of_day; /* --since has no date, as in 03:00. */
	struct matcher *matcher;   /* NULL unless entries are searched. */
	struct where *where;   /* The matcher's test for --where, or NULL. */
	struct unless *unless; /* Its test for --unless, or NULL. */
	struct field_options field_options;
	int64_t context;    /* Entries to print on each side of a match. */
	bool separates;     /* A line "--" separates the groups of --context. */
	bool marks_matches; /* JSON objects show which entries match. */
	bool colours;       /* Matches are shown in colour. */
	/* With a period or a search, the number of matching entries that -n +N skips.
	 * Otherwise -n +N sets `from` instead. */
	int64_t skip;
	int64_t count;    /* Value of --count, or -1 for no limit. */
	int64_t wait_for; /* Limit of --wait in ns; see bk_opt_wait(). */
	struct bk_password password;
	bool has_password;
	struct bk_keyring *keyring; /* Decryption keys from --seal, or NULL. */
	char **sources;
	int nsources;
	const char **patterns; /* The values of --match. */
	size_t npatterns;
	struct bk_opt_list excluded; /* The values of --exclude. */
	bool several;                /* There may be more than one source. */
	bool discovers;     /* Logs that are created later are read too. */
	const char *target; /* The first operand or pattern, for messages. */
};

/* Parses the command line into *o. Exits after --help or --version, and on a
 * usage error. */
void options_parse(struct options *o, int argc, char **argv);

/* Returns true and sets *ledger_id if the operand is a ledger id, or returns false
 * if it is a log name. Exits with a usage error if it is neither. */
bool options_parse_source(const char *source, int64_t *ledger_id);

/* Returns the option that has set o->tally, for messages. */
static inline const char *
options_tally_name(const struct options *o)
{
	return (o->stats != NULL ? "--stats" : "--tally");
}

#endif
