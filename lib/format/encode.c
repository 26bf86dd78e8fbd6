/* encode.c - appends numbers, hex and base64 to a buffer. */
#include "format/format_impl.h"
#include "format/json.h"

#include <endian.h>
#include <sodium.h>

/* Write n, which is below 10^8, in decimal. The digits are computed side by side
 * in one word, by splitting n into halves, quarters and eighths. */
static uint8_t *
write_small_number(uint8_t *dest, uint32_t n)
{
	uint64_t word = n / 10000 | (uint64_t)(n % 10000) << 32, high;
	int zeros;

	high = word * 10486 >> 20 & UINT64_C(0x7f0000007f); /* divide by 100 */
	word = high | (word - high * 100) << 16;
	high = word * 103 >> 10 & UINT64_C(0xf000f000f000f); /* divide by 10 */
	word = high | (word - high * 10) << 8;
	zeros = __builtin_ctzll(word | UINT64_C(1) << 56) / 8;
	word = htole64((word | UINT64_C(0x3030303030303030)) >> 8 * zeros);
	memcpy(dest, &word, sizeof(word));
	return (dest + 8 - zeros);
}

uint8_t *
bk_write_number(uint8_t *dest, int64_t n)
{
	uint64_t left = n < 0 ? -(uint64_t)n : (uint64_t)n;
	uint8_t *end, *p;

	if (n < 0)
		*dest++ = '-';
	if (left < 100000000)
		return (write_small_number(dest, (uint32_t)left));
	end = dest + 1;
	/* The limit cannot overflow, because `left` is at most 2^63. */
	for (uint64_t limit = 10; limit <= left; limit *= 10)
		end++;
	for (p = end; p > dest; left /= 10)
		*--p = (uint8_t)('0' + left % 10);
	return (end);
}

int
bk_put_number(struct bk_buf *out, int64_t n)
{
	uint8_t *dest = bk_buf_reserve(out, BK_NUMBER_MAX);

	if (dest == NULL)
		return (-1);
	bk_buf_commit(out, (size_t)(bk_write_number(dest, n) - dest));
	return (0);
}

int
bk_put_hex(struct bk_buf *out, struct bk_bytes bytes)
{
	uint8_t *dest = bk_buf_reserve(out, 2 * bytes.len + 1);

	if (dest == NULL)
		return (-1);
	(void)sodium_bin2hex((char *)dest, 2 * bytes.len + 1, bytes.data,
	    bytes.len);
	bk_buf_commit(out, 2 * bytes.len);
	return (0);
}

int
bk_put_base64(struct bk_buf *out, struct bk_bytes bytes)
{
	size_t size = sodium_base64_ENCODED_LEN(bytes.len,
	    sodium_base64_VARIANT_ORIGINAL);
	uint8_t *dest = bk_buf_reserve(out, size);

	if (dest == NULL)
		return (-1);
	(void)sodium_bin2base64((char *)dest, size, bytes.data, bytes.len,
	    sodium_base64_VARIANT_ORIGINAL);
	bk_buf_commit(out, size - 1);
	return (0);
}
