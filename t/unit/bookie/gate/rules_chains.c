/* rules_chains.c - tests the gate's rules for creating, extending and deleting logs. */
#include "t/lib/fixtures/rules_world.h"

#define NEW DRAW "chain 50;"
#define CREATE(name) \
	"begin; create -bk/chains/50 @; create -bk/names/" name " 50; commit"
#define SET "set -bk/chains/1 @"
/* The ledger 50 follows the only ledger of expired.web. */
#define NEXT \
	DRAW LEDGER(50, 4, \
	    "expired.web") "create 50 .; chain 4; record count 2;"
#define APPEND(page) \
	"begin; set -bk/chains/4 @; set " PAGE(4) " " page "; commit"
#define FIRST(how, page) \
	"chain 3; record count 1; begin; set -bk/chains/3 @;" how \
	" " PAGE(3) " " page "; commit"
#define DELETE(id, count, name) \
	"chain " #id "; record state 3; record first " #count "; begin;" \
	"set -bk/chains/" #id " @; delete -bk/names/" name "; commit"

/* clang-format off */
static const struct rules_case cases[] = {
	{"a new log has a name of the machine, and an id that it has drawn", {
	    NEW CREATE("x.web") "; present -bk/names/x.web",
	    NEW CREATE("x.db") " > EACCESS;" CREATE("shared") " > EACCESS",
	    NEW CREATE("x+y.web") " > EACCESS",
	    "chain 50;" CREATE("x.web") " > EEXIST",
	    NEW "reconnect;" CREATE("x.web") " > EEXIST",
	    NEW CREATE("x.web") "; !delete -bk/chains/50;" CREATE("y.web") " > EEXIST"}},
	{"a chain and its name are created together, and are persistent", {
	    NEW "create -bk/chains/50 @ > EACCESS; create -bk/names/x.web 50 > EACCESS",
	    NEW CREATE("x.web") " 1 > EACCESS",
	    NEW "begin; create -bk/chains/50 @; create -bk/names/x.web 2; commit > EACCESS",
	    NEW "begin; create -bk/chains/50 @; set -bk/names/app.web 50; commit > EACCESS",
	    NEW "begin; create -bk/chains/50 @; create -bk/hubs/x.web 50; commit > EACCESS",
	    NEW "begin; ephemeral -bk/chains/50 @; create -bk/names/x.web 50;"
	        "commit > EACCESS",
	    NEW "begin; create -bk/chains/50 @; ephemeral -bk/names/x.web 50;"
	        "commit > EACCESS",
	    NEW "begin; check /LAYOUT; create -bk/chains/50 @; create -bk/names/x.web 50;"
	        "commit > EACCESS without its name"}},
	{"a new log is empty", {
	    NEW "record id 2;" CREATE("x.web") " > EACCESS",
	    NEW "record count 1;" CREATE("x.web") " > EACCESS",
	    NEW "record state 3;" CREATE("x.web") " > EACCESS",
	    NEW "record restored 1;" CREATE("x.web") " > EACCESS",
	    NEW "record total.to 1;" CREATE("x.web") " > EACCESS",
	    NEW "begin; create -bk/chains/50 @+; create -bk/names/x.web 50; commit > EACCESS",
	    NEW "begin; create -bk/chains/50 x; create -bk/names/x.web 50;"
	        "commit > EACCESS record"}},
	{"only the logs that a key may write count towards its limit", {
	    "rights own max-logs=4;" NEW CREATE("x.web") " > EACCESS max-logs",
	    "rights own read max-logs=5;" NEW CREATE("x.web")}},
	{"a writer changes the state of its log, but not the settings or the start", {
	    "chain 1; record epoch 1; record state 2; record roll_requested 1;" SET
	        "; depends -bk/chains/1",
	    "chain 1; record first 1;" SET " > EACCESS",
	    "chain 1; record keep_age_ms 1;" SET " > EACCESS",
	    "chain 1; record ack_quorum 1;" SET " > EACCESS",
	    "chain 1; record epoch 2;" SET " > EACCESS",
	    "chain 1; record epoch 1; !" SET "; record epoch 0;" SET " > EACCESS",
	    "chain 1; record is_lagged 1; !" SET "; record is_lagged 0;" SET " > EACCESS",
	    "chain 1; record roll_requested 1; !" SET "; record roll_requested 0;"
	        SET " > EACCESS",
	    "chain 1; set -bk/chains/1 @+ > EACCESS; set -bk/chains/1 x > EACCESS record",
	    "get -bk/chains/1; chain 1; fail -bk/chains/1;" SET " > EIO",
	    "chain 1; version 7;" SET " > EVERSION; version 0;" SET,
	    "chain 2; set -bk/chains/2 @ > EACCESS; chain 6; set -bk/chains/6 @ > EACCESS",
	    "get -bk/chains/3; chain 3; !delete -bk/chains/3; set -bk/chains/3 @ > ENONODE;"
	        "depends -bk/chains/3",
	    DELETE(3, 0, "new.web") "; record state 1; set -bk/chains/3 @ > EACCESS"}},
	{"an append adds one ledger to the last page", {
	    NEXT APPEND("[14,50]") "; depends 50",
	    DRAW LEDGER(50, 3, "new.web") "create 50 .;" FIRST("create", "[50]"),
	    DRAW LEDGER(50, 3, "new.web") "create 50 .;" FIRST("ephemeral", "[50]")
	        " > EACCESS;" FIRST("set", "[50]") " > EACCESS",
	    NEXT "set -bk/chains/4 @ > EACCESS",
	    NEXT "begin; set -bk/chains/4 @; set " PAGE(1) " [14,50]; commit > EACCESS",
	    NEXT APPEND("[13,50]") " > EACCESS;" APPEND("[-1,50]") " > EACCESS",
	    NEXT APPEND("[14,50,13]") " > EACCESS;" APPEND("[14,-1]") " > EACCESS",
	    NEXT APPEND("bkpage") " > EACCESS lists",
	    NEXT APPEND("bkpage,1|14|50|x|") " > EACCESS",
	    NEXT "record count 3;" APPEND("[14,50]") " > EACCESS"}},
	{"a log lists only its own ledgers, once and in order", {
	    NEXT APPEND("[14,14]") " > EACCESS twice",
	    NEXT APPEND("[14,16]") " > EACCESS;" APPEND("[14,99]") " > ENONODE",
	    FIRST("create", "[18]") " > EACCESS",
	    LEDGER(30, 4, "expired.web") "!create 30 .;" NEXT APPEND("[14,30]") " > EACCESS",
	    LEDGER(30, 4, "expired.web") "!create 30 .;" NEXT "!delete 14;"
	        APPEND("[14,30]") "; depends 14",
	    LEDGER(30, 4, "expired.web") "!create 30 .;" NEXT "ledger 13; !set 14 .;"
	        APPEND("[14,30]") " > EACCESS outside"}},
	{"a log is deleted only together with its name, and when it has no entries", {
	    DELETE(3, 0, "new.web") "; absent -bk/names/new.web; depends -bk/names/new.web",
	    DELETE(4, 1, "expired.web") "; depends 14",
	    "!delete 14;" DELETE(4, 1, "expired.web"),
	    "!set " PAGE(4) " [-1];" DELETE(4, 1, "expired.web"),
	    "chain 1; record first 1; !" SET "; ledger 14; key bk.name app.web; !set 12 .;"
	        DELETE(1, 2, "app.web"),
	    "!delete 12;" DELETE(1, 2, "app.web") " > EACCESS",
	    "chain 1; record first 1; !" SET ";" DELETE(1, 2, "app.web") " > EACCESS",
	    "chain 1; record first 1; record count 2001; !" SET "; !set " PAGE(1) " [11];"
	        "!create -bk/chains/1/p0000000001 [; !create -bk/chains/1/p0000000002 [14];"
	        DELETE(1, 2001, "app.web"),
	    "get -bk/chains/3; fail -bk/names/new.web;" DELETE(3, 0, "new.web") " > EIO",
	    DELETE(7, 1, "idle.web") " > EACCESS",
	    "ledger 14; key bk.name app.db; !set 14 .;" DELETE(4, 1, "expired.web")
	        " > EACCESS",
	    DELETE(3, 0, "app.web") " > EACCESS",
	    "chain 3; record state 3; set -bk/chains/3 @ > EACCESS",
	    "get -bk/chains/3; !set -bk/names/new.web 1;" DELETE(3, 0, "new.web") " > ENONODE",
	    "get -bk/chains/3; !delete -bk/names/new.web;" DELETE(3, 0, "new.web")
	        " > ENONODE"}},
	{"the nodes of a log are removed only after its deletion", {
	    DELETE(4, 1, "expired.web") "; delete " PAGE(4) "; depends -bk/chains/4;"
	        "delete -bk/chains/4; absent -bk/chains/4; delete -bk/chains/4 > ENONODE",
	    "delete -bk/chains/3 > EACCESS; delete " PAGE(1) " > EACCESS",
	    "delete -bk/indexes/1 > ENOTEMPTY"}},
	{"a machine writes only the ephemeral locks and waiters of its logs", {
	    "ephemeral -bk/chains/1/holder; delete -bk/chains/1/holder",
	    "ephemeral -bk/waiting/1-ab; delete -bk/waiting/1-ab",
	    "create -bk/chains/1/holder > EACCESS; create -bk/waiting/1-ab > EACCESS",
	    "set-ephemeral -bk/chains/1/holder > EACCESS",
	    "set -bk/chains/1/holder > EACCESS; set " PAGE(1) " [13] > EACCESS",
	    "ephemeral " PAGE(3) " [13] > EACCESS; ephemeral -bk/indexes/1 > EACCESS",
	    "ephemeral -bk/chains/2/holder > EACCESS; delete -bk/chains/6/holder > EACCESS"}},
	{0},
};
/* clang-format on */

int
main(void)
{
	return (run_rules_cases(cases));
}
