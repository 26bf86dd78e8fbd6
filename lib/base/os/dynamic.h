/* dynamic.h - loads a shared library whose names may be taken already. */
#ifndef BK_DYNAMIC_H
#define BK_DYNAMIC_H

/* Load `library` with dlopen(3), without publishing its symbols. `symbol` is one
 * that it needs from the file `owner`, which may be the library itself. If the
 * process has an unrelated definition of that symbol, make the library prefer
 * its own definitions and those of its dependencies. */
void *bk_dynamic_open(const char *library, const char *symbol,
    const char *owner);

#endif
