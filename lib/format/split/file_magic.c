/* file_magic.c - the magic numbers of compression formats. */
#include "format/split/file_magic.h"

const char *
bk_file_compression(struct bk_bytes start)
{
	/* A question mark stands for any byte. */
	static const struct {
		char magic[BK_FILE_MAGIC_SIZE], name[12];
	} formats[] = {
	    {"\x1f\x8b\x08", "gzip"},
	    {"\x28\xb5\x2f\xfd", "zstd"},
	    {"\x50\x2a\x4d\x18", "zstd"}, /* as written by pzstd */
	    {"\xfd\x37zXZ", "xz"},
	    {"BZh?1AY&SY", "bzip2"},
	    {"BZh?\x17rE8P\x90", "bzip2"}, /* without content */
	    {"\x04\x22\x4d\x18", "lz4"},
	    {"PK\x03\x04", "zip"},
	    {"\x1f\x9d\x90", "compress"},
	    {"LZIP\x01", "lzip"},
	    {"\x89LZO", "lzop"},
	    {"7z\xbc\xaf\x27\x1c", "7z"},
	    {"]????\xff\xff\xff\xff\xff\xff\xff\xff", "lzma"},
	};

	for (size_t i = 0; i < sizeof(formats) / sizeof(*formats); i++) {
		const uint8_t *magic = (const uint8_t *)formats[i].magic;
		size_t n = 0;

		while (n < start.len && magic[n] != '\0' &&
		    (magic[n] == '?' || magic[n] == start.data[n]))
			n++;
		if (magic[n] == '\0')
			return (formats[i].name);
	}
	return (NULL);
}
