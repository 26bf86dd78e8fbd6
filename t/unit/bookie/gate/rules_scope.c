/* rules_scope.c - tests how the gate assigns calls to logs. */
#include "t/lib/fixtures/rules_world.h"

#define KNOWN "get -bk/names/app.web; get -bk/names/new.web;"
#define BOTH(a, b) KNOWN "begin;" a ";" b "; commit"
#define ALONE "; scope exclusive"

/* clang-format off */
static const struct rules_case cases[] = {
	{"a call belongs to the log that its nodes or its data name", {
	    "get -bk/names/app.web; scope app.web",
	    KNOWN "get -bk/chains/1; scope app.web; ephemeral -bk/waiting/3-ab; scope new.web",
	    "ledger 12; set 12 .; scope app.web 12",
	    DRAW "scope",
	    DRAW "chain 50; begin; create -bk/chains/50 @; create -bk/names/x.web 50; commit;"
	        "scope x.web 50",
	    BOTH("check -bk/chains/1", "ephemeral -bk/chains/1/holder") "; scope app.web",
	    BOTH("check 12", "check -bk/chains/1") "; scope app.web 12"}},
	{"any other call is exclusive", {
	    "get /LAYOUT" ALONE "; list -bk/names" ALONE "; get 12" ALONE,
	    "get -bk/chains/1" ALONE,
	    KNOWN "exists /available/1" ALONE,
	    KNOWN "exists /underreplication/ledgers/0000/0000/0000/0001/urL0000000001 > ENONODE"
	        ALONE,
	    "set 12 garbage > EACCESS" ALONE,
	    "ledger 12; delete 12 . > EACCESS" ALONE,
	    "chain 50; create -bk/chains/50 @ > EACCESS" ALONE,
	    "ledger 12; key bk.name;" BOTH("set 12 .", "check -bk/chains/1") " > EACCESS" ALONE,
	    BOTH("check /LAYOUT", "check -bk/chains/1") ALONE}},
	{"a call for two logs or two ledgers is exclusive", {
	    BOTH("check -bk/chains/1", "ephemeral -bk/chains/3/holder") ALONE,
	    "ledger 12;" BOTH("set 12 .", "ephemeral -bk/chains/3/holder") ALONE,
	    "ledger 12;" BOTH("check 11", "set 12 .") " > EACCESS" ALONE}},
	{"a write cannot move a ledger to the log that its data names", {
	    "ledger 12; key bk.name new.web; set 12 . > EACCESS; scope new.web 12"}},
	{0},
};
/* clang-format on */

int
main(void)
{
	return (run_rules_cases(cases));
}
