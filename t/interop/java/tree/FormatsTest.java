package tree;

import static org.junit.Assert.assertArrayEquals;
import static org.junit.Assert.assertEquals;
import static org.junit.Assert.assertTrue;

import harness.Cluster;
import harness.Processes;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Collection;
import java.util.Map;
import org.apache.bookkeeper.client.BookKeeper;
import org.apache.bookkeeper.client.BookKeeper.DigestType;
import org.apache.bookkeeper.client.LedgerHandle;
import org.apache.bookkeeper.client.api.LedgerMetadata;
import org.junit.After;
import org.junit.Before;
import org.junit.ClassRule;
import org.junit.Rule;
import org.junit.Test;
import org.junit.rules.Timeout;
import org.junit.runner.RunWith;
import org.junit.runners.Parameterized;
import org.junit.runners.Parameterized.Parameter;
import org.junit.runners.Parameterized.Parameters;
import peer.Clients;
import peer.Entries;

/** Tests our programs on every ledger metadata format that Java can write. */
@RunWith(Parameterized.class)
public class FormatsTest {
    private static final byte[] PASSWORD = Entries.bytes("secret");

    @ClassRule
    public static final Cluster CLUSTER = Cluster.initializedByJava().withOurBookies(3);

    @Rule
    public final Timeout limit = Timeout.seconds(300);

    @Parameter
    public int format;

    private BookKeeper client;

    @Parameters(name = "format {0}")
    public static Collection<Integer> formats() {
        return Arrays.asList(1, 2, 3);
    }

    @Before
    public void connect() throws Exception {
        client = Clients.connect(CLUSTER, "v3", settings -> {
            settings.setLedgerMetadataFormatVersion(format);
            settings.setStoreSystemtimeAsLedgerCreationTime(true);
        });
    }

    @After
    public void disconnect() {
        Clients.closeLater(client);
    }

    @Test
    public void closedLedgerIsShownAndRead() throws Exception {
        LedgerHandle writer = written();
        writer.close();
        String shown = show(writer.getId());
        assertContains(shown, "\"state\":\"CLOSED\"");
        assertContains(shown, "\"last\":9");
        assertContains(shown, "\"length\":" + writer.getLength());
        assertContains(shown, "\"ensemble\":3,\"write\":2,\"ack\":2");
        for (String bookie : CLUSTER.bookies().stream().map(Object::toString)
                .map(text -> text.replaceAll(".* ", "")).toList()) {
            assertContains(shown, bookie);
        }
        assertContains(shown, "\"digest\":\"crc32\"");
        assertContains(shown, "\"format\":" + format);
        if (format > 1) {
            assertContains(shown, "\"password\":true");
            assertContains(shown, "\"purpose\":\"tree\"");
        }
        String read = CLUSTER.run(null, "bk-read", "-o", "%e %s\\n",
            "" + writer.getId()).ok().text();
        StringBuilder wanted = new StringBuilder();
        for (int i = 0; i < 10; i++) {
            wanted.append(i).append(' ').append(new String(Entries.entry(i)))
                .append('\n');
        }
        assertEquals(wanted.toString(), read);
    }

    @Test
    public void closingALedgerPreservesItsMetadataFormat() throws Exception {
        LedgerHandle writer = written();
        assertContains(show(writer.getId()), "\"state\":\"OPEN\"");
        Path password = Processes.folder("password").resolve("secret");
        Files.write(password, PASSWORD);
        CLUSTER.run(null, "bk-ledger", "close", "--password-file",
            password.toString(), "" + writer.getId()).ok();
        LedgerMetadata metadata = client.getLedgerMetadata(writer.getId()).get();
        assertEquals(format, metadata.getMetadataFormatVersion());
        assertTrue(metadata.isClosed());
        assertEquals(9, metadata.getLastEntryId());
        if (format > 1) {
            assertArrayEquals(Entries.bytes("tree"),
                metadata.getCustomMetadata().get("purpose"));
            assertTrue(metadata.getCtime() > 1500000000000L);
        }
        Entries.check(client.openLedger(writer.getId(), DigestType.CRC32, PASSWORD),
            0, 9);
    }

    private LedgerHandle written() throws Exception {
        LedgerHandle writer = client.createLedger(3, 2, 2, DigestType.CRC32,
            PASSWORD, Map.of("purpose", Entries.bytes("tree")));
        Entries.add(writer, 0, 9);
        return writer;
    }

    private static String show(long ledger) throws Exception {
        return CLUSTER.run(null, "bk-ledger", "show", "-J", "" + ledger).ok().text();
    }

    private static void assertContains(String text, String part) {
        assertTrue(part + " not found in " + text, text.contains(part));
    }
}
