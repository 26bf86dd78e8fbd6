package old;

import static org.junit.Assert.assertArrayEquals;
import static org.junit.Assert.assertEquals;
import static org.junit.Assert.assertFalse;

import harness.Cluster;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Enumeration;
import java.util.List;
import org.apache.bookkeeper.client.BookKeeper;
import org.apache.bookkeeper.client.BookKeeper.DigestType;
import org.apache.bookkeeper.client.LedgerEntry;
import org.apache.bookkeeper.client.LedgerHandle;
import org.apache.bookkeeper.conf.ClientConfiguration;
import org.junit.After;
import org.junit.Before;
import org.junit.ClassRule;
import org.junit.Rule;
import org.junit.rules.Timeout;
import org.junit.runner.RunWith;
import org.junit.runners.Parameterized;
import org.junit.runners.Parameterized.Parameter;
import org.junit.runners.Parameterized.Parameters;

/**
 * Base class for tests of old Java clients on our bookies, run once for each
 * protocol that the client supports. This class and all tests whose names do not
 * start with "Later" must also compile against 4.3.2.
 */
@RunWith(Parameterized.class)
public abstract class OldTest {
    @ClassRule
    public static final Cluster CLUSTER = Cluster.initializedByUs().withOurBookies(5);

    protected static final DigestType DIGEST = DigestType.CRC32;
    protected static final byte[] PASSWORD = "secret".getBytes(StandardCharsets.UTF_8);

    @Rule
    public final Timeout limit = Timeout.seconds(300);

    @Parameter
    public String protocol;

    protected BookKeeper client;

    @Parameters(name = "{0}")
    public static List<String> protocols() {
        List<String> protocols = new ArrayList<>(List.of("v3"));
        try {
            ClientConfiguration.class.getMethod("getUseV2WireProtocol");
            protocols.add("v2");
        } catch (NoSuchMethodException e) {
            // Version 4.3.2 supports only protocol v3.
        }
        return protocols;
    }

    /** Milliseconds between explicit LACs of the client; 0 for none. */
    protected int lacInterval() {
        return 0;
    }

    @Before
    public void connect() throws Exception {
        ClientConfiguration configuration = new ClientConfiguration();
        configuration.setProperty("zkServers", CLUSTER.zookeeper());
        configuration.setProperty("zkLedgersRootPath", CLUSTER.root());
        configuration.setProperty("useV2WireProtocol", protocol.equals("v2"));
        configuration.setProperty("explicitLacInterval", lacInterval());
        client = new BookKeeper(configuration);
    }

    @After
    public void disconnect() throws Exception {
        Thread closing = new Thread(() -> {
            try {
                client.close();
            } catch (Exception e) {
                // The test is over, so the error does not affect its result.
            }
        });
        closing.setDaemon(true);
        closing.start();
    }

    protected LedgerHandle create(int ensemble, int write, int ack) throws Exception {
        return client.createLedger(ensemble, write, ack, DIGEST, PASSWORD);
    }

    protected static byte[] entry(long number) {
        return ("entry " + number).getBytes(StandardCharsets.UTF_8);
    }

    protected static void add(LedgerHandle writer, int first, int last)
            throws Exception {
        for (int i = first; i <= last; i++) {
            assertEquals(i, writer.addEntry(entry(i)));
        }
    }

    protected static void check(LedgerHandle reader, int first, int last)
            throws Exception {
        Enumeration<LedgerEntry> entries = reader.readEntries(first, last);
        for (int i = first; i <= last; i++) {
            assertArrayEquals(entry(i), entries.nextElement().getEntry());
        }
        assertFalse(entries.hasMoreElements());
    }
}
