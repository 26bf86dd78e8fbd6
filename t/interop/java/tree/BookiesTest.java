package tree;

import static org.junit.Assert.assertEquals;
import static org.junit.Assert.assertNotEquals;
import static org.junit.Assert.assertTrue;

import harness.Bookie;
import harness.Cluster;
import harness.JavaBookie.Storage;
import harness.Programs;
import harness.Wait;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import org.junit.ClassRule;
import org.junit.Rule;
import org.junit.Test;
import org.junit.rules.Timeout;
import org.junit.runner.RunWith;
import org.junit.runners.Parameterized;
import org.junit.runners.Parameterized.Parameter;
import org.junit.runners.Parameterized.Parameters;
import peer.Shell;

/** Tests both kinds of bookie in a cluster that either side initialized. */
@RunWith(Parameterized.class)
public class BookiesTest {
    @ClassRule
    public static final Cluster OURS =
        Cluster.initializedByUs().withOurBookies(1).withJavaBookies(1);
    @ClassRule
    public static final Cluster JAVAS =
        Cluster.initializedByJava().withOurBookies(1).withJavaBookies(1);

    @Rule
    public final Timeout limit = Timeout.seconds(300);

    @Parameter
    public String creator;

    @Parameters(name = "initialized by {0}")
    public static Collection<String> creators() {
        return Arrays.asList("bk-ledger", "Java");
    }

    private Cluster cluster() {
        return creator.equals("bk-ledger") ? OURS : JAVAS;
    }

    private Bookie ours() {
        return cluster().bookies().get(0);
    }

    private Bookie java() {
        return cluster().bookies().get(1);
    }

    @Test
    public void bothToolsShowBookiesAndCookiesOfBothKinds() throws Exception {
        Shell shell = new Shell(cluster());
        String instance = program("bk-ledger", "cluster", "-o", "%I");
        assertContains(shell.run("whatisinstanceid"), instance);
        for (Bookie bookie : List.of(ours(), java())) {
            assertContains(shell.run("listbookies", "-rw"), bookie.id());
            assertContains(shell.run("cookie_get", bookie.id()), instance);
            awaitListed(bookie, "up\twritable");
            assertContains(program("bk-ledger", "bookie", bookie.id()), bookie.id());
            assertContains(program("bk-ledger", "bookie", "--cookie", "show",
                bookie.id()), instance);
        }
    }

    @Test
    public void killedBookiesRegisterAgainAfterARestart() throws Exception {
        for (Bookie bookie : List.of(ours(), java())) {
            bookie.kill();
            bookie.start();
            awaitListed(bookie, "up");
        }
    }

    /** The cookie of either kind of bookie protects its ID from the other kind. */
    @Test
    public void bookieCannotStartWithTheIdOfTheOtherKind() throws Exception {
        Bookie impostor = cluster().java(Storage.SORTED, "bookieId=" + ours().id());
        impostor.begin();
        assertNotEquals(0, impostor.process().await(60));
        assertContains(impostor.process().messages(), "Cookie");
        impostor.kill();
        impostor = cluster().ours("--id", java().id());
        impostor.begin();
        assertNotEquals(0, impostor.process().await(60));
        assertContains(impostor.process().messages(), java().id());
        impostor.kill();
    }

    @Test
    public void bothToolsListReadOnlyBookiesOfBothKinds() throws Exception {
        Bookie ours = cluster().ours("--read-only");
        Bookie java = cluster().java(Storage.SORTED, "forceReadOnlyBookie=true");
        ours.begin();
        java.begin();
        ours.await();
        Wait.until(60, "both are registered read-only", () ->
            cluster().isRegistered("readonly/" + ours.id())
                && cluster().isRegistered("readonly/" + java.id()));
        String shown = new Shell(cluster()).run("listbookies", "-ro");
        for (Bookie bookie : new Bookie[] {ours, java}) {
            assertContains(shown, bookie.id());
            awaitListed(bookie, "up\tread-only");
        }
        ours.kill();
        java.kill();
    }

    @Test
    public void existingClusterIsNotInitializedAgain() throws Exception {
        String instance = program("bk-ledger", "cluster", "-o", "%I");
        assertNotEquals(0, cluster().run(null, "bk-ledger", "cluster", "init")
            .status());
        try {
            new Shell(cluster()).run("initnewcluster");
        } catch (AssertionError refused) {
            // The shell may fail; the instance ID is checked below.
        }
        assertEquals(instance, program("bk-ledger", "cluster", "-o", "%I"));
    }

    /** Polls the listing, because a busy bookie can miss the status query. */
    private void awaitListed(Bookie bookie, String as) throws Exception {
        Wait.until(60, bookie + " is listed as " + as, () ->
            program("bk-ledger", "bookies").contains(bookie.id() + "\t" + as + "\t"));
    }

    private String program(String name, String... args) throws Exception {
        Programs.Result result = cluster().run(null, name, args).ok();
        return result.text();
    }

    private static void assertContains(String text, String part) {
        assertTrue("\"" + part + "\" not found in:\n" + text, text.contains(part));
    }
}
