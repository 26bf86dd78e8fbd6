package programs;

import static org.junit.Assert.assertArrayEquals;
import static org.junit.Assert.assertEquals;
import static org.junit.Assert.assertTrue;

import harness.Bookie;
import harness.Cluster;
import harness.JavaBookie.Storage;
import harness.LiveWriter;
import harness.Processes;
import harness.Programs;
import harness.Wait;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Collection;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.Rule;
import org.junit.Test;
import org.junit.rules.Timeout;
import org.junit.runner.RunWith;
import org.junit.runners.Parameterized;
import org.junit.runners.Parameterized.AfterParam;
import org.junit.runners.Parameterized.BeforeParam;
import org.junit.runners.Parameterized.Parameter;
import org.junit.runners.Parameterized.Parameters;

/** Tests our client programs on Java bookies, once for each storage type. */
@RunWith(Parameterized.class)
public class JavaBookiesTest {
    private static Cluster cluster;

    @Rule
    public final Timeout limit = Timeout.seconds(300);

    @Parameter
    public Storage storage;

    @Parameters(name = "{0}")
    public static Collection<Storage> storages() {
        return Arrays.asList(Storage.values());
    }

    @BeforeParam
    public static void startCluster(Storage storage) throws Exception {
        cluster = Cluster.initializedByJava();
        cluster.begin();
        for (int i = 0; i < 3; i++) {
            cluster.java(storage).begin();
        }
        cluster.bookies().forEach(Bookie::await);
    }

    @AfterParam
    public static void endCluster() {
        cluster.end();
    }

    private static byte[] numbers(int from, int to) {
        return IntStream.range(from, to).mapToObj(i -> i + "\n")
            .collect(Collectors.joining()).getBytes(StandardCharsets.UTF_8);
    }

    private static byte[] read(String... args) throws Exception {
        return cluster.run(null, "bk-read", args).ok().output();
    }

    @Test
    public void eachWriterAppendsALedgerToANamedLog() throws Exception {
        // --verify needs every copy, and only those of the ack quorum are guaranteed.
        cluster.run(numbers(0, 1000), "bk-add", "-A", "3", "numbers").ok();
        cluster.run(numbers(1000, 2000), "bk-add", "-A", "3", "numbers").ok();
        assertArrayEquals(numbers(0, 2000), read("numbers"));
        assertEquals(2, cluster.run(null, "bk-ledger", "list", "numbers").ok()
            .text().lines().count());
        assertArrayEquals(numbers(1990, 2000), read("-n", "10", "numbers"));
        assertArrayEquals(numbers(990, 1011), read("--range", "990:1010", "numbers"));
        read("--verify", "numbers");
    }

    @Test
    public void libraryWritesAndRecoversALedger() throws Exception {
        String id = cluster.run(numbers(0, 1000), Programs.LIBRARY, "abandon").ok()
            .text().trim();
        assertArrayEquals(numbers(0, 1000),
            cluster.run(null, Programs.LIBRARY, "recover", id).ok().output());
    }

    @Test
    public void everyDigestWorksAndAWrongPasswordIsRejected() throws Exception {
        Path password = Processes.folder("password").resolve("file");
        Path wrong = password.resolveSibling("wrong");
        Files.writeString(password, "secret");
        Files.writeString(wrong, "Secret");
        for (String digest : new String[] {"crc32c", "crc32", "hmac", "dummy"}) {
            String id = cluster.run(null, "bk-ledger", "create", "-E", "3", "-W",
                "3", "-A", "3", "--digest", digest, "--password-file",
                password.toString()).ok().text().trim();
            cluster.run(numbers(0, 100), "bk-add", "--password-file",
                password.toString(), id).ok();
            assertArrayEquals(digest, numbers(0, 100), read("--password-file",
                password.toString(), id));
            read("--password-file", password.toString(), "--verify", id);
            assertEquals("a wrong password for " + digest, 77,
                cluster.run(null, "bk-read", "--password-file",
                    wrong.toString(), id).status());
        }
    }

    @Test
    public void largeAndBinaryEntriesAreReadUnchanged() throws Exception {
        byte[] bytes = new byte[3 << 20];
        new java.util.Random(1).nextBytes(bytes);
        cluster.run(bytes, "bk-add", "--raw=1M", "bytes").ok();
        assertArrayEquals(bytes, read("--raw", "bytes"));
        cluster.run("\n\na\0b\r\n\n".getBytes(StandardCharsets.UTF_8), "bk-add",
            "odd").ok();
        assertArrayEquals("\n\na\0b\r\n\n".getBytes(StandardCharsets.UTF_8),
            read("odd"));
    }

    @Test
    public void noEntryIsLostWhenABookieIsKilledDuringWrites() throws Exception {
        byte[] lines = numbers(0, 50000);
        Path input = Processes.folder("input").resolve("lines");
        Files.write(input, lines);
        Bookie victim = cluster.bookies().get(1);
        Processes.Child writer = Programs.start(cluster.uri(), input, "bk-add",
            "-E", "3", "-W", "3", "-A", "2", "-o", "%e\n", "killed");
        Wait.until(60, "the first lines are stored",
            () -> writer.output().length > 0);
        victim.kill();
        assertEquals(writer.messages(), 0, writer.await(90));
        assertArrayEquals(lines, read("killed"));
        cluster.unregister(victim.id());
        victim.start();
    }

