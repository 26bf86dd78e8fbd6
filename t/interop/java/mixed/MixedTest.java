package mixed;

import static org.junit.Assert.assertArrayEquals;
import static org.junit.Assert.assertEquals;
import static org.junit.Assert.assertThrows;
import static org.junit.Assert.assertTrue;

import harness.Bookie;
import harness.Cluster;
import harness.JavaBookie;
import harness.LiveWriter;
import harness.Processes;
import harness.Programs;
import harness.Wait;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Enumeration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.bookkeeper.client.BKException;
import org.apache.bookkeeper.client.BookKeeper;
import org.apache.bookkeeper.client.BookKeeper.DigestType;
import org.apache.bookkeeper.client.LedgerEntry;
import org.apache.bookkeeper.client.LedgerHandle;
import org.junit.After;
import org.junit.Before;
import org.junit.ClassRule;
import org.junit.Rule;
import org.junit.Test;
import org.junit.rules.Timeout;
import peer.Clients;

/**
 * Tests our clients and the Java client on ensembles that mix our bookies and
 * Apache's. Each client must read, recover and delete ledgers that the other
 * left open, closed or partly written, and both must read the same contents.
 */
public class MixedTest {
    @ClassRule
    public static final MixedCluster MIXED = new MixedCluster();

    private static final byte[] PASSWORD = new byte[0];

    @Rule
    public final Timeout limit = Timeout.seconds(600);

    private final Random random = new Random(1);
    private BookKeeper client;

    @Before
    public void connect() throws Exception {
        client = Clients.connect(cluster(), "v3");
    }

    @After
    public void disconnect() {
        Clients.closeLater(client);
    }

    private static Cluster cluster() {
        return MIXED.cluster();
    }

    private LedgerHandle create() throws Exception {
        return client.createLedger(4, 3, 2, DigestType.CRC32C, PASSWORD);
    }

    /** Creates a ledger on all four bookies, so every write quorum is mixed. */
    private static String createByUs() throws Exception {
        return cluster().run(null, "bk-ledger", "create", "-E", "4", "-W", "3",
            "-A", "2").ok().text().trim();
    }

    private static byte[] readByUs(long id) throws Exception {
        return cluster().run(null, "bk-read", Long.toString(id)).ok().output();
    }

    /** Reads a ledger with the Java client and returns one line per entry. */
    private byte[] readByJava(long id) throws Exception {
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        try (LedgerHandle reader = client.openLedger(id, DigestType.CRC32C,
                PASSWORD)) {
            long last = reader.getLastAddConfirmed();
            if (last < 0) {
                return new byte[0];
            }
            Enumeration<LedgerEntry> entries = reader.readEntries(0, last);
            while (entries.hasMoreElements()) {
                all.write(entries.nextElement().getEntry());
                all.write('\n');
            }
        }
        return all.toByteArray();
    }

