package hedwig;

import static java.util.stream.Collectors.toList;
import static org.junit.Assert.assertEquals;
import static org.junit.Assert.assertThrows;
import static org.junit.Assert.assertTrue;

import com.google.protobuf.ByteString;
import harness.Cluster;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.apache.hedwig.client.exceptions.InvalidSubscriberIdException;
import org.apache.hedwig.protocol.PubSubProtocol.Map;
import org.apache.hedwig.protocol.PubSubProtocol.Message;
import org.apache.hedwig.protocol.PubSubProtocol.MessageHeader;
import org.apache.hedwig.protocol.PubSubProtocol.StatusCode;
import org.apache.hedwig.protocol.PubSubProtocol.SubscribeRequest.CreateOrAttach;
import org.junit.ClassRule;
import org.junit.Test;

/** Tests every Hedwig operation with a client that knows one of two hubs. */
public class OperationsTest extends HedwigTest {
    @ClassRule
    public static final Cluster CLUSTER =
        Cluster.initializedByUs().withOurBookies(3).withRedirectingHub();

    private static final String MANUAL = "auto_send_consume_message_enabled=false";

    @Override
    protected Cluster cluster() {
        return CLUSTER;
    }

    @Test
    public void syncAndAsyncPublishesGetConsecutiveIdsFromOne() throws Exception {
        Client client = client();
        Inbox inbox = client.receive(topic, "s");
        for (long id = 1; id <= 3; id++) {
            assertEquals(id, client.publisher().publish(Client.bytes(topic),
                Client.message("m" + id)).getPublishedMsgId().getLocalComponent());
        }
        List<CompletableFuture<Long>> ids = new ArrayList<>();
        for (int id = 4; id <= 200; id++) {
            ids.add(client.begin(Client.bytes(topic), Client.message("m" + id)));
        }
        assertEquals(LongStream.rangeClosed(4, 200).boxed().collect(toList()),
            ids.stream().map(CompletableFuture::join).collect(toList()));
        assertEquals(series("m", 1, 200), inbox.await(200));
        assertEquals(LongStream.rangeClosed(1, 200).boxed().collect(toList()),
            inbox.ids());
    }

    @Test
    public void bodyAndHeaderAreDeliveredUnchanged() throws Exception {
        Client client = client();
        Inbox inbox = client.receive(topic, "s");
        MessageHeader header = MessageHeader.newBuilder().setMessageType("text")
            .setProperties(Map.newBuilder().addEntries(Map.Entry.newBuilder()
                .setKey("type").setValue(Client.bytes("History")))).build();
        ByteString body = ByteString.copyFrom(new byte[] {0, -1, '\n', -128});
        client.publish(Client.bytes(topic),
            Message.newBuilder().setBody(body).setHeader(header).build());
        client.publish(topic, "");
        inbox.await(2);
        assertEquals(body, inbox.messages().get(0).getBody());
        assertEquals(header, inbox.messages().get(0).getHeader());
        assertEquals(ByteString.EMPTY, inbox.messages().get(1).getBody());
    }

    @Test
    public void clientReachesTheTopicOwnerWithOneRedirect() throws Exception {
        Client client = client("max_server_redirects=1");
        for (int i = 0; i < 16; i++) {
            Inbox inbox = client.receive(topic + "-" + i, "s");
            assertEquals(1, client.publish(topic + "-" + i, "x"));
            assertEquals(List.of("x"), inbox.await(1));
        }
    }

    @Test
    public void newSubscriptionSkipsEarlierMessages() throws Exception {
        Client client = client();
        client.publish(topic, "old", 1, 3);
        Inbox inbox = client.receive(topic, "s");
        client.publish(topic, "new", 4, 6);
        assertEquals(series("new", 4, 6), inbox.await(3));
    }

    @Test
    public void createNeedsANewSubscriptionAndAttachAnExistingOne() throws Exception {
        Client client = client();
        assertRefused(StatusCode.CLIENT_NOT_SUBSCRIBED,
            () -> client.subscribe(topic, "s", CreateOrAttach.ATTACH));
        client.subscribe(topic, "s", CreateOrAttach.CREATE);
        assertRefused(StatusCode.CLIENT_ALREADY_SUBSCRIBED,
            () -> client().subscribe(topic, "s", CreateOrAttach.CREATE));
        client.close(topic, "s");
        client.subscribe(topic, "s", CreateOrAttach.ATTACH);
        client.close(topic, "s");
        client.subscribe(topic, "s", CreateOrAttach.CREATE_OR_ATTACH);
    }

