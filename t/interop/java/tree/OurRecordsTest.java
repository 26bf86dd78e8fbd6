package tree;

import static org.junit.Assert.assertArrayEquals;
import static org.junit.Assert.assertEquals;
import static org.junit.Assert.assertTrue;

import harness.Cluster;
import harness.Processes;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Enumeration;
import java.util.Map;
import org.apache.bookkeeper.client.BookKeeper;
import org.apache.bookkeeper.client.BookKeeper.DigestType;
import org.apache.bookkeeper.client.LedgerEntry;
import org.apache.bookkeeper.client.LedgerHandle;
import org.apache.bookkeeper.client.api.LedgerMetadata;
import org.junit.After;
import org.junit.Before;
import org.junit.ClassRule;
import org.junit.Rule;
import org.junit.Test;
import org.junit.rules.Timeout;
import peer.Clients;
import peer.Entries;

/** Tests the Java client on ledgers that our programs create. */
public class OurRecordsTest {
    private static final Map<String, DigestType> DIGESTS = Map.of(
        "crc32c", DigestType.CRC32C, "crc32", DigestType.CRC32,
        "hmac", DigestType.MAC, "dummy", DigestType.DUMMY);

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
    public void javaReadsEveryDigestWithAPassword() throws Exception {
        for (String digest : DIGESTS.keySet()) {
            checkLedger(digest, "secret");
        }
    }

    @Test
    public void javaReadsEveryDigestWithoutAPassword() throws Exception {
        for (String digest : DIGESTS.keySet()) {
            checkLedger(digest, "");
        }
    }

    private void checkLedger(String digest, String password) throws Exception {
        Path file = Processes.folder("password").resolve("password");
        Files.writeString(file, password);
        String id = CLUSTER.run(null, "bk-ledger", "create", "-E", "3", "-W", "2",
            "-A", "2", "--digest", digest, "--password-file", file.toString(),
            "--property", "purpose=tree").ok().text().strip();
        CLUSTER.run(Entries.bytes("one\n\nthree"), "bk-add", "--password-file",
            file.toString(), id).ok();
        LedgerHandle reader = client.openLedger(Long.parseLong(id),
            DIGESTS.get(digest), Entries.bytes(password));
        LedgerMetadata metadata = reader.getLedgerMetadata();
        assertEquals(3, metadata.getMetadataFormatVersion());
        assertEquals(3, metadata.getEnsembleSize());
        assertEquals(2, metadata.getWriteQuorumSize());
        assertEquals(2, metadata.getAckQuorumSize());
        assertTrue(metadata.isClosed());
        assertEquals(8, metadata.getLength());
        assertArrayEquals(Entries.bytes("tree"),
            metadata.getCustomMetadata().get("purpose"));
        Enumeration<LedgerEntry> entries = reader.readEntries(0, 2);
        for (String text : new String[] {"one", "", "three"}) {
            assertEquals(text, new String(entries.nextElement().getEntry()));
        }
    }
}
