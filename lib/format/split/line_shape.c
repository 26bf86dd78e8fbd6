/* line_shape.c - recognizes the parts of stack traces, requests and JSON objects. */
#include "format/split/line_shape.h"

#include "base/text/prefix.h"
#include "format/json_scan.h"
#include "format/time/time_syntax.h"

#include <string.h>

/* Go pads the name of a register to this width. */
#define REGISTER_WIDTH 7

/* The fixed beginnings of lines in the traces of Java, Python, Go, Rust, Node.js and PHP. */
static const struct {
	const char *text;
	enum bk_line_shape shape;
} prefixes[] = {{"java.", BK_LINE_SURE_HEAD},
    {"Caused by: ", BK_LINE_SURE_HEAD}, {"SEVERE: ", BK_LINE_HEAD},
    {"Traceback (most recent", BK_LINE_SURE_HEAD},
    {"During handling of the above exception", BK_LINE_CHAIN},
    {"The above exception was the direct cause", BK_LINE_CHAIN},
    /* The asyncio module of Python prints these before a trace. */
    {"future: <", BK_LINE_HEAD}, {"handle: <", BK_LINE_HEAD},
    {"protocol: <", BK_LINE_HEAD}, {"socket: <", BK_LINE_HEAD},
    {"task: <", BK_LINE_HEAD},
    /* Dropwizard marks each line of a trace. */
    {"! at ", BK_LINE_FRAME}, {"! ... ", BK_LINE_FRAME}, {"! ", BK_LINE_HEAD},
    {"panic: ", BK_LINE_SURE_HEAD}, {"fatal error: ", BK_LINE_HEAD},
    {"runtime: ", BK_LINE_HEAD}, {"SIG", BK_LINE_HEAD},
    {"exit status ", BK_LINE_END}, {"note: run with ", BK_LINE_FRAME},
    {"note: ", BK_LINE_END}, {"Node.js v", BK_LINE_END},
    {"PHP  ", BK_LINE_FRAME}, {"PHP ", BK_LINE_HEAD},
    {"Fatal error: ", BK_LINE_HEAD}};

static bool
ends_with(struct bk_bytes line, const char *text)
{
	size_t len = strlen(text);

	return (line.len >= len &&
	    memcmp(line.data + line.len - len, text, len) == 0);
}

/* Python's multiprocessing module prints a line such as "Process Worker-1:" before a trace. */
static bool
is_process_title(struct bk_bytes line)
{
	size_t len = sizeof("Process ") - 1;

	return (ends_with(line, ":") && bk_begins_with(line, "Process ") &&
	    memchr(line.data + len, ' ', line.len - len) == NULL);
}

/* An example is "#0 /srv/cart.php(12): total()". */
static bool
is_php_frame(struct bk_bytes line)
{
	return (line.len > 2 && *line.data == '#' &&
	    bk_time_is_digit(line.data[1]) &&
	    (bk_contains(line, "): ") ||
		bk_contains(line, " [internal function]") ||
		bk_contains(line, " {main}")));
}

/* An example is "/srv/cart.rb:12:in 'total'". */
static bool
is_ruby_frame(struct bk_bytes line)
{
	return (line.data[line.len - 1] == '\'' && bk_contains(line, ":in "));
}

/* An example is "/srv/cart.go:12 (0x617a44)". No indented line follows if the source file is
 * not installed. */
static bool
is_gin_frame(struct bk_bytes line)
{
	return (ends_with(line, ")") && bk_contains(line, " (0x") &&
	    (bk_contains(line, ".go:") || bk_contains(line, ".s:")) &&
	    memchr(line.data, ' ', line.len) ==
		memrchr(line.data, ' ', line.len));
}

/* An example is "rax    0x1f". */
static bool
is_register(struct bk_bytes line)
{
	return (line.len > REGISTER_WIDTH + 2 &&
	    memcmp(line.data + REGISTER_WIDTH - 1, " 0x", 3) == 0 &&
	    memchr(line.data + REGISTER_WIDTH, ' ',
		line.len - REGISTER_WIDTH) == NULL &&
	    *line.data >= 'a');
}

