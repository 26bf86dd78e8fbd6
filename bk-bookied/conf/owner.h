/* owner.h - chooses the user of a bookie that root starts. */
#ifndef BOOKIED_OWNER_H
#define BOOKIED_OWNER_H

struct paths;

/* Return the name of the user whom this process must become, so that the files that
 * it creates stay usable for the owner of the bookie's directories. Return NULL if
 * the process is not root, or if no single other user owns the bookie. The result is
 * static. */
const char *owner_of_bookie(const struct paths *p);

#endif
