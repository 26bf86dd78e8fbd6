/* host.h - the name that identifies this machine in log names and stored positions. */
#ifndef ADD_HOST_H
#define ADD_HOST_H

/* Return the name that host_set_name() has set, or else the system's host name. */
const char *host_name(void);
/* Replace the system's host name. `name` must stay allocated. Return false if it is
 * empty or too long, starts with a hyphen, or has an invalid character. */
bool host_set_name(const char *name);

#endif