/* Return whether the line looks like one JSON object. Only two things are checked: the first
 * key begins with a quote, and the opening brace is closed by the last byte. */
static bool
is_object(struct bk_bytes line)
{
	struct bk_bytes rest = {line.data + 1, line.len - 1}, string;
	size_t at = 1, depth = 1;
	uint8_t c;

	if (*line.data != '{' || line.data[line.len - 1] != '}')
		return (false);
	while (line.data[at] == ' ')
		at++;
	if (line.data[at] != '"' && line.data[at] != '}')
		return (false);
	while (depth > 0 && (c = bk_json_token(&rest, &string)) != 0)
		depth += (size_t)((c == '{') - (c == '}'));
	return (depth == 0 && rest.len == 0);
}

static bool
is_one_of(struct bk_bytes word, const char *const *list)
{
	for (; *list != NULL; list++)
		if (word.len > 0 && *word.data == (uint8_t)(*list)[0] &&
		    strlen(*list) == word.len &&
		    memcmp(word.data, *list, word.len) == 0)
			return (true);
	return (false);
}

/* An example is "10.0.0.1 GET /health 200". */
static bool
is_request(struct bk_bytes line)
{
	static const char *const methods[] = {"GET", "POST", "PUT", "PATCH",
	    "DELETE", "HEAD", "OPTIONS", NULL};
	const uint8_t *end = memmem(line.data, line.len, " /", 2), *at = end;

	if (end == NULL)
		return (false);
	while (at > line.data && at[-1] >= 'A' && at[-1] <= 'Z')
		at--;
	return (is_one_of((struct bk_bytes){at, (size_t)(end - at)}, methods));
}

/* Node.js begins a crash report with a line such as "/srv/a.js:2", and Ruby with one such as
 * "a.rb:8:in 'serve': failed (RuntimeError)". */
static bool
is_source_location(struct bk_bytes line)
{
	size_t end = line.len;

	if (line.data[end - 1] == ')')
		return (bk_contains(line, ":in ") && bk_contains(line, "': "));
	while (end > 1 && bk_time_is_digit(line.data[end - 1]))
		end--;
	return (end < line.len && line.data[end - 1] == ':' &&
	    memchr(line.data, ' ', end) == NULL &&
	    memchr(line.data, '/', end) != NULL);
}

/* Classify a line by the name with which it begins, such as INFO or shop.CartError. */
static enum bk_line_shape
shape_by_name(struct bk_bytes line)
{
	static const char *const events[] = {"TRACE", "DEBUG", "INFO", "NOTICE",
	    "WARN", "WARNING", NULL};
	static const char *const errors[] = {"ERROR", "CRITICAL", "FATAL",
	    NULL};
	struct bk_bytes name = {line.data + (*line.data == '['), 0};
	const uint8_t *at = name.data, *end = line.data + line.len, *dot;
	bool is_class;

	while (at < end &&
	    (bk_time_is_letter(*at) ||
		(at > name.data &&
		    (bk_time_is_digit(*at) || *at == '.' || *at == '_' ||
			*at == '$'))))
		at++;
	name.len = (size_t)(at - name.data);
	dot = memrchr(name.data, '.', name.len);
	is_class = dot != NULL && end - at > 1 && memcmp(at, ": ", 2) == 0 &&
	    dot[1] >= 'A' && dot[1] <= 'Z';
	if (is_one_of(name, events))
		return (BK_LINE_EVENT);
	if (is_one_of(name, errors))
		return (BK_LINE_ERROR);
	/* Go prints a function with its arguments before each frame. */
	if (dot != NULL && at < end && *at == '(' && end[-1] == ')')
		return (BK_LINE_END);
	if (dot != NULL && (is_class || at == end) &&
	    (ends_with(name, "Exception") || ends_with(name, "Error") ||
		bk_contains(name, "Exception$")))
		return (BK_LINE_EXCEPTION);
	if (is_class || bk_contains(name, "Error") ||
	    bk_contains(name, "Exception") ||
	    ends_with(name, "RemoteTraceback") || is_process_title(line))
		return (BK_LINE_HEAD);
	if (is_request(line))
		return (BK_LINE_EVENT);
	return (is_source_location(line) ? BK_LINE_HEAD : BK_LINE_TEXT);
}

