# bk-bookied/store/maintenance/store_merge.c
# A failed merge keeps its input files.
# test: t/unit/bookie/files/file_loss.c
# case: a failed merge keeps its index files
# expect: its inputs are kept
/^merge_run(/,/^}/s/m->task\.error = errno;/m->task.error = errno, remove_inputs(\&m->merge);/
