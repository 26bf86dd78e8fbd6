# hub-relay/region/repl_retention.c
# The log is kept from the first message that another region has not confirmed.
# test: t/unit/hub/regions/hub_feed.c
# case: messages are retained for a remote region for a limited time
# expect: three messages are dropped after the time limit
s/^\t\t\tfloor = f->confirmed;/\t\t\t;/
