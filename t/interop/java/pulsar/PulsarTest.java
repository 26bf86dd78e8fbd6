package pulsar;

import static org.junit.Assert.assertArrayEquals;
import static org.junit.Assert.assertEquals;
import static org.junit.Assert.assertNull;
import static org.junit.Assert.assertTrue;

import harness.Bookie;
import harness.Cluster;
import harness.JavaBookie.Storage;
import harness.Processes;
import harness.Programs;
import harness.Wait;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URL;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.bookkeeper.client.BookKeeper;
import org.apache.bookkeeper.client.BookKeeper.DigestType;
import org.apache.bookkeeper.client.BookKeeperAdmin;
import org.apache.bookkeeper.client.LedgerHandle;
import org.apache.bookkeeper.conf.ServerConfiguration;
import org.apache.bookkeeper.meta.MetadataDrivers;
import org.apache.pulsar.common.policies.data.BookieInfo;
import org.apache.pulsar.common.policies.data.BookiesRackConfiguration;
import org.apache.pulsar.metadata.api.MetadataStore;
import org.apache.pulsar.metadata.api.MetadataStoreConfig;
import org.apache.pulsar.metadata.api.MetadataStoreFactory;
import org.apache.pulsar.metadata.bookkeeper.PulsarMetadataBookieDriver;
import org.apache.pulsar.metadata.bookkeeper.PulsarMetadataClientDriver;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs;
import org.junit.After;
import org.junit.Before;
import org.junit.Rule;
import org.junit.Test;
import org.junit.rules.TestName;
import org.junit.rules.Timeout;
import peer.Clients;
import peer.Entries;

/** Tests our programs in a cluster that Pulsar's metadata driver initialized. */
public class PulsarTest {
    /** The value of nettyMaxFrameSizeBytes that Pulsar ships. */
    private static final int FRAME = 5253120;
    /** The largest payload with a CRC32C digest in a v2 frame of that size. */
    private static final int LARGEST = FRAME - 28 - 36;
    private static final byte[] NO_PASSWORD = {};

    @Rule
    public final Timeout limit = Timeout.seconds(300);
    @Rule
    public final TestName name = new TestName();

    private final Cluster cluster = Cluster.initializedByJava();
    private String chroot;
    private String storeUrl;
    private String uri;

    @Before
    public void initialize() throws Exception {
        MetadataDrivers.registerBookieDriver("metadata-store", PulsarMetadataBookieDriver.class);
        MetadataDrivers.registerClientDriver("metadata-store", PulsarMetadataClientDriver.class);
        chroot = "/" + name.getMethodName();
        Cluster.session().create(chroot, null, ZooDefs.Ids.OPEN_ACL_UNSAFE,
            CreateMode.PERSISTENT);
        storeUrl = "zk:" + cluster.zookeeper() + chroot;
        uri = "metadata-store:" + storeUrl;
        assertTrue(BookKeeperAdmin.initNewCluster(
            new ServerConfiguration().setMetadataServiceUri(uri)));
        cluster.adopt(chroot + "/ledgers");
        assertNull(Cluster.session().exists(cluster.root() + "/available", false));
    }

    @After
    public void end() {
        cluster.end();
    }

    private Programs.Result run(String program, String... args) throws Exception {
        return Programs.run(uri, null, program, args).ok();
    }

    private Bookie ours() throws Exception {
        Bookie bookie = cluster.ours("--cluster", uri);
        bookie.start();
        return bookie;
    }

    /** Connects a client with the settings of a Pulsar broker. */
    private BookKeeper connect() throws Exception {
        return Clients.connect(cluster, "v2", settings -> {
            settings.setMetadataServiceUri(uri);
            settings.setNettyMaxFrameSizeBytes(FRAME);
        });
    }

    private void retire(Bookie bookie) throws Exception {
        run("bk-ledger", "bookie", "--retire", "--wait", "-y", bookie.id());
    }

    @Test
    public void theToolsWorkBeforeAnyBookieHasRegistered() throws Exception {
        assertEquals("", run("bk-ledger", "bookies").text());
        byte[] id = Cluster.session().getData(cluster.root() + "/INSTANCEID", false, null);
        run("bk-ledger", "cluster", "destroy", "-y", "--id",
            new String(id, StandardCharsets.UTF_8));
        assertNull(Cluster.session().exists(cluster.root(), false));
    }