    @Test
    public void reattachingResumesAtTheFirstUnconsumedMessage()
            throws Exception {
        Client client = client(MANUAL);
        client.subscribe(topic, "s", CreateOrAttach.CREATE);
        client.publish(topic, "m", 1, 3);
        for (int i = 0; i < 20; i++) {
            client.close(topic, "s");
            assertEquals(series("m", 1, 3), client.receive(topic, "s").await(3));
        }
    }

    @Test
    public void messagesWithoutAConsumeRequestAreRedelivered() throws Exception {
        Client client = client();
        Inbox inbox = client.receive(topic, "s");
        client.publish(topic, "m", 1, 7);
        inbox.await(7);
        awaitLag("s", 2);
        client.close(topic, "s");
        assertEquals(series("m", 6, 7), client.receive(topic, "s").await(2));
    }

    @Test
    public void consumeNeverMovesBackOrPastTheLastMessage() throws Exception {
        Client client = client(MANUAL);
        Inbox inbox = client.receive(topic, "s");
        client.publish(topic, "m", 1, 4);
        inbox.await(4);
        client.consume(topic, "s", 2);
        awaitLag("s", 2);
        client.consume(topic, "s", 1);
        client.close(topic, "s");
        assertEquals(series("m", 3, 4), client.receive(topic, "s").await(2));
        client.consume(topic, "s", 1000);
        awaitLag("s", 0);
        client.close(topic, "s");
        client.publish(topic, "m", 5, 6);
        assertEquals(series("m", 5, 6), client.receive(topic, "s").await(2));
    }

    @Test
    public void anotherClientCanDeleteAndRecreateASubscription() throws Exception {
        Client client = client();
        client.subscribe(topic, "s", CreateOrAttach.CREATE);
        client.publish(topic, "old");
        Client other = client();
        other.unsubscribe(topic, "s");
        assertRefused(StatusCode.CLIENT_NOT_SUBSCRIBED,
            () -> other.unsubscribe(topic, "s"));
        Inbox inbox = other.receive(topic, "s",
            Client.options(CreateOrAttach.CREATE));
        client.publish(topic, "new");
        assertEquals(List.of("new"), inbox.await(1));
    }

    @Test
    public void topicAndSubscriberNamesMayContainAnyBytes() throws Exception {
        Client client = client();
        List<ByteString> names = new ArrayList<>();
        for (String name : List.of("/", "/a", "a/", "a//b", "a/hub", ".", "..",
                "a/../b", "\0", " ", "\n", "x".repeat(240))) {
            names.add(Client.bytes(name + topic));
            names.add(Client.bytes(topic + name));
        }
        names.add(ByteString.copyFrom(
            (topic + "\u00ff\u00fe\0").getBytes(StandardCharsets.ISO_8859_1)));
        for (ByteString name : names) {
            client.subscribe(name, name,
                Client.options(CreateOrAttach.CREATE).build());
            Inbox inbox = new Inbox();
            client.subscriber().startDelivery(name, name, inbox);
            assertEquals(1, client.publish(name, Client.message("x")));
            assertEquals(List.of("x"), inbox.await(1));
        }
        assertRefused(StatusCode.MALFORMED_REQUEST, () -> client.publish("", "x"));
        assertEquals(1, client.publish(topic, "x"));
    }

    @Test
    public void onlyHubClientsMayUseReservedSubscriberNames() throws Exception {
        Client client = client();
        assertThrows(InvalidSubscriberIdException.class,
            () -> client.subscriber().subscribe(Client.bytes(topic),
                Client.bytes("__west"), CreateOrAttach.CREATE));
        Client west = closing(Client.ofRegion(server(), isMultiplex()));
        Inbox inbox = west.receive(topic, "__west");
        client.publish(topic, "x");
        assertEquals(List.of("x"), inbox.await(1));
        assertTrue(inbox.messages().get(0).hasSrcRegion());
    }

    @Test
    public void theLargestMessageIsDeliveredAndALargerOneRefused()
            throws Exception {
        Client client = client();
        String name = topic + "x".repeat(990);
        Inbox inbox = client.receive(name, "s".repeat(255));
        String largest = "x".repeat(1 << 20);
        client.publish(name, largest);
        assertRefused(StatusCode.MALFORMED_REQUEST,
            () -> client.publish(name, largest + "x"));
        client.publish(name, "y");
        assertEquals(List.of(largest, "y"), inbox.await(2));
    }
}
