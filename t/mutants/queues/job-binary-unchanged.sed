# hub-sub/print/print.c
# Any other job reaches its command unchanged.
# test: t/system/hub-sub/jobs/input.bats
# case: only a line of text gets a newline, and only without an output option
# expect: arrive_as
/^is_line/,/^}/s/return (false);/return (true);/
