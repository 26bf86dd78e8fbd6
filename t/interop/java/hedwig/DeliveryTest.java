package hedwig;

import static org.junit.Assert.assertEquals;
import static org.junit.Assert.assertTrue;

import com.google.protobuf.ByteString;
import harness.Cluster;
import harness.Server;
import harness.Wait;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.apache.hedwig.filter.ClientMessageFilter;
import org.apache.hedwig.filter.MessageFilterBase;
import org.apache.hedwig.protocol.PubSubProtocol.Map;
import org.apache.hedwig.protocol.PubSubProtocol.Message;
import org.apache.hedwig.protocol.PubSubProtocol.StatusCode;
import org.apache.hedwig.protocol.PubSubProtocol.SubscribeRequest.CreateOrAttach;
import org.apache.hedwig.protocol.PubSubProtocol.SubscriptionEvent;
import org.apache.hedwig.protocol.PubSubProtocol.SubscriptionOptions;
import org.apache.hedwig.protocol.PubSubProtocol.SubscriptionPreferences;
import org.junit.ClassRule;
import org.junit.Test;

/** Tests subscription preferences and clients that compete for a subscription. */
public class DeliveryTest extends HedwigTest {
    @ClassRule
    public static final Cluster CLUSTER = Cluster.initializedByUs().withOurBookies(3).withHubs(1);

    private static final String MANUAL = "auto_send_consume_message_enabled=false";

    @Override
    protected Cluster cluster() {
        return CLUSTER;
    }

    private static SubscriptionOptions.Builder createOrAttach() {
        return Client.options(CreateOrAttach.CREATE_OR_ATTACH);
    }

    private static Map map(String key, String value) {
        return Map.newBuilder().addEntries(Map.Entry.newBuilder().setKey(key)
            .setValue(Client.bytes(value))).build();
    }

    @Test
    public void messageBoundKeepsOnlyTheNewestMessages() throws Exception {
        Client client = client();
        SubscriptionOptions.Builder bounded = createOrAttach().setMessageBound(3);
        client.receive(topic, "s", bounded);
        client.close(topic, "s");
        client.publish(topic, "m", 1, 10);
        assertEquals(series("m", 8, 10), client.receive(topic, "s").await(3));
    }

    @Test
    public void messageBoundOfZeroMeansUnlimited() throws Exception {
        Client client = client();
        client.receive(topic, "s", createOrAttach().setMessageBound(0));
        client.close(topic, "s");
        client.publish(topic, "m", 1, 10);
        assertEquals(series("m", 1, 10), client.receive(topic, "s").await(10));
    }

    @Test
    public void windowLimitsUnacknowledgedMessages() throws Exception {
        Client client = client(MANUAL);
        Inbox inbox = client.receive(topic, "s", createOrAttach().setMessageWindowSize(10));
        Inbox witness = client().receive(topic, "free");
        client.publish(topic, "m", 1, 25);
        witness.await(25);
        assertEquals(series("m", 1, 10), inbox.await(10));
        client.consume(topic, "s", 10);
        assertEquals(series("m", 1, 20), inbox.await(20));
        client.consume(topic, "s", 20);
        assertEquals(series("m", 1, 25), inbox.await(25));
    }

    @Test
    public void windowBelowTheConsumeBatchSizeDoesNotStall()
            throws Exception {
        Client client = client();
        Inbox inbox = client.receive(topic, "s", createOrAttach().setMessageWindowSize(4));
        client.publish(topic, "m", 1, 20);
        assertEquals(series("m", 1, 20), inbox.await(20));
    }

    /** Accepts messages whose body equals the value of a subscription option. */
    private static final class OptionFilter implements ClientMessageFilter {
        private SubscriptionPreferences preferences;

        @Override
        public MessageFilterBase setSubscriptionPreferences(ByteString topic,
                ByteString subscriber, SubscriptionPreferences received) {
            preferences = received;
            return this;
        }

