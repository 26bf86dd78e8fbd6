/* stray.h - what a peer seems to speak whose bytes are no frame of ours. */
#ifndef BK_STRAY_H
#define BK_STRAY_H

#include <stdbool.h>
#include <stdint.h>

#define BK_STRAY_TEXT 64

/* From the 4 bytes where a length should be: text for people, such as "speaks
 * HTTP". Returns whether it is TLS. */
bool bk_stray_tell(const uint8_t head[4], char text[BK_STRAY_TEXT]);

#endif
