/* hub_text.h - converts a hub's response to text that tests can compare. */
#ifndef T_HUB_TEXT_H
#define T_HUB_TEXT_H

#include <stddef.h>
#include <stdint.h>

/*
 * Return a one-line description of a complete response frame, without its error
 * message. The caller must free the result. If the frame is not a response, the
 * test exits.
 */
char *hub_text(const uint8_t *frame, size_t len);

#endif
