package hedwig;

import static org.junit.Assert.assertEquals;

import harness.Cluster;
import harness.Hub;
import harness.JavaHub;
import harness.Processes;
import harness.Programs;
import harness.Server;
import harness.Wait;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.BeforeClass;
import org.junit.ClassRule;
import org.junit.FixMethodOrder;
import org.junit.Rule;
import org.junit.Test;
import org.junit.rules.Timeout;
import org.junit.runners.MethodSorters;

/** Tests replication between region west (hub-relay) and east (Apache's hub). */
@FixMethodOrder(MethodSorters.NAME_ASCENDING)
public class RegionTest {
    @ClassRule
    public static final Cluster WEST = Cluster.initializedByUs().withOurBookies(3);

    @ClassRule
    public static final Cluster EAST = Cluster.initializedByUs().withOurBookies(3);

    @Rule
    public final Timeout limit = Timeout.seconds(300);

    private static Path peers;

    private static Hub west;

    @BeforeClass
    public static void startHubs() throws Exception {
        peers = Processes.folder("peers").resolve("peers");
        Files.writeString(peers, "* plain\n");
        int port = Processes.freePort();
        JavaHub east = EAST.add(new JavaHub(EAST, "region=east",
            "regions=127.0.0.1:" + port + ":" + port));
        west = WEST.hub("--listen", "127.0.0.1:" + port, "--region", "west",
            "--peers-file", peers.toString(), "--peer", "east=tcp://" + east.id());
        west.begin();
        east.begin();
        east.await();
        west.await();
    }

    private static String at(Server hub, Cluster cluster, String input,
            String program, String... args) throws Exception {
        List<String> all = new ArrayList<>(List.of("--hub", "tcp://" + hub.id()));
        all.addAll(Arrays.asList(args));
        return Programs.run(cluster.uri(), input.getBytes(StandardCharsets.UTF_8),
            program, all.toArray(String[]::new)).ok().text();
    }

    private static String inWest(String input, String program, String... args)
            throws Exception {
        return at(west, WEST, input, program, args);
    }

    private static String inEast(String input, String program, String... args)
            throws Exception {
        return at(EAST.hubs().get(0), EAST, input, program, args);
    }

    /**
     * Subscribes in the west and publishes probe messages in the east until one
     * arrives. Messages published before the east knows of the subscription are
     * not replicated.
     */
    private static void subscribe(String topic) throws Exception {
        inWest("", "hub-sub", "-s", "s", "-c", "0", topic);
        Wait.until(60, "the first message", () -> {
            inEast("first\n", "hub-pub", topic);
            return !inWest("", "hub-sub", "-s", "s", "--lag", topic).equals("0\n");
        });
    }

    /** Reads up to the message "last" and returns the output without the probes. */
    private static String receive(String topic, String last) throws Exception {
        StringBuilder got = new StringBuilder();
        Wait.until(60, last + " is delivered", () -> got.append(inWest("", "hub-sub",
            "-s", "s", "-c", "1", "--ack=write", "-o", "%r %s\\n", topic))
            .toString().endsWith(" " + last + "\n"));
        return got.toString().replace("east first\n", "");
    }

    @Test
    public void ourRegionReceivesMessagesFromTheApacheRegion() throws Exception {
        subscribe("fromEast");
        inEast("1\n2\n3\n", "hub-pub", "fromEast");
        assertEquals("east 1\neast 2\neast 3\n", receive("fromEast", "3"));
    }

    @Test
    public void restartedHubReceivesMissedMessagesExactlyOnce() throws Exception {
        subscribe("missed");
        inEast("1\n2\n3\n", "hub-pub", "missed");
        west.kill();
        inEast("4\n5\n", "hub-pub", "missed");
        west.start();
        inEast("6\n", "hub-pub", "missed");
        assertEquals("east 1\neast 2\neast 3\neast 4\neast 5\neast 6\n",
            receive("missed", "6"));
    }

    @Test
    public void apacheRegionReceivesOurMessagesWithoutEchoingThem() throws Exception {
        inEast("", "hub-sub", "-s", "s", "-c", "0", "fromWest");
        inWest("", "hub-sub", "-s", "s", "-c", "0", "fromWest");
        inWest("1\n2\n3\n", "hub-pub", "fromWest");
        assertEquals("west 1\nwest 2\nwest 3\n", inEast("", "hub-sub", "-s", "s",
            "-c", "3", "--ack=write", "-o", "%r %s\\n", "fromWest"));
        inWest("4\n", "hub-pub", "fromWest");
        assertEquals("1\n2\n3\n4\n", inWest("", "hub-sub", "-s", "s", "-c", "4",
            "--ack=write", "fromWest"));
        assertEquals("0\n", inWest("", "hub-sub", "-s", "s", "--lag", "fromWest"));
    }

    /** This test removes Apache's hub, so its name must sort last. */
    @Test
    public void switchingTheRemoteRegionToOurHubKeepsReplicating() throws Exception {
        subscribe("replaced");
        Server theirs = EAST.hubs().get(0);
        theirs.kill();
        Hub ours = EAST.hub("--listen", theirs.id(), "--region", "east",
            "--peers-file", peers.toString(), "--peer", "west=tcp://" + west.id());
        ours.start();
        Wait.until(60, "a message from the new hub is delivered", () -> {
            at(ours, EAST, "ours\n", "hub-pub", "replaced");
            return inWest("", "hub-sub", "-s", "s", "--peek", "replaced")
                .contains("ours\n");
        });
    }
}
