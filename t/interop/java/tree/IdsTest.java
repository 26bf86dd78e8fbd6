package tree;

import static org.junit.Assert.assertEquals;
import static org.junit.Assert.assertTrue;

import harness.Cluster;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.bookkeeper.client.BookKeeper;
import org.apache.bookkeeper.client.BookKeeper.DigestType;
import org.apache.bookkeeper.client.BookKeeperAdmin;
import org.apache.bookkeeper.client.LedgerHandle;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs;
import org.junit.After;
import org.junit.Before;
import org.junit.ClassRule;
import org.junit.Rule;
import org.junit.Test;
import org.junit.rules.Timeout;
import peer.Clients;
import peer.Entries;

/** Tests ledger IDs of up to 63 bits with our tools and the Java client. */
public class IdsTest {
    private static final DigestType DIGEST = DigestType.CRC32C;
    private static final byte[] NONE = new byte[0];

    @ClassRule
    public static final Cluster CLUSTER = Cluster.initializedByUs().withOurBookies(3);

    @Rule
    public final Timeout limit = Timeout.seconds(300);

    private BookKeeper client;

    @Before
    public void connect() throws Exception {
        client = Clients.connect(CLUSTER, "v3");
    }

    @After
    public void disconnect() {
        Clients.closeLater(client);
    }

    @Test
    public void concurrentClientsNeverGetTheSameLedgerId() throws Exception {
        Set<Long> ids = Collections.synchronizedSet(new TreeSet<>());
        createOnBothSides(ids, 20);
        assertEquals(40, ids.size());
        assertTrue(listedByJava().containsAll(ids));
        assertTrue(listedByOurs().containsAll(ids));
    }

    /** The node /idgen-long tells both clients that the 31-bit IDs are used up. */
    @Test
    public void bothClientsAllocateLongLedgerIds() throws Exception {
        for (String node : List.of("", "/HOB-0000000003")) {
            Cluster.session().create(CLUSTER.root() + "/idgen-long" + node, NONE,
                ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
        }
        Set<Long> ids = Collections.synchronizedSet(new TreeSet<>());
        disconnect();
        connect();
        createOnBothSides(ids, 5);
        assertEquals(10, ids.size());
        for (long id : ids) {
            assertEquals(3, id >> 32);
        }
        assertTrue(listedByJava().containsAll(ids));
        assertTrue(listedByOurs().containsAll(ids));
    }

    @Test
    public void javaReadsOurLedgersWithLargeIds() throws Exception {
        long[] ids = {2147483647L, 4294967296L, 99999999999L, Long.MAX_VALUE};
        for (long id : ids) {
            CLUSTER.run(null, "bk-ledger", "create", "--id", "" + id).ok();
            CLUSTER.run(Entries.bytes("one\ntwo\n"), "bk-add", "" + id).ok();
            LedgerHandle reader = client.openLedger(id, DIGEST, NONE);
            assertEquals(1, reader.getLastAddConfirmed());
            assertEquals("two", new String(
                reader.readEntries(1, 1).nextElement().getEntry()));
            assertTrue(listedByJava().contains(id));
            client.deleteLedger(id);
            assertEquals(66, CLUSTER.run(null, "bk-ledger", "show", "" + id)
                .status());
        }
    }

    @Test
    public void ourToolsReadJavaLedgersWithLargeIds() throws Exception {
        long[] ids = {2147483648L, 9999999999L, 10000000000L, 1L << 62,
            Long.MAX_VALUE - 1};
        for (long id : ids) {
            LedgerHandle writer = client.createLedgerAdv(id, 3, 3, 2, DIGEST, NONE,
                Collections.emptyMap());
            writer.addEntry(0, Entries.bytes("one"));
            writer.close();
            assertEquals("one\n", CLUSTER.run(null, "bk-read", "" + id).ok().text());
            assertTrue(listedByOurs().contains(id));
            CLUSTER.run(null, "bk-ledger", "delete", "-y", "" + id).ok();
            assertTrue(!listedByJava().contains(id));
        }
    }

    private void createOnBothSides(Set<Long> ids, int count) throws Exception {
        CompletableFuture<Void> ours = CompletableFuture.runAsync(() -> {
            try {
                for (int i = 0; i < count; i++) {
                    ids.add(Long.parseLong(CLUSTER.run(null, "bk-ledger", "create")
                        .ok().text().strip()));
                }
            } catch (Exception e) {
                throw new AssertionError(e);
            }
        });
        for (int i = 0; i < count; i++) {
            LedgerHandle writer = client.createLedger(3, 3, 2, DIGEST, NONE);
            ids.add(writer.getId());
            writer.close();
        }
        ours.get(90, TimeUnit.SECONDS);
    }

    private List<Long> listedByJava() throws Exception {
        List<Long> ids = new ArrayList<>();
        try (BookKeeperAdmin admin = new BookKeeperAdmin(client)) {
            admin.listLedgers().forEach(ids::add);
        }
        return ids;
    }

    private static List<Long> listedByOurs() throws Exception {
        return CLUSTER.run(null, "bk-ledger", "list", "-o", "%l\\n").ok().text()
            .lines().map(Long::parseLong).toList();
    }
}
