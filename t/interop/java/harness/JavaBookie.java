package harness;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** A process of Apache's bookie, in the version on the class path. */
public final class JavaBookie extends Bookie {
    /** The bookie's ledger storage implementation. */
    public enum Storage {
        /** The default. */
        SORTED("org.apache.bookkeeper.bookie.SortedLedgerStorage"),
        /** The RocksDB-based storage that Pulsar uses. */
        DB("org.apache.bookkeeper.bookie.storage.ldb.DbLedgerStorage");

        private final String type;

        Storage(String type) {
            this.type = type;
        }
    }

    private final Storage storage;
    private final List<String> settings;
    private List<String> options = Java.small(256);

    JavaBookie(Cluster cluster, Storage storage, String... settings) {
        super(cluster, "java-bookie");
        this.storage = storage;
        this.settings = Arrays.asList(settings);
    }

    /** Replaces the JVM options and returns this bookie. */
    public JavaBookie with(List<String> jvmOptions) {
        options = jvmOptions;
        return this;
    }

    /** Writes the bookie's configuration file and returns its path. */
    public Path settings() throws IOException {
        Path file = folder.resolve("bookie.conf");
        List<String> keys = settings.stream().map(JavaBookie::key).toList();
        String defaults = "bookiePort=" + port + "\n"
            + "advertisedAddress=127.0.0.1\n"
            + "allowLoopback=true\n"
            + "metadataServiceUri=" + cluster.javaUri() + "\n"
            + "journalDirectory=" + folder.resolve("journal") + "\n"
            + "ledgerDirectories=" + folder.resolve("data") + "\n"
            + "ledgerStorageClass=" + storage.type + "\n"
            + "httpServerEnabled=false\n"
            + "diskUsageThreshold=0.99\n"
            + "diskUsageWarnThreshold=0.98\n"
            // Tests kill processes only, so the page cache always survives.
            + "journalSyncData=false\n"
            + "journalFlushWhenQueueEmpty=true\n"
            + "journalPreAllocSizeMB=4\n"
            + "entryLogFilePreallocationEnabled=false\n"
            + "dbStorage_writeCacheMaxSizeMb=16\n"
            + "dbStorage_readAheadCacheMaxSizeMb=16\n";
        List<String> lines = new ArrayList<>(defaults.lines()
            .filter(line -> !keys.contains(key(line))).toList());
        lines.addAll(settings);
        Files.write(file, lines);
        return file;
    }

    private static String key(String line) {
        return line.replaceAll("=.*", "");
    }

    @Override
    protected Processes.Child launch() throws IOException {
        return Java.start("java-bookie", folder, options,
            "org.apache.bookkeeper.server.Main", "--conf",
            settings().toString());
    }

    @Override
    protected boolean isReady() throws Exception {
        return cluster.isRegistered(id()) && acceptsConnections();
    }

    private boolean acceptsConnections() throws IOException {
        try (java.net.Socket socket = new java.net.Socket("127.0.0.1", port)) {
            return socket.isConnected();
        }
    }

    @Override
    public String toString() {
        return super.toString() + " (" + storage + ")";
    }
}