    @Test
    public void theLargestEntryMovesToAJavaBookieAndBack() throws Exception {
        Bookie first = ours();
        Bookie second = ours();
        byte[] payload = Entries.ofSize(LARGEST);
        BookKeeper client = connect();
        LedgerHandle writer = client.createLedger(2, 2, DigestType.CRC32C, NO_PASSWORD);
        String id = Long.toString(writer.getId());
        writer.addEntry(payload);
        writer.close();

        Bookie java = cluster.java(Storage.SORTED, "nettyMaxFrameSizeBytes=" + FRAME);
        java.start();
        retire(first);
        second.stop();
        assertArrayEquals(payload, run("bk-read", "--raw", id).output());
        ours();
        retire(second);
        java.kill();
        assertArrayEquals(payload, client.openLedger(writer.getId(), DigestType.CRC32C,
            NO_PASSWORD).readEntries(0, 0).nextElement().getEntry());
        Clients.closeLater(client);
    }

    /** Stores the rack map in the way that a Pulsar broker does. */
    private void setRacks(List<Bookie> bookies, String... racks) throws Exception {
        BookiesRackConfiguration map = new BookiesRackConfiguration();
        for (int i = 0; i < racks.length; i++) {
            map.updateBookie("group" + i % 2, bookies.get(i).id(),
                BookieInfo.builder().rack(racks[i]).build());
        }
        try (MetadataStore store = MetadataStoreFactory.create(storeUrl,
                MetadataStoreConfig.builder().build())) {
            store.getMetadataCache(BookiesRackConfiguration.class)
                .readModifyUpdateOrCreate("/bookies", old -> map).get();
        }
    }

    private static Set<String> members(BookKeeper client, long ledger) throws Exception {
        return client.getLedgerMetadata(ledger).get().getEnsembleAt(0).stream()
            .map(Object::toString).collect(Collectors.toSet());
    }

    @Test
    public void aRunningRepairServiceKeepsTheCopiesInTwoRacks() throws Exception {
        List<Bookie> bookies = cluster.bookies();
        ours();
        ours();
        BookKeeper client = connect();
        long[] ledgers = new long[10];
        for (int i = 0; i < ledgers.length; i++) {
            LedgerHandle writer = client.createLedger(2, 2, DigestType.CRC32C, NO_PASSWORD);
            Entries.add(writer, 0, 2);
            writer.close();
            ledgers[i] = writer.getId();
        }
        ours();
        ours();
        ours();
        Programs.start(uri, null, "bk-ledger", "replicate", "--follow");
        Wait.until(60, "the repair service is the auditor", () -> {
            String election = cluster.root() + "/underreplication/auditorelection";
            return Cluster.session().exists(election, false) != null
                && !Cluster.session().getChildren(election, false).isEmpty();
        });
        setRacks(bookies, "/a", "/b", "a", "/a", "/b");
        run("bk-ledger", "bookie", "--retire", "-y", bookies.get(1).id());
        for (long ledger : ledgers) {
            Wait.until(120, "ledger " + ledger + " is repaired",
                () -> !members(client, ledger).contains(bookies.get(1).id()));
            assertEquals(Set.of(bookies.get(0).id(), bookies.get(4).id()),
                members(client, ledger));
        }
        Clients.closeLater(client);

        Cluster.session().setData(chroot + "/bookies", Entries.bytes("[]"), -1);
        assertTrue(run("bk-ledger", "bookies").messages()
            .contains("not a valid Pulsar rack map"));
    }

    /** Returns the status and the body, with sizes replaced by N. */
    private static String get(int port, String path) throws Exception {
        HttpURLConnection http = (HttpURLConnection)
            new URL("http://127.0.0.1:" + port + path).openConnection(Proxy.NO_PROXY);
        return http.getResponseCode() + " " + new String(http.getInputStream().readAllBytes(),
            StandardCharsets.UTF_8).replaceAll("[1-9][0-9]+", "N");
    }

    @Test
    public void theHealthChecksMatchThoseOfAJavaBookie() throws Exception {
        int our = Processes.freePort();
        int their = Processes.freePort();
        cluster.ours("--metrics", "127.0.0.1:" + our).start();
        cluster.java(Storage.SORTED, "httpServerEnabled=true", "httpServerHost=127.0.0.1",
            "httpServerPort=" + their,
            "httpServerClass=org.apache.bookkeeper.http.vertx.VertxHttpServer").start();
        Wait.until(60, "the Java bookie serves HTTP",
            () -> get(their, "/api/v1/bookie/is_ready").startsWith("200"));
        for (String path : List.of("/heartbeat", "/api/v1/bookie/state",
                "/api/v1/bookie/is_ready", "/api/v1/bookie/info")) {
            assertEquals(get(their, path), get(our, path));
        }
    }
}
