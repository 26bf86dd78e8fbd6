/* record_text.c - escapes the text in a shipper's record. */
#include "bk-add/writer/record/record_text.h"

#include "base/text/printable.h"
#include "base/xalloc.h"
#include "format/format.h"

void
record_text_put(struct bk_buf *out, const char *text)
{
	bool is_utf8 = bk_utf8_valid(bk_text_bytes(text));

	for (const char *p = text; *p != '\0'; p++)
		is_utf8 &= bk_control_length(bk_text_bytes(p)) < 2;
	for (const uint8_t *p = (const uint8_t *)text; *p != '\0'; p++) {
		if (*p < ' ' || *p == 0x7f || (*p > 0x7f && !is_utf8))
			xbuf_printf(out, "\\x%02x", *p);
		else
			xbuf_put(out, p, 1);
	}
	xbuf_put_u8(out, '\0');
}
