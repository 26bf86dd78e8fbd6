package clients;

import static org.junit.Assert.assertEquals;
import static org.junit.Assert.assertTrue;

import harness.Cluster;
import harness.LiveWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Enumeration;
import java.util.stream.IntStream;
import org.apache.bookkeeper.client.BookKeeper.DigestType;
import org.apache.bookkeeper.client.LedgerEntry;
import org.apache.bookkeeper.client.LedgerHandle;
import org.junit.ClassRule;
import org.junit.Rule;
import org.junit.Test;
import org.junit.rules.TemporaryFolder;

/** The Java client reads and recovers the compressed batches that bk-add wrote. */
public class BatchedLedgerTest extends ClientTest {
    @ClassRule
    public static final Cluster CLUSTER = Cluster.initializedByUs().withOurBookies(3);

    private static final int COUNT = 1500;
    private static final String[] LINES = IntStream.range(0, COUNT)
        .mapToObj(i -> "x".repeat(i % 90) + i).toArray(String[]::new);

    @Rule
    public final TemporaryFolder folder = new TemporaryFolder();

    @Override
    protected Cluster cluster() {
        return CLUSTER;
    }

    @Test
    public void ledgersOfEveryDigestAreRecoveredAndRead() throws Exception {
        recoverAndRead("crc32c", DigestType.CRC32C, 3);
        recoverAndRead("crc32", DigestType.CRC32, 3);
        recoverAndRead("hmac", DigestType.MAC, 3);
        recoverAndRead("dummy", DigestType.DUMMY, 3);
    }

    @Test
    public void stripedLedgerIsRecoveredAndRead() throws Exception {
        recoverAndRead("crc32c", DigestType.CRC32C, 2);
    }

    @Test
    public void ledgerWithOmittedLinesIsRead() throws Exception {
        Path file = folder.newFile().toPath();
        String name = "omitted-" + protocol;
        Files.writeString(file, "noise\n" + String.join("\nnoise\n", LINES) + "\n");
        CLUSTER.run(null, "bk-ship", "--plain", "--omit", "noise", name, file.toString()).ok();
        String id = CLUSTER.run(null, "bk-read", "-c", "1", "-o", "%l", name).ok().text();
        try (LedgerHandle reader = client.openLedger(Long.parseLong(id.trim()),
                DigestType.CRC32C, new byte[0])) {
            assertEquals(Files.size(file) - COUNT, reader.getLength());
            assertEquals(COUNT, check(reader.readEntries(0, COUNT - 1), 0));
        }
    }

    /** Kills bk-add after a burst, and lets the Java client take over. */
    private void recoverAndRead(String name, DigestType digest, int writeQuorum)
            throws Exception {
        // --verify needs every copy, and only those of the ack quorum are guaranteed.
        String quorum = Integer.toString(writeQuorum);
        String id = CLUSTER.run(null, "bk-ledger", "create", "-E", "3", "-W", quorum,
            "-A", quorum, "--digest", name).ok().text().trim();
        try (LiveWriter writer = new LiveWriter(CLUSTER, id)) {
            writer.send(LINES);
            writer.awaitAcknowledged(COUNT);
        }
        try (LedgerHandle reader = client.openLedger(Long.parseLong(id), digest,
                new byte[0])) {
            assertEquals(name, COUNT - 1, reader.getLastAddConfirmed());
            assertEquals(name, String.join("", LINES).length(), reader.getLength());
            assertEquals(name, COUNT, check(reader.readEntries(0, COUNT - 1), 0));
            if (protocol.equals("v2") && writeQuorum == 3) {
                // These reads start and end in the middle of stored batches.
                for (int next = 0; next < COUNT - 700;) {
                    next = check(reader.batchReadEntries(next, 700, 1 << 20), next);
                }
            }
        }
        CLUSTER.run(null, "bk-read", "--verify", id).ok();
    }

    /** Checks entries that start at an id, and returns the id after the last. */
    private static int check(Enumeration<LedgerEntry> entries, int first) {
        int next = first;
        assertTrue("entry " + first + " is returned", entries.hasMoreElements());
        while (entries.hasMoreElements()) {
            LedgerEntry entry = entries.nextElement();
            assertEquals(next, entry.getEntryId());
            assertEquals(LINES[next++],
                new String(entry.getEntry(), StandardCharsets.UTF_8));
        }
        return next;
    }
}
