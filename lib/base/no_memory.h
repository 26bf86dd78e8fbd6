/*
 * no_memory.h - lets a tool exit when it lacks the memory to talk to a server.
 *
 * lib treats such a failure like an unreachable or busy server, and tries again. That
 * suits libbk and the daemons, but a tool would hang or blame the server.
 */
#ifndef BK_NO_MEMORY_H
#define BK_NO_MEMORY_H

/* Set the handler for the whole process, before starting any thread. */
void bk_no_memory_set_handler(void (*handler)(void));

/* Call the handler, if there is one and errno is ENOMEM. */
void bk_no_memory_check(void);

#endif
