/*
 * row.h - prints the rows of --inspect, as tab-separated values or as one JSON
 * object per line. Unlike the tables of bk-ledger/common/command/rows.h, each row has its
 * own set of fields, which may include booleans.
 */
#ifndef BOOKIE_ROW_H
#define BOOKIE_ROW_H

#include "format/json.h"

/* The state of a row printer. Initialize `is_json`, and zero the other fields.
 * Each function does nothing if `r` is NULL. */
struct row {
	bool is_json;
	struct bk_json json;
	struct bk_buf line; /* The JSON row being built. */
};

/* Print a row by calling row_begin(), one function per field, and row_end(). */
void row_begin(struct row *r, const char *kind);
void row_int(struct row *r, const char *name, int64_t value);
void row_text(struct row *r, const char *name, const char *value);
void row_flag(struct row *r, const char *name, bool value);
void row_end(struct row *r);

#endif
