/* operator.h - corrects the operators that other tools use in a condition. */
#ifndef BK_OPERATOR_H
#define BK_OPERATOR_H

struct bk_wrong_operator {
	const char *text, *correction;
};

/* Return the wrong operator with which `text` begins, or NULL. */
const struct bk_wrong_operator *bk_wrong_operator_at(const char *text);

#endif
