/*
 * pairs.c - finds the key=value pairs of a line, and the JSON objects between and in them.
 *
 * The take_*() functions read what begins at `p`, and return the position after it.
 */
#include "bk-read/fields/fields_impl.h"

#include "base/text/prefix.h"
#include "bk-read/fields/priority.h"

#include <ctype.h>

#ifdef __SSE2__
#include <emmintrin.h>
#endif

/* auditd puts this between a record and its translated fields. */
#define GROUP_SEPARATOR '\035'

enum byte_class { ORDINARY, EQUALS, BLANK, QUOTE, APOSTROPHE, OPENER, CLOSER };

static const uint8_t classes[UINT8_MAX + 1] = {[' '] = BLANK,
    ['\t'] = BLANK,
    [GROUP_SEPARATOR] = BLANK,
    ['='] = EQUALS,
    ['"'] = QUOTE,
    ['\''] = APOSTROPHE,
    ['('] = OPENER,
    ['['] = OPENER,
    ['{'] = OPENER,
    ['<'] = OPENER,
    [')'] = CLOSER,
    [']'] = CLOSER,
    ['}'] = CLOSER,
    ['>'] = CLOSER};

struct scan {
	struct fields *f;
	const uint8_t *end;
	/* An unquoted value that reaches `end` continues up to here. */
	const uint8_t *value_end;
	enum rank rank;
	bool has_pairs;
	bool
	    is_bracketed; /* A key has followed a bracket that is still open. */
	bool is_quoted;   /* The text is the inside of single quotes. */
	bool lacks_quote; /* No further double quote is closed. */
	/* The scan is in an object that is never closed, where a further object is only a part.
	 * In a cut line, an unclosed string extends to the end. */
	bool is_in_object, is_cut;
};

static void scan_text(struct scan *s, const uint8_t *p);

static inline const uint8_t *
skip_ordinary(const uint8_t *p, const uint8_t *end)
{
	while (p < end && classes[*p] == ORDINARY)
		p++;
	return (p);
}

/* Skips bytes that are ordinary or "=", though not always all of them. */
static inline const uint8_t *
skip_plain(const uint8_t *p, const uint8_t *end)
{
#ifdef __SSE2__
	typedef uint8_t byte_vector __attribute__((vector_size(16)));

	for (byte_vector v; end - p >= (ptrdiff_t)sizeof(v); p += sizeof(v)) {
		int mask;

		memcpy(&v, p, sizeof(v));
		/* The last two tests find the angle brackets, and the square and curly ones. */
		mask = _mm_movemask_epi8((__m128i)((v <= ')') |
		    ((v | 2) == '>') | ((v | 0x20) - '{' <= 2)));
		if (mask != 0)
			return (p + (unsigned)__builtin_ctz((unsigned)mask));
	}
#endif
	while (p < end && classes[*p] <= EQUALS)
		p++;
	return (p);
}

/* Skips the plain words and pairs from `p` on that cannot begin with a wanted key. Most pairs
 * of a line are skipped here. */
static inline const uint8_t *
skip_unwanted(const struct scan *s, const uint8_t *p)
{
	const uint8_t *end = s->end, *next;

	while (p < end && !s->f->initials[*p]) {
		if ((next = skip_plain(p, end)) == end)
			return (end);
		if (*next == '"' && next[-1] == '=') {
			next = bk_json_string_end(next, end);
			next += next < end;
		}
		if (next == end || *next != ' ')
			break;
		p = next + 1;
	}
	return (p);
}

static inline void
offer_pair(const struct scan *s, struct bk_bytes name, enum spelling spelling,
    struct bk_bytes value)
{
	enum rank rank = s->is_bracketed ? RANK_INNER_PAIR : s->rank;
	struct fields *f = s->f;

	if (!may_be_wanted(f, name))
		return;
	for (struct key *k = f->keys; k < f->keys + f->n; k++)
		if (bk_bytes_equal(name, k->name))
			offer(k, rank, spelling, value);
	watch(f, name);
}

static inline bool
is_object(const struct scan *s, const uint8_t *p)
{
	return (*p == '{' && !s->is_in_object && json_begins_object(p, s->end));
}

static bool
follows_access_line(const struct scan *s, const uint8_t *p)
{
	struct bk_bytes values[ACCESS_FIELDS];

	return (access_line_split(between(s->f->line.data, p), 0, values));
}

/* `pair` is the key whose value is the object, or empty. If the object is never closed, the
 * scan continues after its last complete member: a program may have shortened it. */