    /** Returns the size and modification time of everything under a directory. */
    private static Map<Path, String> listing(Path directory) throws Exception {
        Map<Path, String> files = new TreeMap<>();
        try (Stream<Path> paths = Files.walk(directory)) {
            for (Path path : paths.toList()) {
                files.put(path, Files.size(path) + " " + Files.getLastModifiedTime(path));
            }
        }
        return files;
    }

    private static void assertRefused(Bookie bookie, Path journal, Path data)
            throws Exception {
        for (String option : new String[] {"-t", "-v", "--accept-damage", "--check"}) {
            Programs.Result result = cluster.run(null, "bk-bookied", option,
                "--listen", bookie.id(), "--journal", journal.toString(),
                "--data", data.toString());
            String messages = option + ": " + result.messages();
            assertEquals(messages, 78, result.status());
            assertTrue(messages, messages.contains("written by Apache's bookie"));
            assertTrue(messages, messages.contains("bk-operate(7)"));
        }
    }

    @Test
    public void ourBookieRefusesTheDirectoriesOfAJavaBookie() throws Exception {
        cluster.run(numbers(0, 200), "bk-add", "-E", "3", "-W", "3", "-A", "3",
            "refused").ok();
        Bookie bookie = cluster.bookies().get(0);
        Path journal = bookie.folder().resolve("journal");
        Path data = bookie.folder().resolve("data");
        Path unused = bookie.folder().resolve("unused");
        bookie.stop();
        cluster.awaitUnregistered(bookie.id());
        try {
            Map<Path, String> before = listing(bookie.folder());
            assertRefused(bookie, journal, data);
            assertRefused(bookie, journal, unused);
            assertRefused(bookie, unused, data);
            assertEquals(before, listing(bookie.folder()));
        } finally {
            bookie.start();
        }
        assertArrayEquals(numbers(0, 200), read("--bookie", bookie.id(), "refused"));
    }

    @Test
    public void ledgerOfAKilledWriterIsRecovered() throws Exception {
        LiveWriter writer = new LiveWriter(cluster, "dead");
        writer.send("one", "two", "three");
        writer.awaitAcknowledged(3);
        writer.process().kill();
        cluster.run(null, "bk-ledger", "close", "dead").ok();
        assertEquals("one\ntwo\nthree\n",
            new String(read("dead"), StandardCharsets.UTF_8));
        cluster.run("four\n".getBytes(StandardCharsets.UTF_8), "bk-add", "dead").ok();
        assertEquals("one\ntwo\nthree\nfour\n",
            new String(read("dead"), StandardCharsets.UTF_8));
        writer.close();
    }

    @Test
    public void followerReadsNewEntriesAndExitsWhenTheLedgerCloses() throws Exception {
        try (LiveWriter writer = new LiveWriter(cluster, "followed")) {
            writer.send("one");
            writer.awaitAcknowledged(1);
            Processes.Child reader = Programs.start(cluster.uri(), null,
                "bk-read", "-f", "followed");
            Wait.until(60, "the first line is printed",
                () -> new String(reader.output()).equals("one\n"));
            writer.send("two");
            Wait.until(60, "the second line is printed",
                () -> new String(reader.output()).equals("one\ntwo\n"));
            assertEquals(0, writer.process().stop());
            assertEquals(0, reader.await(60));
        }
    }

    @Test
    public void takeoverFencesThePreviousWriter() throws Exception {
        try (LiveWriter writer = new LiveWriter(cluster, "taken")) {
            writer.send("one");
            writer.awaitAcknowledged(1);
            assertEquals("a second writer is refused", 75, cluster.run(numbers(0, 1),
                "bk-add", "taken").status());
            cluster.run("two\n".getBytes(StandardCharsets.UTF_8), "bk-add",
                "--fence", "taken").ok();
            assertEquals(77, writer.process().await(60));
            assertEquals("one\ntwo\n",
                new String(read("taken"), StandardCharsets.UTF_8));
        }
    }

    @Test
    public void deletedLogIsNeitherReadableNorListed() throws Exception {
        cluster.run(numbers(0, 10), "bk-add", "doomed").ok();
        cluster.run(null, "bk-ledger", "delete", "-y", "doomed").ok();
        assertEquals(66, cluster.run(null, "bk-read", "doomed").status());
        assertTrue(cluster.run(null, "bk-ledger", "list", "--names").ok().text()
            .lines().noneMatch(line -> line.startsWith("doomed")));
    }

    @Test
    public void javaBookiesAreListedAsUpAndWritable() throws Exception {
        // A busy machine can delay a bookie's response beyond the command's timeout.
        for (Bookie bookie : cluster.bookies()) {
            Wait.until(120, bookie.id() + " is listed as up and writable", () ->
                cluster.run(null, "bk-ledger", "bookies").ok().text().lines()
                    .anyMatch(line -> line.startsWith(bookie.id() + "\tup\twritable\t")));
        }
    }
}
