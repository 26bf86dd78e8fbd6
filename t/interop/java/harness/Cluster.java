package harness;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.apache.bookkeeper.client.BookKeeperAdmin;
import org.apache.bookkeeper.conf.ServerConfiguration;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooKeeper;
import org.junit.rules.ExternalResource;

/**
 * A new cluster, with its own root node in the shared ZooKeeper server, and the
 * bookies and hubs that run in it. When used as a JUnit rule, the cluster is
 * created before each test or test class and its servers are killed afterwards.
 */
public final class Cluster extends ExternalResource {
    private static final AtomicInteger COUNT = new AtomicInteger();
    private static ZooKeeper session;

    private final boolean byJava;
    private final List<Bookie> bookies = new ArrayList<>();
    private final List<Server> hubs = new ArrayList<>();
    private boolean drainsFirstHub;
    private String fixedRoot;
    private String root;
    private int ours;
    private int javas;
    private int relays;

    private Cluster(boolean byJava) {
        this.byJava = byJava;
    }

    /** Returns a cluster that "bk-ledger cluster init" initializes. */
    public static Cluster initializedByUs() {
        return new Cluster(false);
    }

    /** Returns a cluster that Apache's code initializes. */
    public static Cluster initializedByJava() {
        return new Cluster(true);
    }

    /** Sets the root node, for a program that accepts only one. */
    public Cluster at(String root) {
        fixedRoot = root;
        return this;
    }

    /** Makes the rule start n bk-bookied processes. */
    public Cluster withOurBookies(int n) {
        ours = n;
        return this;
    }

    /** Makes the rule start n Java bookies with sorted ledger storage. */
    public Cluster withJavaBookies(int n) {
        javas = n;
        return this;
    }

    /**
     * Makes the rule start two hubs and drain the first, which then redirects all
     * requests. No shard moves afterwards. Otherwise the hubs might rebalance
     * during a test, which redelivers unacknowledged messages.
     */
    public Cluster withRedirectingHub() {
        drainsFirstHub = true;
        return withHubs(2);
    }

    /** Makes the rule start n hub-relay processes. */
    public Cluster withHubs(int n) {
        relays = n;
        return this;
    }

    @Override
    protected void before() throws Exception {
        begin();
        for (int i = 0; i < ours; i++) {
            ours().begin();
        }
        for (int i = 0; i < javas; i++) {
            java(JavaBookie.Storage.SORTED).begin();
        }
        bookies.forEach(Bookie::await);
        for (int i = 0; i < relays; i++) {
            hub().begin();
        }
        hubs.forEach(Server::await);
        if (drainsFirstHub) {
            drainFirstHub();
        }
    }

    private void drainFirstHub() throws IOException, InterruptedException {
        hubs.get(0).process().signal("USR2");
        Wait.until(60, "the second hub has all 256 shards", () ->
            run(null, "hub-relay", "--list", "hubs").ok().text().lines().anyMatch(
                line -> line.contains(hubs.get(1).id()) && line.endsWith("\t256")));
    }

    @Override
    protected void after() {
        end();
    }

    /** Initializes the cluster without servers. Call this if it is not a rule. */
    public void begin() throws Exception {
        root = fixedRoot != null ? fixedRoot
            : "/cluster" + COUNT.incrementAndGet();
        if (byJava) {
            initializeByJava();
        } else {
            Programs.run(uri(), null, "bk-ledger", "cluster", "init").ok();
        }
    }

    /** Uses an initialized cluster. Call this instead of begin(). */
    public void adopt(String existingRoot) {
        root = existingRoot;
    }

    /** Kills all hubs and bookies of the cluster. */
    public void end() {
        Stream.of(hubs, bookies).flatMap(List::stream)
            .filter(Server::isAlive).forEach(Server::kill);
        hubs.clear();
        bookies.clear();
    }

    /**
     * Calls the method behind "bookkeeper shell initnewcluster". This needs
     * reflection because the harness also compiles against 4.3.2, which lacks it.
     */
    private void initializeByJava() throws Exception {
        ServerConfiguration settings = new ServerConfiguration();
        settings.setProperty("metadataServiceUri", javaUri());
        Object created = BookKeeperAdmin.class
            .getMethod("initNewCluster", ServerConfiguration.class)
            .invoke(null, settings);
        if (!created.equals(true)) {
            throw new AssertionError("cannot initialize the cluster " + javaUri());
        }
    }

    /** Returns a new bk-bookied, which is not started yet. */
    public OurBookie ours(String... options) {
        OurBookie bookie = new OurBookie(this, options);
        bookies.add(bookie);
        return bookie;
    }

    /** Returns a new Java bookie, not started yet. Settings are KEY=VALUE. */
    public JavaBookie java(JavaBookie.Storage storage, String... settings) {
        JavaBookie bookie = new JavaBookie(this, storage, settings);
        bookies.add(bookie);
        return bookie;
    }

    /** Returns a new hub-relay, which is not started yet. */
    public Hub hub(String... options) {
        return add(new Hub(this, options));
    }

    /** Registers a hub so that it is killed when the cluster ends. */
    public <T extends Server> T add(T hub) {
        hubs.add(hub);
        return hub;
    }

    /** All hubs, in the order in which they were made. */
    public List<Server> hubs() {
        return hubs;
    }

    /** All bookies, in the order in which they were made. */
    public List<Bookie> bookies() {
        return bookies;
    }

    public Bookie bookie(String id) {
        return bookies.stream().filter(b -> b.id().equals(id)).findFirst()
            .orElseThrow(() -> new AssertionError("no bookie " + id));
    }

    /** HOST:PORT of ZooKeeper. */
    public String zookeeper() throws IOException {
        return ZooKeeperServer.address();
    }

    /** The node that the cluster is under, such as /cluster1. */
    public String root() {
        return root;
    }

    /** The cluster URI in the form that our programs accept. */
    public String uri() throws IOException {
        return "zk://" + zookeeper() + root;
    }

    /** The cluster URI in the form that Apache's programs accept. */
    public String javaUri() throws IOException {
        return "zk+hierarchical://" + zookeeper() + root;
    }

    /** A ZooKeeper session that all tests share. */
    public static synchronized ZooKeeper session() throws IOException {
        if (session == null || !session.getState().isAlive()) {
            session = new ZooKeeper(ZooKeeperServer.address(), 30000, event -> { });
        }
        return session;
    }

    public boolean isRegistered(String id) throws Exception {
        return session().exists(root + "/available/" + id, false) != null;
    }

    /** Waits until the registration of a stopped bookie has disappeared. */
    public void awaitUnregistered(String id) {
        Wait.until(60, id + " is no longer registered", () -> !isRegistered(id));
    }

    /**
     * Deletes the registration of a killed bookie now. ZooKeeper would do the
     * same several seconds later, when the bookie's session expires.
     */
    public void unregister(String id) throws Exception {
        try {
            session().delete(root + "/available/" + id, -1);
        } catch (KeeperException.NoNodeException e) {
            // The session has already expired.
        }
    }

    /** Runs one of our programs on this cluster. */
    public Programs.Result run(byte[] input, String program, String... args)
            throws IOException {
        return Programs.run(uri(), input, program, args);
    }
}
