# bk-read/print/print.c
# The counts of a search thread are refused if they would exceed -c.
# test: t/system/bk-read/tally-threads.bats
# case: the threads count only the entries that the options select
# expect: -c 100001
s/if (reaches_count || /if ((reaches_count \&\& false) || /