        @Override
        public boolean testMessage(Message message) {
            return preferences.getOptions().getEntriesList().stream()
                .anyMatch(entry -> entry.getValue().equals(message.getBody()));
        }
    }

    @Test
    public void subscriptionOptionsAreMergedAndKept() throws Exception {
        Client client = client();
        client.receive(topic, "s", createOrAttach().setOptions(map("a", "one")));
        client.close(topic, "s");
        client.receive(topic, "s", createOrAttach().setOptions(map("b", "two")));
        client.close(topic, "s");
        client.subscribe(topic, "s", CreateOrAttach.ATTACH);
        Inbox inbox = new Inbox();
        client.subscriber().startDeliveryWithFilter(Client.bytes(topic),
            Client.bytes("s"), inbox, new OptionFilter());
        for (String body : List.of("three", "two", "one")) {
            client.publish(topic, body);
        }
        assertEquals(List.of("two", "one"), inbox.await(2));
    }

    @Test
    public void unknownFilterIsRejectedAndCreatesNoSubscription() throws Exception {
        Client client = client();
        assertRefused(StatusCode.INVALID_MESSAGE_FILTER, () -> client.receive(topic,
            "s", createOrAttach().setMessageFilter("no.such.Filter")));
        assertRefused(StatusCode.CLIENT_NOT_SUBSCRIBED,
            () -> client.subscribe(topic, "s", CreateOrAttach.ATTACH));
    }

    @Test
    public void attachedSubscriptionCanBeTakenOnlyByForce() throws Exception {
        List<SubscriptionEvent> events = new CopyOnWriteArrayList<>();
        Client first = client();
        first.subscriber().addSubscriptionListener(
            (name, subscriber, event) -> events.add(event));
        first.receive(topic, "s", createOrAttach().setEnableResubscribe(false));
        Client second = client();
        assertRefused(StatusCode.TOPIC_BUSY, () -> second.receive(topic, "s"));
        Inbox inbox = second.receive(topic, "s", createOrAttach().setForceAttach(true));
        second.publish(topic, "x");
        assertEquals(List.of("x"), inbox.await(1));
        Wait.until(60, "the first client gets an event", () -> !events.isEmpty());
        assertEquals(List.of(SubscriptionEvent.SUBSCRIPTION_FORCED_CLOSED), events);
    }

    @Test
    public void displacedSubscriberCannotTakeTheSubscriptionBack() throws Exception {
        Client first = client("subscribe_reconnect_retry_wait_time=100");
        first.receive(topic, "s");
        Client second = client();
        Inbox inbox = second.receive(topic, "s", createOrAttach().setForceAttach(true));
        second.publish(topic, "m", 1, 200);
        assertEquals(series("m", 1, 200), inbox.await(200));
    }

    @Test
    public void stalledSubscriberDoesNotBlockOthers() throws Exception {
        String body = "x".repeat(100_000);
        Inbox stalled = new Inbox().stall();
        Client slow = client();
        slow.subscribe(topic, "slow", CreateOrAttach.CREATE);
        slow.listen(topic, "slow", stalled);
        Client client = client();
        Inbox inbox = client.receive(topic, "s");
        client.publish(topic, body, 1, 150);
        assertEquals(series(body, 1, 150), inbox.await(150));
        stalled.finish();
        assertEquals(series(body, 1, 150), stalled.await(150));
    }

    @Test
    public void connectionsClosedWithoutARequestAreNotLogged() throws Exception {
        Server hub = CLUSTER.hubs().get(0);
        String before = hub.process().messages();
        for (int i = 0; i < 200; i++) {
            new Socket("127.0.0.1", hub.port()).close();
        }
        Client client = client();
        CompletableFuture<Long> id = client.begin(Client.bytes(topic),
            Client.message("x"));
        assertTrue(id.get(60, TimeUnit.SECONDS) == 1);
        assertEquals(before, hub.process().messages());
    }
}
