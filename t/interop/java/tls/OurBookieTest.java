package tls;

import static org.junit.Assert.assertArrayEquals;
import static org.junit.Assert.assertEquals;
import static org.junit.Assert.assertThrows;

import harness.Bookie;
import harness.Cluster;
import harness.Processes;
import harness.Wait;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Consumer;
import org.apache.bookkeeper.client.BKException;
import org.apache.bookkeeper.client.BookKeeper;
import org.apache.bookkeeper.client.BookKeeper.DigestType;
import org.apache.bookkeeper.client.LedgerHandle;
import org.apache.bookkeeper.conf.ClientConfiguration;
import org.junit.Rule;
import org.junit.Test;
import peer.Clients;
import peer.Entries;

/** Apache's client uses TLS with bk-bookied. */
public final class OurBookieTest {
    private static final byte[] PASSWORD = new byte[0];
    /** The JDK provider verifies the name to which the bookie's address resolves. */
    private static final Identity SERVER =
        new Identity("server", "ca", "IP:127.0.0.1,DNS:localhost", 2);
    private static final Identity BROKER = new Identity("broker");

    @Rule
    public final Cluster cluster = Cluster.initializedByUs();

    private Bookie bookie;

    private void start(String... options) throws Exception {
        bookie = cluster.ours(SERVER.options(options));
        bookie.start();
    }

    /** Writes a ledger, recovers it with a second handle and reads it. */
    private void writeAndRecover(String protocol, Consumer<ClientConfiguration> tls)
            throws Exception {
        BookKeeper client = Clients.connect(cluster, protocol, tls);
        try {
            LedgerHandle writer = client.createLedger(1, 1, 1, DigestType.CRC32C, PASSWORD);
            byte[] large = Entries.ofSize(5_000_000);
            Entries.add(writer, 0, 49);
            writer.addEntry(large);
            LedgerHandle reader = client.openLedger(writer.getId(), DigestType.CRC32C,
                PASSWORD);
            assertEquals(50, reader.getLastAddConfirmed());
            Entries.check(reader, 0, 49);
            assertArrayEquals(large, reader.readEntries(50, 50).nextElement().getEntry());
        } finally {
            Clients.closeLater(client);
        }
    }

    private void assertRefused(String protocol, Consumer<ClientConfiguration> tls,
            String logged) {
        assertThrows(BKException.class, () -> writeAndRecover(protocol, tls));
        Wait.until(60, "the bookie logs: " + logged,
            () -> bookie.process().messages().contains(logged));
    }

    private void worksWith(String provider, String version) throws Exception {
        start("--tls-client-auth");
        for (String protocol : new String[] {"v2", "v3"}) {
            writeAndRecover(protocol, settings -> {
                BROKER.apply(settings);
                settings.setTLSProvider(provider);
                settings.setTLSEnabledProtocols(version);
            });
        }
    }

    @Test
    public void bothProtocolsWorkWithTheDefaultProvider() throws Exception {
        worksWith("OpenSSL", "TLSv1.3");
    }

    @Test
    public void bothProtocolsWorkWithTheJdkProvider() throws Exception {
        worksWith("JDK", "TLSv1.3");
    }

    @Test
    public void bothProtocolsWorkWithThePreviousTlsVersion() throws Exception {
        worksWith("OpenSSL", "TLSv1.2");
    }

    @Test
    public void plaintextAndInvalidCertificatesAreRefused() throws Exception {
        start("--tls-client-auth");
        assertRefused("v2", settings -> { }, "the peer does not use TLS");
        assertRefused("v3", new Identity("broker", "ca", "DNS:broker", -1)::apply,
            "certificate has expired");
        assertRefused("v2", settings -> {
            BROKER.apply(settings);
            settings.setTLSClientAuthentication(false);
        }, "the peer sent no TLS certificate");
    }

    @Test
    public void peersFileLimitsTheRightsOfACertificate() throws Exception {
        Path peers = Processes.folder("peers").resolve("peers");
        Files.writeString(peers, "broker tls add read\nreader tls read\n");
        start("--peers-file", peers.toString());
        writeAndRecover("v2", BROKER::apply);
        Identity reader = new Identity("reader");
        assertThrows(BKException.BKUnauthorizedAccessException.class,
            () -> writeAndRecover("v2", reader::apply));
        assertRefused("v3", new Identity("stranger")::apply, "unknown TLS peer");
    }
}
