/* rules_managing.c - tests the gate's rules for a key with the right admin=PATTERN. */
#include "t/lib/fixtures/rules_world.h"

#define MANAGER "rights admin=app.*;"
#define SET "set -bk/chains/1 @"
#define TRUNCATE "chain 1; record first 1; record undeleted 1;"
#define DELETE \
	"chain 1; record state 3; record first 2; begin;" SET \
	"; delete -bk/names/app.web; commit"
/* The log app.web begins on its second page. */
#define LONG_LOG \
	"chain 1; record first 1000; record count 1001; !" SET \
	"; !create -bk/chains/1/p0000000001 [12];"

/* clang-format off */
static const struct rules_case cases[] = {
	{"a manager truncates, configures and deletes only the matching logs", {
	    MANAGER TRUNCATE SET "; delete 11; delete 12 > EACCESS",
	    MANAGER "chain 1; record keep_age_ms 1; record ack_quorum 1;" SET,
	    MANAGER DELETE "; delete 12; delete " PAGE(1) "; delete -bk/chains/1",
	    MANAGER "chain 3; record keep_age_ms 1; set -bk/chains/3 @ > EACCESS",
	    "rights read=app.web;" TRUNCATE SET " > EACCESS admin=app.web",
	    "rights own admin=other;" TRUNCATE SET " > EACCESS admin=app.web",
	    "rights own admin=other;" DELETE " > EACCESS admin=app.web"}},
	{"a truncation keeps the last ledger, and lists no ledger again", {
	    MANAGER "chain 1; record first 2;" SET " > EACCESS",
	    MANAGER TRUNCATE "!" SET "; record first 0; record undeleted 0;" SET " > EACCESS",
	    MANAGER "chain 1; record first 1; !" SET "; record undeleted 1;" SET " > EACCESS"}},
	{"a manager does not write", {
	    MANAGER "chain 1; record epoch 1;" SET " > EACCESS add=app.web",
	    MANAGER "chain 1; record restored 1;" SET " > EACCESS this record",
	    MANAGER "chain 1; record epoch 1; record restored 1;" SET " > EACCESS this record",
	    MANAGER "ephemeral -bk/chains/1/holder > EACCESS add=app.web",
	    MANAGER "delete -bk/chains/1/holder > EACCESS; delete -bk/waiting/1-ab > EACCESS",
	    MANAGER "ledger 12; set 12 . > EACCESS; create mark:12 > EACCESS",
	    MANAGER "sequential /idgen/ID- > EACCESS; delete /idgen/ID-1 > EACCESS",
	    MANAGER "create /idgen-long/HOB-0000000001 > EACCESS write logs",
	    MANAGER "create shipper:web:unit {web:unit,web,} > EACCESS",
	    MANAGER "!create shipper:web:unit {web:unit,web,};"
	        "ephemeral running:web:unit > EACCESS",
	    "rights read=app.web; chain 1; begin;" SET "; ephemeral -bk/chains/1/holder;"
	        "commit > EACCESS add=app.web"}},
	{"only a manager removes the pages before the start of a log", {
	    MANAGER LONG_LOG "delete " PAGE(1) "; depends -bk/chains/1",
	    MANAGER LONG_LOG "delete -bk/chains/1/p0000000001 > EACCESS",
	    LONG_LOG "delete " PAGE(1) " > EACCESS admin=app.web",
	    MANAGER LONG_LOG "get -bk/chains/1; fail -bk/chains/1; delete " PAGE(1) " > EIO"}},
	{"only a manager deletes an index, and nobody writes one", {
	    MANAGER "delete 19; delete -bk/indexes/1/11; delete -bk/indexes/1",
	    MANAGER "set 19 > EACCESS; create -bk/indexes/1/11 > EACCESS",
	    "delete 19 > EACCESS admin=app.web; delete -bk/indexes/1/11 > ENOTEMPTY",
	    "rights admin=other; delete 19 > EACCESS outside; delete 20 > EACCESS",
	    "rights own admin=*; ledger 19; set 19 . > EACCESS"}},
	{"only a manager of a deleted log learns its name again", {
	    MANAGER DELETE "; reconnect; get -bk/chains/1; delete " PAGE(1),
	    MANAGER DELETE "; reconnect; rights own admin=other; get -bk/chains/1 > ENONODE",
	    MANAGER DELETE "; reconnect; rights own; fail 12; get -bk/chains/1 > ENONODE;"
	        "get 12 > EIO",
	    MANAGER DELETE "; reconnect; !delete 11; !delete 12; rights own admin=*;"
	        "get -bk/chains/1 > ENONODE",
	    "rights admin=*; !delete " PAGE(5) "; get -bk/chains/5 > ENONODE"}},
	{"a manager reads the store's clock, but does not set its history", {
	    MANAGER "set -bk/chains; set -bk/chains history > ENOTEMPTY",
	    MANAGER "set -bk/names > ENOTEMPTY; delete -bk/chains > ENOTEMPTY"}},
	{"no right for logs covers a hub's ledger", {
	    "ledger 12; key bk.shard 0; !set 12 .; get 12 > EACCESS subscribe;"
	        "set 12 . > EACCESS 'admin'"}},
	{"a refusal names a right that suffices", {
	    "get -bk/admitted > EACCESS 'admin'; list -bk/chains > EACCESS 'monitor'",
	    "rights add read monitor admin=*; set -bk/admitted-grants > EACCESS 'admin'",
	    "get 13 > EACCESS which can be limited; delete 13 > EACCESS 'admin'",
	    "rights add=app.web; set /LAYOUT > EACCESS 'add'"}},
	{0},
};
/* clang-format on */

int
main(void)
{
	return (run_rules_cases(cases));
}
