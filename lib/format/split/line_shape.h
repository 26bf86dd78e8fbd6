/* line_shape.h - classifies a single line as a part of a stack trace, or as other text. */
#ifndef BK_LINE_SHAPE_H
#define BK_LINE_SHAPE_H

#include "base/buf.h"

enum bk_line_shape {
	BK_LINE_EMPTY,
	/* An indented line, or a line of a trace that is printed without indentation: a stack
	 * frame of PHP, Ruby or Gin, a register in a crash report of Go, or a fixed sentence. */
	BK_LINE_FRAME,
	BK_LINE_PYTHON_FRAME, /* The exception follows the frames. */
	BK_LINE_CHAIN, /* Python prints it between chained exceptions. It counts as a frame. */
	BK_LINE_HEAD,      /* It begins a trace if a frame follows. */
	BK_LINE_SURE_HEAD, /* It begins a trace, even one without frames. */
	BK_LINE_EXCEPTION, /* A sure head, unless it follows Python's frames. */
	BK_LINE_PANIC, /* It begins a panic of Rust, whose message is the next line. */
	BK_LINE_END, /* It may follow the last frame, as a closing brace does. */
	BK_LINE_EVENT, /* An HTTP request, or a message that begins with its severity. */
	BK_LINE_ERROR, /* A message of severity ERROR or higher, which a trace may follow. */
	BK_LINE_OBJECT, /* A whole JSON object. */
	BK_LINE_TEXT,
};

/* The dated lines whose form identifies the next line. */
enum bk_line_header {
	BK_HEADER_NONE,
	BK_HEADER_JAVA, /* java.util.logging prints the level and the message next. */
	BK_HEADER_GIN, /* Gin prints the request or the value of a panic next, then frames. */
};

static inline bool
bk_line_is_indented(struct bk_bytes line)
{
	return (line.len > 0 && (*line.data == ' ' || *line.data == '\t'));
}

enum bk_line_shape bk_line_shape(struct bk_bytes line);
enum bk_line_header bk_line_header(struct bk_bytes dated_line);
/* Return whether the line begins with a level and one space, as in "INFO: started". uvicorn
 * pads its levels with more spaces. */
bool bk_line_names_level(struct bk_bytes line);
/* Return whether the line begins with a class name and ": ", as in "Timeout: no response". */
bool bk_line_names_class(struct bk_bytes line);
/* Return up to seven bytes of the line's first word, packed into an integer that is not 0.
 * Each run of digits counts as one "0", so words that differ only in numbers are equal. */
uint64_t bk_line_first_word(struct bk_bytes line);

#endif
