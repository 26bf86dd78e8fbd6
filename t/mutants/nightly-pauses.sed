# lib/client/clock/timeline.c life
# The clock's history keeps many jumps, and merges the least significant one first.
# expect: exceeds its age limit
# seed: 32
s/t->n > BK_SPANS_MAX/t->n > 8/
s/least = DBL_MAX/least = -DBL_MAX/
