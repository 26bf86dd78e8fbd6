/* forward.h - executes a program that is installed beside this one. */
#ifndef ADD_FORWARD_H
#define ADD_FORWARD_H

#include <stdbool.h>

/* Replace this process, or exit after logging why that is impossible. */
void forward(const char *program, char **argv) __attribute__((noreturn));
/* Return whether forward() has started this program, and if so, restore the name that the
 * process had before. Call this only once. */
bool forward_accept(void);

#endif
