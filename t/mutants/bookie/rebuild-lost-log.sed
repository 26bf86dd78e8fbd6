# bk-bookied/offline/rebuild_index.c
# The index files are kept if an entry log is missing.
# test: t/system/bk-bookied/modes.bats
# case: --rebuild-index rebuilds the index unless an entry log is corrupt
# expect: index files were not rebuilt
s/check_manifest(p)/EX_OK/
