/*
 * index_format.h - the layout of an index file, with field sizes in bytes:
 *
 *  pages   4096 bytes each: checksum 4, kind 2, count 2, then index entries,
 *          ledger states or numbers of replaced logs; kinds are interleaved
 *  table   24 bytes per page: ledger id 8 and entry id 8 of its first item
 *          (entry id 0 for a state), the first page with an extent that
 *          overlaps this page's range 4, kind 4
 *  filter  see bloom.h
 *  footer  magic 8, version 4, low 4, high 4, tier 4, seed 4, pages 4,
 *          index entries 8, ledgers 8, journal position 8, filter size 4,
 *          checksum of table and filter 4, checksum of the footer 4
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
