package bench;

import harness.Bookie;
import harness.Cluster;
import harness.Java;
import harness.JavaBookie;
import harness.Processes;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.bookkeeper.client.BookKeeper;
import org.apache.bookkeeper.client.BookKeeper.DigestType;
import org.apache.bookkeeper.client.BookKeeperAdmin;
import org.apache.bookkeeper.client.LedgerHandle;
import peer.Clients;

/**
 * Measures durable adds of 128 bytes to 400 ledgers on one bookie, with 2000
 * adds outstanding, and prints adds per second. Afterwards it kills and restarts
 * our bookie and checks that all acknowledged entries survived.
 *
 * <p>Arguments: the bookie and the client (each "java" or "ours"), the protocol
 * ("v2" or "v3"), and the duration in seconds.
 */
public final class Durable {
    private static final String LEDGERS = "400";
    private static final String OUTSTANDING = "2000";
    private static final String SIZE = "128";

    /** Adds per second, and the total number of adds. */
    private record Result(long rate, long count) {
    }

    private Durable() {
    }

    public static void main(String[] args) {
        int status = 1;
        try {
            measure(args);
            status = 0;
        } catch (Exception | AssertionError e) {
            e.printStackTrace();
        }
        Processes.killAll();
        // Halt, because client threads would keep the JVM running.
        System.out.flush();
        Runtime.getRuntime().halt(status);
    }

    private static void measure(String[] args) throws Exception {
        // BenchThroughputLatency supports only this root node.
        Cluster cluster = Cluster.initializedByJava().at("/ledgers");
        cluster.begin();
        Bookie bookie = args[0].equals("ours") ? cluster.ours()
            : cluster.java(JavaBookie.Storage.SORTED, "journalPreAllocSizeMB=16",
                "journalSyncData=true", "journalFlushWhenQueueEmpty=false",
                "entryLogFilePreallocationEnabled=true").with(Java.fast(1024));
        bookie.start();
        boolean isOurs = args[1].equals("ours");
        int seconds = Integer.parseInt(args[3]);
        Result result = isOurs ? ours(bookie, args[2], seconds)
            : java(cluster, args[2], seconds);
        if (args[0].equals("ours")) {
            readBack(cluster, bookie, isOurs, args[2], result);
        }
        System.out.println(result.rate());
        cluster.end();
    }

    private static void readBack(Cluster cluster, Bookie bookie, boolean isOurClient,
            String protocol, Result result) throws Exception {
        bookie.kill();
        cluster.unregister(bookie.id());
        bookie.start();
        if (isOurClient) {
            adds(bookie, protocol, "-R", "-n", Long.toString(result.count()));
        } else {
            long kept = kept(cluster);
            if (kept < result.count()) {
                throw new AssertionError(result.count() + " acknowledged, "
                    + kept + " kept");
            }
        }
    }

    /** Generates the load with Apache's BenchThroughputLatency. */
    private static Result java(Cluster cluster, String protocol, int seconds)
            throws Exception {
        Path folder = Processes.folder("benchmark");
        List<String> arguments = new ArrayList<>(List.of(
            "-time", Integer.toString(seconds), "-entrysize", SIZE,
            "-ensemble", "1", "-quorum", "1", "-ackQuorum", "1",
            "-throttle", OUTSTANDING, "-ledgers", LEDGERS,
            "-zookeeper", cluster.zookeeper(), "-sendlimit", "20000000",
            "-warmupMessages", "100000",
            "-latencyFile", folder.resolve("latencies").toString()));
        if (protocol.equals("v2")) {
            arguments.add("-useV2");
        }
        Processes.Child child = Java.start("benchmark", folder, Java.fast(1024),
            "org.apache.bookkeeper.benchmark.BenchThroughputLatency",
            arguments.toArray(String[]::new));
        int status = child.await(seconds + 120);
        Matcher summary = Pattern.compile("(\\d+) completions in \\d+ milliseconds: "
            + "(\\d+) ops/sec").matcher(child.messages());
        if (status != 0 || !summary.find()) {
            throw new AssertionError("BenchThroughputLatency: status " + status
                + "\n" + String.join("\n", child.lastMessages(20)));
        }
        return new Result(Long.parseLong(summary.group(2)),
            Long.parseLong(summary.group(1)));
    }

    /** Generates the load with t/bench/adds. A trial run sets the add count. */
    private static Result ours(Bookie bookie, String protocol, int seconds)
            throws Exception {
        double rate = first(adds(bookie, protocol, "-n", "50000", "-b", "100000"));
        long count = Math.max(50000, (long) (rate * seconds));
        return new Result((long) first(adds(bookie, protocol, "-n",
            Long.toString(count))), count);
    }

    private static double first(String line) {
        return Double.parseDouble(line.strip().split("\\s+")[0]);
    }

    private static String adds(Bookie bookie, String protocol, String... more)
            throws Exception {
        Path program = Path.of(System.getProperty("bin"))
            .resolveSibling("t/bench/adds");
        List<String> command = new ArrayList<>(List.of(program.toString(),
            "-s", SIZE, "-l", LEDGERS, "-o", OUTSTANDING,
            "-v", protocol.substring(1)));
        command.addAll(Arrays.asList(more));
        command.add(bookie.id());
        Processes.Child child = Processes.start("adds", Processes.folder("adds"),
            null, command.toArray(String[]::new));
        if (child.await(300) != 0) {
            throw new AssertionError("adds: " + child.messages());
        }
        child.forget();
        return new String(child.output());
    }

    /** Reads every ledger to its end and returns the total number of entries. */
    private static long kept(Cluster cluster) throws Exception {
        BookKeeper client = Clients.connect(cluster, "v3");
        ExecutorService readers = Executors.newFixedThreadPool(8);
        List<Future<Long>> counts = new ArrayList<>();
        for (long id : new BookKeeperAdmin(client).listLedgers()) {
            counts.add(readers.submit(() -> count(client, id)));
        }
        long kept = 0;
        for (Future<Long> count : counts) {
            kept += count.get();
        }
        readers.shutdown();
        return kept;
    }

    /** Recovers and reads one ledger, and returns its number of entries. */
    private static long count(BookKeeper client, long id) throws Exception {
        LedgerHandle ledger = client.openLedger(id, DigestType.CRC32,
            "benchPasswd".getBytes());
        long last = ledger.getLastAddConfirmed();
        for (long from = 0; from <= last; from += 1000) {
            ledger.readEntries(from, Math.min(from + 999, last));
        }
        return last + 1;
    }
}
