/*
 * reply_file.h - the file behind HUB_RETRY_FD, in which a command can leave a line.
 *
 * hub-sub keeps a mapping of the file instead of a descriptor, because -j may exceed
 * the limit on open files. Unlike a pipe, the file never blocks or kills its writer.
 */
#ifndef SUB_REPLY_FILE_H
#define SUB_REPLY_FILE_H

#define REPLY_MAX 4096 /* further bytes are ignored */

struct reply_file;

/* Return the descriptor of an empty file without a name, or -1 with errno. */
int anonymous_file(const char *label);

/* Create a file, and set *fd to a descriptor that the caller must close. Return NULL
 * with errno on failure. */
struct reply_file *reply_file_new(int *fd);
/* Return the last line that is not blank, or "". The result points into `text`.
 * `scratch` is an empty pipe. */
const char *reply_file_read(const struct reply_file *f, const int scratch[2],
    char text[REPLY_MAX + 1]);
/* `f` may be NULL. */
void reply_file_free(struct reply_file *f);

#endif
