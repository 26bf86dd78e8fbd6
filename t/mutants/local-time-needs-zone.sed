# lib/config/opt/value/timestamp.c
# A local time is refused if TZ names no zone, because UTC would select other messages.
# test: t/unit/tool/timestamp.c
# case: only a local time is refused if TZ names no zone
# expect: '03:00' is refused
s/if (!f->has_offset && !bk_tz_is_valid())/if (false)/
