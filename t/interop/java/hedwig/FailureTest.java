package hedwig;

import static org.junit.Assert.assertEquals;
import static org.junit.Assert.assertTrue;

import harness.Cluster;
import harness.Server;
import harness.Wait;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.hedwig.protocol.PubSubProtocol.SubscribeRequest.CreateOrAttach;
import org.apache.hedwig.protocol.PubSubProtocol.SubscriptionEvent;
import org.junit.BeforeClass;
import org.junit.ClassRule;
import org.junit.Test;

/** Tests that no message or subscription is lost when topics change hubs. */
public class FailureTest extends HedwigTest {
    @ClassRule
    public static final Cluster CLUSTER = Cluster.initializedByUs().withOurBookies(3).withHubs(3);

    private static final int TOPICS = 8;

    /** The number of client restarts that a test tolerates. Most runs need none. */
    private static final int MAX_RESTARTS = 2;

    private static LoadBalancer balancer;

    private final List<Traffic> traffic = new ArrayList<>();
    private Receiver receiver;

    @BeforeClass
    public static void startLoadBalancer() throws Exception {
        balancer = new LoadBalancer(CLUSTER.hubs());
    }

    @Override
    protected Cluster cluster() {
        return CLUSTER;
    }

    @Override
    protected String server() {
        return balancer.address();
    }

    private void startTraffic() throws Exception {
        // The client loses a request that it sends while the connection breaks, and
        // notices only when its timeout expires. The timeout must exceed the 10 s
        // for which a hub may defer a request.
        Callable<Client> publishers = () -> client("server_ack_response_timeout=12000",
            "timeout_thread_run_interval=1000");
        receiver = new Receiver(
            () -> client("subscribe_reconnect_retry_wait_time=1000"));
        for (int i = 0; i < TOPICS; i++) {
            traffic.add(new Traffic(publishers, receiver, topic + "-" + i,
                i % 2 == 0 ? CreateOrAttach.CREATE : CreateOrAttach.CREATE_OR_ATTACH));
        }
        awaitProgress();
    }

    private void awaitProgress() throws Exception {
        for (Traffic each : traffic) {
            each.awaitProgress();
        }
    }

    private void endTraffic() throws Exception {
        for (Traffic each : traffic) {
            each.check();
        }
        int restarts = receiver.restarts()
            + traffic.stream().mapToInt(Traffic::restarts).sum();
        assertTrue(restarts + " clients were restarted", restarts <= MAX_RESTARTS);
    }

    @Test
    public void nothingIsLostWhenHubsAreKilled() throws Exception {
        startTraffic();
        for (Server hub : CLUSTER.hubs()) {
            hub.kill();
            awaitProgress();
            hub.start();
        }
        endTraffic();
    }

    @Test
    public void clientWithoutResubscribeReceivesTopicMoved() throws Exception {
        List<SubscriptionEvent> events = new CopyOnWriteArrayList<>();
        Client client = client();
        client.subscriber().addSubscriptionListener(
            (name, subscriber, event) -> events.add(event));
        client.receiveDuringMoves(topic, "s", Client.options(CreateOrAttach.CREATE)
            .setEnableResubscribe(false));
        client.publish(topic, "x");
        for (Server hub : CLUSTER.hubs()) {
            hub.kill();
            hub.start();
        }
        Wait.until(60, "the client gets an event", () -> !events.isEmpty());
        assertEquals(List.of(SubscriptionEvent.TOPIC_MOVED), events);
        Inbox inbox = client().receiveDuringMoves(topic, "s",
            Client.options(CreateOrAttach.CREATE_OR_ATTACH));
        assertEquals(List.of("x"), inbox.await(1));
    }

    @Test
    public void nothingIsLostWhenHubsAreStoppedAndRestarted() throws Exception {
        startTraffic();
        for (Server hub : CLUSTER.hubs()) {
            assertEquals(0, hub.stop());
            awaitProgress();
            hub.start();
            awaitProgress();
        }
        endTraffic();
    }
}
