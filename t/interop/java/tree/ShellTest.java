package tree;

import static org.junit.Assert.assertEquals;
import static org.junit.Assert.assertTrue;

import harness.Bookie;
import harness.Cluster;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.BeforeClass;
import org.junit.ClassRule;
import org.junit.Rule;
import org.junit.Test;
import org.junit.rules.Timeout;
import peer.Shell;

/** Tests Apache's shell on a cluster, bookies and ledgers that we created. */
public class ShellTest {
    @ClassRule
    public static final Cluster CLUSTER = Cluster.initializedByUs().withOurBookies(3);

    private static long ledger;

    @Rule
    public final Timeout limit = Timeout.seconds(300);

    private final Shell shell = new Shell(CLUSTER);

    @BeforeClass
    public static void write() throws Exception {
        CLUSTER.run(lines(0, 9), "bk-add", "numbers").ok();
        ledger = Long.parseLong(CLUSTER.run(null, "bk-ledger", "list", "-o",
            "%l\\n", "numbers").ok().text().strip());
    }

    @Test
    public void shellAndBkLedgerReportTheSameInstanceId() throws Exception {
        String id = CLUSTER.run(null, "bk-ledger", "cluster", "-o", "%I").ok().text();
        assertContains(shell.run("whatisinstanceid"), "InstanceId: " + id);
    }

    @Test
    public void bookiesAreListed() throws Exception {
        for (String option : List.of("-rw", "-a")) {
            String listed = shell.run("listbookies", option);
            for (Bookie bookie : CLUSTER.bookies()) {
                assertContains(listed, bookie.id());
            }
        }
        assertContains(shell.run("listbookies", "-ro"), "No bookie exists!");
        String space = shell.run("bookieinfo");
        for (Bookie bookie : CLUSTER.bookies()) {
            assertContains(space, bookie.id());
        }
    }

    @Test
    public void bookieEndpointAndCookieAreShown() throws Exception {
        Bookie bookie = CLUSTER.bookies().get(0);
        String endpoint = shell.run("endpointinfo", "-b", bookie.id());
        assertContains(endpoint, "bookie-rpc");
        assertContains(endpoint, bookie.id().split(":")[1]);
        String cookie = shell.run("cookie_get", bookie.id());
        assertContains(cookie, "bookieHost: \"" + bookie.id() + "\"");
        assertContains(cookie, "instanceId");
    }

    @Test
    public void ledgersAreListedWithTheirMetadata() throws Exception {
        assertContains(shell.run("listledgers"), "ledgerId: " + ledger);
        assertContains(shell.run("listledgers", "-bookieid",
            CLUSTER.bookies().get(0).id()), "ledgerId: ");
        String metadata = shell.run("ledgermetadata", "-ledgerid", "" + ledger);
        assertContains(metadata, "state=CLOSED");
        assertContains(metadata, "lastEntryId=9");
        assertContains(metadata, "formatVersion=3");
    }

    @Test
    public void entriesAreRead() throws Exception {
        String read = shell.run("readledger", "-ledgerid", "" + ledger, "-msg");
        for (int i = 0; i < 10; i++) {
            assertContains(read, "entryId: " + i);
            assertContains(read, "line " + i);
        }
    }

    @Test
    public void simpleTestPasses() throws Exception {
        String output = shell.run("simpletest", "-ensemble", "3", "-writeQuorum",
            "2", "-ackQuorum", "2", "-numEntries", "100");
        assertContains(output, "100 entries written");
    }

    @Test
    public void ledgerIsDeleted() throws Exception {
        String id = CLUSTER.run(null, "bk-ledger", "create").ok().text().strip();
        shell.run("deleteledger", "-ledgerid", id, "-force");
        assertEquals(66, CLUSTER.run(null, "bk-ledger", "show", id).status());
    }

    private static void assertContains(String text, String part) {
        assertTrue("\"" + part + "\" not found in:\n" + text, text.contains(part));
    }

    private static byte[] lines(int first, int last) {
        StringBuilder text = new StringBuilder();
        for (int i = first; i <= last; i++) {
            text.append("line ").append(i).append('\n');
        }
        return text.toString().getBytes(StandardCharsets.UTF_8);
    }
}
