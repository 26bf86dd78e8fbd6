/* lower_bound.h - binary search for a position. bsearch() finds only exact matches. */
#ifndef BK_LOWER_BOUND_H
#define BK_LOWER_BOUND_H

/*
 * Return the first index in [low, high) for which `is_before` is false, or
 * `high` if there is none. `is_before` is an expression of the variable `i`,
 * which the macro declares. It must be true for all indexes below some point and
 * false for all others:
 *
 *	at = BK_LOWER_BOUND(i, 0, n, items[i].id < id);
 *
 * The bounds are evaluated once, and the result has their common type. Unlike a
 * function with a callback, the macro compiles to a plain loop.
 */
/* NOLINTBEGIN(bugprone-macro-parentheses): `i` is a declared name. */
#define BK_LOWER_BOUND(i, low, high, is_before) \
	__extension__({ \
		typeof((low) + (high)) bk_low = (low), bk_high = (high); \
\
		while (bk_low < bk_high) { \
			const typeof(bk_low) i = \
			    bk_low + (bk_high - bk_low) / 2; \
\
			if (is_before) \
				bk_low = i + 1; \
			else \
				bk_high = i; \
		} \
		bk_low; \
	})
/* NOLINTEND(bugprone-macro-parentheses) */

#endif
