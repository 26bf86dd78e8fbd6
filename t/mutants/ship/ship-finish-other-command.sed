# bk-add/bk-ship/files/fileset_former.c
# A run does not finish the file of a command with other options.
# test: t/system/bk-add/files/ship-moved-files.bats
# case: named files do not finish the file of a command with other options
# expect: log_has app.log start
s/if (!is_other_command &&/if (/
