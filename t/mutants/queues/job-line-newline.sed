# hub-sub/print/print.c
# A job that is one line of text reaches its command with a newline.
# test: t/system/hub-sub/jobs/input.bats
# case: a loop with read gets every job that was published as a line
# expect: ran_is 1,2,3
s/o->ends_lines && is_line(body)/false \&\& is_line(body)/