static const uint8_t *
take_object(struct scan *s, const uint8_t *p, struct bk_bytes pair)
{
	bool follows_key = p > s->f->line.data && p[-1] == '=', is_last;
	const uint8_t *end;
	const struct object *o = json_object_scan(s->f, between(p, s->end));
	bool is_final;

	end = o->scan.flaw == NULL ? o->scan.at : bk_json_object_end(o->text);
	is_last =
	    end != NULL ? skip_blanks(end, s->end) == s->end : !s->has_pairs;
	is_final = is_last && !follows_key && !s->is_quoted &&
	    (end != NULL || !follows_access_line(s, p));
	json_object_offer(s->f, o, is_final ? RANK_FINAL_OBJECT : RANK_OBJECT,
	    pair);
	if (end != NULL)
		return (end);
	scan_text(&(struct scan){s->f, s->end, s->end, RANK_INNER_PAIR,
		      .is_quoted = s->is_quoted, .is_in_object = true,
		      .is_cut = is_last},
	    o->scan.at);
	return (s->end);
}

/* Returns whether a value can end before `p`. */
static inline bool
is_boundary(const struct scan *s, const uint8_t *p)
{
	return (p == s->end || (classes[*p] != ORDINARY && *p != '=') ||
	    *p == ',' || *p == ';' || *p == ':' || *p == '.');
}

/* Returns whether the quote at `p` ends a word, and the one at `close` opens a value, as
 * in: 5" disk="a" */
static bool
is_stray_quote(const struct scan *s, const uint8_t *p, const uint8_t *close)
{
	return (close[-1] == '=' && !is_boundary(s, close + 1) &&
	    p > s->f->line.data && (isalnum(p[-1]) || p[-1] == '\''));
}

/* Reads a quoted text that is not a value. A quote that is never closed is ordinary text, and
 * so is one that only the start of a value or of an object's first key would close. */
static const uint8_t *
take_string(struct scan *s, const uint8_t *p)
{
	const uint8_t *close =
	    s->lacks_quote ? s->end : bk_json_string_end(p, s->end);

	if (close == s->end) {
		s->lacks_quote = true;
		return (s->is_cut ? s->end : p + 1);
	}
	if (is_object(s, close - 1) || is_stray_quote(s, p, close))
		return (p + 1);
	return (close + 1);
}

/* `value` is an unquoted value so far, with all its brackets closed. Returns whether the
 * bracket after it closes something else. In -> and =>, the last byte is no bracket. */
static inline bool
is_foreign_closer(const struct scan *s, struct bk_bytes value)
{
	const uint8_t *p = value.data + value.len;

	return (is_boundary(s, p + 1) &&
	    (*p != '>' || (value.len > 0 && isalnum(p[-1]))));
}

/* Removes a final comma or semicolon, and then an unmatched quote. */
static inline struct bk_bytes
trim_value(struct bk_bytes value, const uint8_t *lone_quote)
{
	const uint8_t *end = value.data + value.len;

	end -= end > value.data && (end[-1] == ',' || end[-1] == ';');
	return (between(value.data, lone_quote == end - 1 ? lone_quote : end));
}

static inline const uint8_t *
take_unquoted(struct scan *s, const uint8_t *p, struct bk_bytes *value)
{
	const uint8_t *start = p, *lone_quote = NULL, *next;

	for (size_t depth = 0;
	     (p = skip_ordinary(p, s->end)) < s->end && classes[*p] != BLANK;
	     p = next) {
		enum byte_class class = classes[*p];

		next = p + 1;
		if (is_object(s, p)) {
			next = take_object(s, p, (struct bk_bytes){0});
		} else if (class == OPENER) {
			depth++;
		} else if (class == CLOSER && depth > 0) {
			depth--;
		} else if (class == CLOSER &&
		    is_foreign_closer(s, between(start, p))) {
			break;
		} else if (class == APOSTROPHE) {
			lone_quote = lone_quote == NULL ? p : NULL;
		} else if (class == QUOTE) {
			if (depth > 0 || p[-1] == '=' || !is_boundary(s, next))
				next = take_string(s, p);
			if (next == p + 1)
				lone_quote = p;
		}
	}
	*value = trim_value(between(start, p < s->end ? p : s->value_end),
	    lone_quote);
	return (p);
}

/* The apostrophe of "can't" closes no value. auditd's UID= directly follows a closing quote
 * if the line has lost its GROUP_SEPARATOR. */
static bool
is_closing_apostrophe(const struct scan *s, const uint8_t *p)
{
	return (*p == '\'' &&
	    (p + 1 == s->end || !(isalnum(p[1]) || p[1] > '~') ||
		bk_begins_with(between(p + 1, s->end), "UID=")));
}

