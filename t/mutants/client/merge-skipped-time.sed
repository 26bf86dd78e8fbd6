# bk-read/merge/merge.c
# An entry that a search skips does not delay its log's next match.
# test: t/system/bk-read/read-search.bats
# case: a merged search prints its matches in time order
# expect: got 'x-1 x-3 x-2 x-4'
s/l->expected = item.key;/l->expected = item.key = MAX(item.key, l->skipped);/
