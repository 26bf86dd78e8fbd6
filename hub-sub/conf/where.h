/* where.h - checks a value of --where for mistakes, which would discard messages. */
#ifndef SUB_WHERE_H
#define SUB_WHERE_H

/* Exit with a usage error if NAME=VALUE has another operator, and warn if it looks mistyped. */
void where_check(const char *pair);

#endif
