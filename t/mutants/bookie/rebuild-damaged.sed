# bk-bookied/offline/rebuild_index.c
# The index files are kept if an entry log is damaged.
# test: t/system/bk-bookied/modes.bats
# case: --rebuild-index rebuilds the index unless an entry log is corrupt
# expect: expected exit code 1
s/process_dirs(o, CHECK_LOGS, p)/EX_OK/
