/*
 * index_format.h - the layout of an index file. Sizes in parentheses are bytes.
 *
 *  pages   4096 bytes each: checksum (4), kind (2), item count (2), and items.
 *          Depending on the kind, the items are index entries, ledger states or
 *          numbers of replaced logs. The kinds of pages are interleaved.
 *  table   One row per page: ledger id (8) and entry id (8, or 0 for a state)
 *          of the page's first item, number of the first page with an extent
 *          that overlaps this page's id range (4), kind (4).
 *  filter  A Bloom filter; see bloom.h.
 *  footer  Magic (8), version (4), lowest and highest log number (4 each), tier
 *          (4), checksum seed (4), numbers of pages (4), index entries (8) and
 *          ledgers (8), journal position (8), filter size (4), checksum of the
 *          table and filter (4), checksum of the footer (4).
 *
 * A page's checksum starts from the seed plus the page number. The checksum of
 * the table and filter starts from the seed.
 */
#ifndef BOOKIE_INDEX_FORMAT_H
#define BOOKIE_INDEX_FORMAT_H

#include "bk-bookied/files/index_entry.h"
#include "bk-bookied/io/keyed_hash.h"

#define INDEX_PAGE 4096
#define PAGE_HEAD 8
#define PAGE_ENTRIES ((INDEX_PAGE - PAGE_HEAD) / INDEX_ENTRY_SIZE)
#define PAGE_REPLACED ((INDEX_PAGE - PAGE_HEAD) / 4)
#define TABLE_SLOT 24
#define FOOTER_MAGIC "BKindex\n"
#define FOOTER_SIZE 68
#define FOOTER_SUM_AT (FOOTER_SIZE - 4)

static inline uint32_t
page_checksum(uint32_t seed, uint32_t number, const uint8_t *page)
{
	return (seeded_crc32c(seed + number, page + 4, INDEX_PAGE - 4));
}

#endif