/* Reads a value in single quotes, and the pairs inside it. */
static const uint8_t *
take_single_quoted(struct scan *s, const uint8_t *p, struct bk_bytes name)
{
	const uint8_t *start = ++p;
	struct scan inner;

	while (p < s->end && !is_closing_apostrophe(s, p))
		p += *p == '\\' && p + 1 < s->end ? 2 : 1;
	offer_pair(s, name, SPELLING_LOGFMT, between(start, p));
	if (!s->is_quoted) {
		inner = (struct scan){s->f, p, p, RANK_INNER_PAIR,
		    .is_quoted = true, .is_in_object = s->is_in_object};
		if (start < p && is_object(&inner, start))
			start = take_object(&inner, start, name);
		scan_text(&inner, start);
	}
	return (p + (p < s->end));
}

/* Returns the end of the JSON array at `p` if it is a whole value, and else NULL. */
static const uint8_t *
array_end(const struct scan *s, const uint8_t *p)
{
	struct bk_json_scan array = bk_json_scan(between(p, s->end));
	struct bk_json_member m;

	while (bk_json_next_lenient(&array, &m))
		;
	if (array.flaw != NULL)
		return (NULL);
	p = array.at;
	return (p == s->end || classes[*p] == BLANK || classes[*p] == CLOSER ||
		    *p == ',' || *p == ';' ?
		p :
		NULL);
}

static inline const uint8_t *
take_value(struct scan *s, const uint8_t *p, struct bk_bytes name)
{
	enum spelling spelling = SPELLING_PLAIN;
	uint8_t first = p < s->end ? *p : ' ';
	struct bk_bytes value;
	const uint8_t *end;

	/* Ruby, Perl and PHP print a member of a hash as "key"=>value, which is no pair. */
	if (first == '>' && (p[-2] == '"' || p[-2] == '\''))
		return (p);
	s->has_pairs = true;
	if (first == '\'')
		return (take_single_quoted(s, p, name));
	if (first == '"') {
		end = bk_json_string_end(p, s->end);
		value = between(p + 1, end);
		spelling = SPELLING_LOGFMT;
		end += end < s->end;
	} else if (first == '{' && is_object(s, p)) {
		value = between(p, end = take_object(s, p, name));
	} else if (first == '[' && (end = array_end(s, p)) != NULL) {
		value = between(p, end);
		spelling = SPELLING_JSON;
	} else {
		end = take_unquoted(s, p, &value);
	}
	offer_pair(s, name, spelling, value);
	return (end);
}

static struct bk_bytes
unquote_key(struct fields *f, struct bk_bytes key)
{
	if (key.len < 2 || key.data[key.len - 1] != *key.data)
		return (key);
	return (unescape(bk_json_unquote(key), &f->pair_name));
}

/* Reads the pair whose key precedes "=". */
static inline const uint8_t *
take_pair(struct scan *s, struct bk_bytes key)
{
	const uint8_t *p = key.data;

	s->is_bracketed |= p > s->f->line.data && classes[p[-1]] == OPENER;
	return (take_value(s, p + key.len + 1,
	    *p == '"' || *p == '\'' ? unquote_key(s->f, key) : key));
}

/* Returns whether a string looks like the name of a member whose object was not
 * recognized. */
static bool
is_stray_member(const struct scan *s, struct bk_bytes string)
{
	const uint8_t *p = string.data;

	if (s->is_in_object || string.len < 2 ||
	    !comes_next(p + string.len, s->end, ':'))
		return (false);
	while (p > s->f->line.data && is_blank(p[-1]))
		p--;
	return (p > s->f->line.data && p[-1] == ',');
}

/* A key begins after a blank, or after a bracket that it does not close. */
static void
scan_text(struct scan *s, const uint8_t *p)
{
	/* The start of the key, or NULL, and the one that applies after a closing bracket. */
	const uint8_t *key = p, *outer_key = p, *next;

	for (; (p = skip_ordinary(p, s->end)) < s->end; p = next) {
		enum byte_class class = classes[*p];

		next = p + 1;
		if (class == EQUALS) {
			if (key != NULL && key < p)
				next = take_pair(s, between(key, p));
			key = outer_key = NULL;
		} else if (class == BLANK) {
			if (s->has_pairs)
				next = skip_unwanted(s, next);
			key = outer_key = next;
		} else if (is_object(s, p)) {
			next = take_object(s, p, (struct bk_bytes){0});
			key = outer_key = NULL;
		} else if (class == OPENER) {
			outer_key = key;
			key = next;
		} else if (class == CLOSER) {
			key = outer_key;
			s->is_bracketed = false;
		} else if (class == QUOTE) {
			next = take_string(s, p);
			if (is_stray_member(s, between(p, next)))
				json_note_stray_member(s->f,
				    bk_json_unquote(between(p, next)));
			if (key != p || next == s->end || *next != '=')
				key = NULL;
		}
	}
}

void
pairs_read(struct fields *f, const uint8_t *limit)
{
	struct bk_bytes text = between(f->line.data, limit);

	(void)priority_take(&text);
	scan_text(&(struct scan){f, limit, f->line.data + f->line.len,
		      .rank = RANK_PAIR},
	    text.data);
}
