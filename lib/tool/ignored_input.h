/* ignored_input.h - warns about standard input that a command does not read. */
#ifndef BK_IGNORED_INPUT_H
#define BK_IGNORED_INPUT_H

struct bk_input_spec;

/*
 * Warn if data was piped or redirected to this command, which does not read it
 * because of `cause`, such as "--keep". No input is consumed. Call this as late
 * as possible, so that the first command of a pipeline has had time to write.
 *
 * There is no warning for a terminal, a socket, or input that the command only
 * inherited, as in the body of a "while read" loop.
 */
void bk_warn_ignored_stdin(const char *cause);

/* Call bk_warn_ignored_stdin() if `spec` has a -m text or FILE operands that
 * take the place of standard input. */
void bk_warn_replaced_stdin(const struct bk_input_spec *spec);

#endif
