package hedwig;

import static org.junit.Assert.assertThrows;

import harness.Cluster;
import harness.Wait;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.apache.hedwig.exceptions.PubSubException;
import org.apache.hedwig.protocol.PubSubProtocol.StatusCode;
import org.junit.After;
import org.junit.Rule;
import org.junit.function.ThrowingRunnable;
import org.junit.rules.Timeout;
import org.junit.runner.RunWith;
import org.junit.runners.Parameterized;
import org.junit.runners.Parameterized.Parameter;
import org.junit.runners.Parameterized.Parameters;

/** Base class for Hedwig client tests, run in simple and multiplex mode. */
@RunWith(Parameterized.class)
public abstract class HedwigTest {
    private static final AtomicInteger TOPICS = new AtomicInteger();

    @Rule
    public final Timeout limit = Timeout.seconds(300);

    @Parameter
    public String mode;

    /** A topic name that is unique to this test. */
    protected final String topic = "topic" + TOPICS.incrementAndGet();

    private final List<Client> clients = new CopyOnWriteArrayList<>();

    @Parameters(name = "{0}")
    public static List<String> modes() {
        return List.of("simple", "multiplex");
    }

    protected abstract Cluster cluster();

    /** Returns the HOST:PORT that clients connect to first. */
    protected String server() {
        return cluster().hubs().get(0).id();
    }

    protected boolean isMultiplex() {
        return mode.equals("multiplex");
    }

    /** A new client, closed after the test. */
    protected Client client(String... settings) throws Exception {
        return closing(new Client(server(), isMultiplex(), settings));
    }

    protected Client closing(Client client) {
        clients.add(client);
        return client;
    }

    @After
    public void closeClients() {
        clients.forEach(Client::beginClose);
    }

    /**
     * Waits until the hub reports count unconsumed messages. A client that is
     * closed immediately may not have sent its consume requests yet.
     */
    protected void awaitLag(String subscriber, int count) {
        Wait.until(60, "a lag of " + count, () -> cluster().run(null, "hub-sub",
            "-s", subscriber, "--lag", topic).ok().text().equals(count + "\n"));
    }

    /** Returns prefix + N for each N from first to last. */
    protected static List<String> series(String prefix, int first, int last) {
        return IntStream.rangeClosed(first, last).mapToObj(i -> prefix + i).toList();
    }

    /**
     * Checks that the call fails with the status code, which the client reports
     * either as the code of an exception or at the end of its message.
     */
    protected static void assertRefused(StatusCode code, ThrowingRunnable call) {
        PubSubException reason = assertThrows(PubSubException.class, call);
        for (Throwable at = reason; at != null; at = at.getCause()) {
            if (at instanceof PubSubException && ((PubSubException) at).getCode() == code
                    || at.toString().endsWith(": " + code)) {
                return;
            }
        }
        throw new AssertionError("expected status " + code, reason);
    }
}
