package tls;

import static org.junit.Assert.assertArrayEquals;
import static org.junit.Assert.assertEquals;
import static org.junit.Assert.assertTrue;

import harness.AddLoop;
import harness.Bookie;
import harness.Cluster;
import harness.JavaBookie.Storage;
import harness.Programs;
import java.util.Arrays;
import java.util.Enumeration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import org.apache.bookkeeper.client.BookKeeper;
import org.apache.bookkeeper.client.BookKeeper.DigestType;
import org.apache.bookkeeper.client.LedgerEntry;
import org.apache.bookkeeper.client.LedgerHandle;
import org.junit.AfterClass;
import org.junit.BeforeClass;
import org.junit.ClassRule;
import org.junit.FixMethodOrder;
import org.junit.Test;
import org.junit.runners.MethodSorters;
import peer.Clients;
import peer.Entries;

/**
 * Our tools use three Java bookies over TLS, and then migrate them as bk-operate(7)
 * describes. The migration runs last, because it stops those bookies.
 */
@FixMethodOrder(MethodSorters.NAME_ASCENDING)
public final class MigrationTest {
    private static final int PULSAR_FRAME = 5_253_120;
    /** Fills a frame, with the 28 bytes of a v2 add, the entry header and the CRC. */
    private static final byte[] LARGEST = Entries.ofSize(PULSAR_FRAME - 28 - 32 - 4);
    private static final byte[] PASSWORD = new byte[0];
    private static final Identity HOST = new Identity("host");

    @ClassRule
    public static final Cluster CLUSTER = Cluster.initializedByJava();

    private static List<Bookie> javas;
    private static BookKeeper broker;

    private final AtomicBoolean nextIsLargest = new AtomicBoolean();
    private final Set<Long> largest = ConcurrentHashMap.newKeySet();

    @BeforeClass
    public static void start() throws Exception {
        for (int i = 0; i < 3; i++) {
            CLUSTER.java(Storage.SORTED,
                HOST.javaSettings("nettyMaxFrameSizeBytes=" + PULSAR_FRAME)).begin();
        }
        javas = List.copyOf(CLUSTER.bookies());
        javas.forEach(Bookie::await);
        broker = Clients.connect(CLUSTER, "v2", settings -> {
            HOST.apply(settings);
            settings.setNettyMaxFrameSizeBytes(PULSAR_FRAME);
        });
    }

    @AfterClass
    public static void stop() {
        Clients.closeLater(broker);
    }

    private static Programs.Result run(byte[] input, String program, String... args)
            throws Exception {
        return CLUSTER.run(input, program, HOST.options(args)).ok();
    }

    @Test
    public void javaBookiesServeOnlyToolsWithAValidCertificate() throws Exception {
        byte[] line = new byte[5_000_001];
        Arrays.fill(line, (byte) 'x');
        line[line.length - 1] = '\n';
        run(line, "bk-add", "large");
        assertArrayEquals(line, run(null, "bk-read", "large").output());

        Programs.Result refused = CLUSTER.run(null, "bk-read",
            new Identity("expired", "ca", "DNS:client", -1).options("large"));
        assertEquals(refused.messages(), 77, refused.status());
        assertTrue(refused.messages(),
            refused.messages().contains("the peer refused the TLS connection"));
    }

    private byte[] newEntry(long id) {
        if (nextIsLargest.getAndSet(false)) {
            largest.add(id);
        }
        return entry(id);
    }

    private byte[] entry(long id) {
        return largest.contains(id) ? LARGEST : Entries.entry(id);
    }

    /** Waits until the load has added more entries, one of the maximum size. */
    private void advance(AddLoop load) {
        nextIsLargest.set(true);
        load.await(load.acknowledged() + 100);
        assertEquals(0, load.firstError());
    }

    @Test
    public void migrationUnderLoadKeepsEveryEntry() throws Exception {
        run(Entries.bytes("one\ntwo\n"), "bk-add", "words");
        LedgerHandle writer = broker.createLedger(3, 2, 2, DigestType.CRC32C, PASSWORD);
        AddLoop load = new AddLoop(writer, this::newEntry).start(1);
        advance(load);
        Set<String> ours = ConcurrentHashMap.newKeySet();
        for (int i = 0; i < 3; i++) {
            Bookie bookie = CLUSTER.ours(HOST.options("--tls-client-auth"));
            bookie.start();
            ours.add(bookie.id());
        }
        for (Bookie old : javas) {
            advance(load);
            old.stop();
            CLUSTER.awaitUnregistered(old.id());
            advance(load);
            run(null, "bk-ledger", "bookie", "--retire", "--wait", old.id());
        }
        advance(load);
        long count = load.stop();
        assertEquals(0, load.firstError());
        assertEquals(8, largest.size());
        writer.close();

        run(null, "bk-ledger", "check", "--deep");
        assertEquals("one\ntwo\n", run(null, "bk-read", "words").text());
        LedgerHandle reader = broker.openLedger(writer.getId(), DigestType.CRC32C, PASSWORD);
        assertEquals(count - 1, reader.getLastAddConfirmed());
        assertEquals(ours, reader.getLedgerMetadata().getAllEnsembles().values().stream()
            .flatMap(List::stream).map(Object::toString).collect(Collectors.toSet()));
        for (long first = 0; first < count; first += 500) {
            long last = Math.min(first + 500, count) - 1;
            Enumeration<LedgerEntry> entries = reader.readEntries(first, last);
            for (long id = first; id <= last; id++) {
                assertArrayEquals("entry " + id, entry(id), entries.nextElement().getEntry());
            }
        }
    }
}