    private static String text(byte[] bytes) {
        return new String(bytes, StandardCharsets.UTF_8);
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private static String line(int i) {
        return "line " + i + " " + "x".repeat(i % 300);
    }

    private static byte[] lines(int n) {
        StringBuilder all = new StringBuilder();
        for (int i = 0; i < n; i++) {
            all.append(line(i)).append('\n');
        }
        return bytes(all.toString());
    }

    @Test
    public void bkReadReadsALedgerWrittenByJava() throws Exception {
        LedgerHandle writer = create();
        for (int i = 0; i < 500; i++) {
            writer.addEntry(bytes(line(i)));
        }
        writer.close();
        assertArrayEquals(lines(500), readByUs(writer.getId()));
        cluster().run(null, "bk-read", "--verify", Long.toString(writer.getId()))
            .ok();
    }

    @Test
    public void javaReadsALedgerWrittenByBkAdd() throws Exception {
        String id = createByUs();
        cluster().run(lines(500), "bk-add", id).ok();
        assertArrayEquals(lines(500), readByJava(Long.parseLong(id)));
    }

    /** Apache's bookies refuse the first batch, and then get ordinary adds. */
    @Test
    public void javaBookiesRefuseBatchesQuietly() throws Exception {
        List<Bookie> javas = cluster().bookies().stream()
            .filter(bookie -> bookie instanceof JavaBookie).toList();
        List<Integer> before = javas.stream()
            .map(bookie -> bookie.process().messages().length()).toList();
        String id = createByUs();
        cluster().run(lines(20000), "bk-add", id).ok();
        assertArrayEquals(lines(20000), readByUs(Long.parseLong(id)));
        cluster().run(null, "bk-ledger", "replicate", id).ok();
        cluster().run(null, "bk-ledger", "check", "--deep", id).ok();
        cluster().run(null, "bk-read", "--verify", id).ok();
        for (int i = 0; i < javas.size(); i++) {
            String log = javas.get(i).process().messages().substring(before.get(i));
            // The frames of a stack trace begin with a tab.
            assertTrue(log,
                log.lines().filter(line -> !line.startsWith("\t")).count() < 20);
        }
        // This input is small, because bk-add rightly reports a bookie that falls behind.
        assertEquals("",
            cluster().run(lines(200), "bk-add", createByUs()).ok().messages());
    }

    @Test
    public void bkLedgerRecoversALedgerThatJavaLeftOpen() throws Exception {
        LedgerHandle writer = create();
        for (int i = 0; i < 100; i++) {
            writer.addEntry(bytes(line(i)));
        }
        String id = Long.toString(writer.getId());
        cluster().run(null, "bk-ledger", "recover", id).ok();
        assertThrows(BKException.class, () -> writer.addEntry(bytes("late")));
        assertArrayEquals(lines(100), readByJava(writer.getId()));
        assertArrayEquals(lines(100), readByUs(writer.getId()));
    }

    @Test
    public void javaRecoversALedgerThatBkAddLeftOpen() throws Exception {
        String id = createByUs();
        try (LiveWriter writer = new LiveWriter(cluster(), id)) {
            for (int i = 0; i < 100; i++) {
                writer.send(line(i));
            }
            writer.awaitAcknowledged(100);
            writer.process().kill();
        }
        assertArrayEquals(lines(100), readByJava(Long.parseLong(id)));
        assertArrayEquals(lines(100), readByUs(Long.parseLong(id)));
    }

    @Test
    public void recoveryByJavaFencesBkAdd() throws Exception {
        String id = createByUs();
        try (LiveWriter writer = new LiveWriter(cluster(), id)) {
            writer.send(line(0));
            writer.awaitAcknowledged(1);
            assertArrayEquals(lines(1), readByJava(Long.parseLong(id)));
            assertEquals(77, writer.process().await(60));
        }
        assertArrayEquals(lines(1), readByUs(Long.parseLong(id)));
    }

    @Test
    public void eachClientDeletesALedgerCreatedByTheOther() throws Exception {
        long ours = Long.parseLong(createByUs());
        cluster().run(lines(10), "bk-add", Long.toString(ours)).ok();
        client.deleteLedger(ours);
        assertEquals(66, cluster().run(null, "bk-read", Long.toString(ours))
            .status());
        LedgerHandle javas = create();
        javas.addEntry(bytes("one"));
        javas.close();
        cluster().run(null, "bk-ledger", "delete", "-y",
            Long.toString(javas.getId())).ok();
        assertThrows(BKException.BKNoSuchLedgerExistsOnMetadataServerException.class,
            () -> readByJava(javas.getId()));
    }

    /** Kills bk-add at a random point, then recovers with both clients at once. */
    @Test
    public void concurrentRecoveriesAgreeAfterBkAddIsKilled() throws Exception {
        Path input = Processes.folder("input").resolve("lines");
        Files.write(input, lines(20000));
        for (int round = 0; round < 4; round++) {
            String id = createByUs();
            Processes.Child writer = Programs.start(cluster().uri(), input,
                "bk-add", "--window", "1000", "-o", "%e\n", id);
            int goal = random.nextInt(8000);
            Wait.until(60, "some entries are acknowledged",
                () -> writer.output().length > goal || !writer.isAlive());
            writer.kill();
            long acknowledged = text(writer.output()).lines().count();
            recoverByBoth(Long.parseLong(id));
            assertReadersAgree(Long.parseLong(id), acknowledged, 20000);
        }
    }

    /** Fences a Java writer that has thousands of adds outstanding. */
    @Test
    public void concurrentRecoveriesAgreeWhileJavaIsWriting() throws Exception {
        for (int round = 0; round < 4; round++) {
            LedgerHandle writer = create();
            AtomicLong acknowledged = new AtomicLong();
            int goal = 1 + random.nextInt(2000);
            for (int i = 0; i < 5000; i++) {
                writer.asyncAddEntry(bytes(line(i)), (rc, handle, entry, context) -> {
                    if (rc == BKException.Code.OK) {
                        acknowledged.incrementAndGet();
                    }
                }, null);
            }
            Wait.until(60, "some entries are acknowledged",
                () -> acknowledged.get() >= goal);
            long before = acknowledged.get();
            recoverByBoth(writer.getId());
            assertReadersAgree(writer.getId(), before, 5000);
        }
    }

    /** Recovers a ledger with the Java client and bk-ledger concurrently. */
    private void recoverByBoth(long id) throws Exception {
        CompletableFuture<Void> java = CompletableFuture.runAsync(() -> {
            try {
                client.openLedger(id, DigestType.CRC32C, PASSWORD).close();
            } catch (Exception e) {
                throw new AssertionError("Java cannot recover " + id, e);
            }
        });
        Programs.Result ours = cluster().run(null, "bk-ledger", "recover",
            Long.toString(id));
        java.get();
        ours.ok();
    }

    /**
     * Checks that both clients read the same prefix of the input and that it
     * includes every acknowledged entry.
     */
    private void assertReadersAgree(long id, long acknowledged, int given)
            throws Exception {
        byte[] seen = readByJava(id);
        assertArrayEquals("bk-read and Java read the same entries", seen, readByUs(id));
        long n = text(seen).lines().count();
        assertTrue(n + " entries, " + acknowledged + " acknowledged",
            n >= acknowledged && n <= given);
        assertArrayEquals("the entries are a prefix of the input", lines((int) n), seen);
    }

    /** Both clients keep writing while a bookie of each kind is killed. */
    @Test
    public void aKilledBookieOfEitherKindIsReplaced() throws Exception {
        for (Bookie victim : List.of(cluster().bookies().get(0),
                cluster().bookies().get(2))) {
            LedgerHandle writer = client.createLedger(3, 3, 2,
                DigestType.CRC32C, PASSWORD);
            String id = cluster().run(null, "bk-ledger", "create", "-E", "3",
                "-W", "3", "-A", "2").ok().text().trim();
            try (LiveWriter ours = new LiveWriter(cluster(), id)) {
                for (int i = 0; i < 50; i++) {
                    writer.addEntry(bytes(line(i)));
                    ours.send(line(i));
                }
                ours.awaitAcknowledged(50);
                victim.kill();
                for (int i = 50; i < 100; i++) {
                    writer.addEntry(bytes(line(i)));
                    ours.send(line(i));
                }
                ours.awaitAcknowledged(100);
                assertEquals(ours.process().messages(), 0, ours.process().stop());
            }
            writer.close();
            assertArrayEquals(lines(100), readByUs(writer.getId()));
            assertArrayEquals(lines(100), readByJava(Long.parseLong(id)));
            cluster().unregister(victim.id());
            victim.start();
        }
    }
}