/* Node.js closes the properties of an error with "}", and Laravel its trace with "\"}".
 * Gin resets the terminal's color after a trace. */
static bool
is_closing(struct bk_bytes line)
{
	if (line.len == 4)
		return (bk_begins_with(line, "\033[0m"));
	return (line.len <= 3 &&
	    (line.data[line.len - 1] == '}' || *line.data == '}' ||
		*line.data == ']'));
}

enum bk_line_shape
bk_line_shape(struct bk_bytes line)
{
	if (bk_line_is_indented(line))
		return (bk_begins_with(line, "  File \"") ?
			BK_LINE_PYTHON_FRAME :
			BK_LINE_FRAME);
	while (line.len > 0 &&
	    (line.data[line.len - 1] == '\r' || line.data[line.len - 1] == ' '))
		line.len--;
	if (line.len == 0)
		return (BK_LINE_EMPTY);
	if (is_object(line))
		return (BK_LINE_OBJECT);
	if (is_php_frame(line) || is_ruby_frame(line) || is_gin_frame(line) ||
	    is_register(line) ||
	    (bk_begins_with(line, "goroutine ") &&
		line.data[line.len - 1] == ':'))
		return (BK_LINE_FRAME);
	if (bk_begins_with(line, "thread ") && bk_contains(line, " panicked"))
		return (BK_LINE_PANIC);
	for (size_t i = 0; i < sizeof(prefixes) / sizeof(*prefixes); i++)
		if (*line.data == (uint8_t)*prefixes[i].text &&
		    bk_begins_with(line, prefixes[i].text))
			return (prefixes[i].shape);
	return (is_closing(line) ? BK_LINE_END : shape_by_name(line));
}

/* Return the first word without its colon if it ends in one, or else no bytes. */
static struct bk_bytes
label_of(struct bk_bytes line)
{
	const uint8_t *space = memchr(line.data, ' ', line.len);

	line.len = space != NULL ? (size_t)(space - line.data) : 0;
	line.len = ends_with(line, ":") ? line.len - 1 : 0;
	return (line);
}

static bool
has_lowercase(struct bk_bytes word)
{
	for (size_t i = 0; i < word.len; i++)
		if (word.data[i] >= 'a' && word.data[i] <= 'z')
			return (true);
	return (false);
}

bool
bk_line_names_class(struct bk_bytes line)
{
	return (has_lowercase(label_of(line)));
}

bool
bk_line_names_level(struct bk_bytes line)
{
	struct bk_bytes label = label_of(line);
	size_t text = label.len + 2;

	return (label.len > 0 && !has_lowercase(label) &&
	    (text == line.len || line.data[text] != ' '));
}

enum bk_line_header
bk_line_header(struct bk_bytes line)
{
	/* An example is "Mar 09, 2026 2:05:07 PM shop.Cart total". */
	bool has_java_date =
	    line.len > 6 && line.data[6] == ',' && line.data[3] == ' ';

	if (has_java_date &&
	    (bk_contains(line, "AM ") || bk_contains(line, "PM ")))
		return (BK_HEADER_JAVA);
	if (ends_with(line, " panic recovered:") &&
	    bk_contains(line, "[Recovery] "))
		return (BK_HEADER_GIN);
	return (BK_HEADER_NONE);
}

uint64_t
bk_line_first_word(struct bk_bytes line)
{
	uint64_t word = 1;

	for (size_t i = 0;
	     i < line.len && line.data[i] > ' ' && word >> 56 == 0; i++) {
		if (!bk_time_is_digit(line.data[i]))
			word = word << 8 | line.data[i];
		else if ((uint8_t)word != '0')
			word = word << 8 | '0';
	}
	return (word);
}
