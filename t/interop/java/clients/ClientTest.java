package clients;

import harness.Cluster;
import java.util.Arrays;
import java.util.Collection;
import org.apache.bookkeeper.client.BookKeeper;
import org.apache.bookkeeper.client.BookKeeper.DigestType;
import org.apache.bookkeeper.client.LedgerHandle;
import org.junit.After;
import org.junit.Before;
import org.junit.Rule;
import org.junit.rules.Timeout;
import org.junit.runner.RunWith;
import org.junit.runners.Parameterized;
import org.junit.runners.Parameterized.Parameter;
import org.junit.runners.Parameterized.Parameters;
import peer.Clients;
import peer.Entries;

/** Base class for Java client tests on our bookies, run once per protocol. */
@RunWith(Parameterized.class)
public abstract class ClientTest {
    protected static final DigestType DIGEST = DigestType.CRC32C;
    protected static final byte[] PASSWORD = Entries.bytes("secret");

    @Rule
    public final Timeout limit = Timeout.seconds(300);

    @Parameter
    public String protocol;

    protected BookKeeper client;

    @Parameters(name = "{0}")
    public static Collection<String> protocols() {
        return Arrays.asList("v3", "v2");
    }

    protected abstract Cluster cluster();

    @Before
    public void connect() throws Exception {
        client = Clients.connect(cluster(), protocol);
    }

    @After
    public void disconnect() {
        Clients.closeLater(client);
    }

    /** Creates a ledger with the default digest and password. */
    protected LedgerHandle create(int ensemble, int write, int ack)
            throws Exception {
        return client.createLedger(ensemble, write, ack, DIGEST, PASSWORD);
    }

    protected LedgerHandle open(long ledger) throws Exception {
        return client.openLedger(ledger, DIGEST, PASSWORD);
    }

    protected LedgerHandle openNoRecovery(long ledger) throws Exception {
        return client.openLedgerNoRecovery(ledger, DIGEST, PASSWORD);
    }
}
