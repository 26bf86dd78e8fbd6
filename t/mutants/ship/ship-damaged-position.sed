# bk-add/writer/position/position.c
# A damaged position is refused.
# test: t/unit/add/position.c
# case: a damaged position is refused
# expect: an empty delimiter is refused
s/if (!is_valid(&p->generations\[i\]))/if (false)/
s/return (bk_position_advance(m, f->v) ? decode(f, p) : BK_EBADMETA);/return ((void)bk_position_advance(m, f->v), decode(f, p));/
