/* hint.h - warns about arguments that were probably meant as something else. */
#ifndef PUB_HINT_H
#define PUB_HINT_H

#include "hub-pub/options.h"

void hint_operands(const struct options *o);
/* Warn about options that have no effect in combination with others. */
void hint_ignored(const struct options *o);

#endif
