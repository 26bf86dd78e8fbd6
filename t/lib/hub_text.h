/* hub_text.h - converts a hub's response to text that tests can compare. */
#ifndef T_HUB_TEXT_H
#define T_HUB_TEXT_H

#include <stddef.h>
#include <stdint.h>

/* Describe a complete frame, omitting error texts. The caller must free the
 * result. A frame that is not a response terminates the test. */
char *hub_text(const uint8_t *frame, size_t len);

#endif
