package hedwig;

import com.google.protobuf.ByteString;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.IntStream;
import org.apache.hedwig.client.HedwigClient;
import org.apache.hedwig.client.api.Publisher;
import org.apache.hedwig.client.api.Subscriber;
import org.apache.hedwig.client.conf.ClientConfiguration;
import org.apache.hedwig.exceptions.PubSubException;
import org.apache.hedwig.protocol.PubSubProtocol.Message;
import org.apache.hedwig.protocol.PubSubProtocol.MessageSeqId;
import org.apache.hedwig.protocol.PubSubProtocol.PublishResponse;
import org.apache.hedwig.protocol.PubSubProtocol.SubscribeRequest.CreateOrAttach;
import org.apache.hedwig.protocol.PubSubProtocol.SubscriptionOptions;
import org.apache.hedwig.server.regions.HedwigHubClient;
import org.apache.hedwig.util.Callback;

/**
 * Wraps Apache's Hedwig client in simple or multiplex mode. Every blocking call
 * fails after 60 s, because the client itself can wait forever.
 */
final class Client implements AutoCloseable {
    private final org.apache.hedwig.client.api.Client client;

    /** Settings are KEY=VALUE. */
    Client(String server, boolean multiplex, String... settings) {
        this(new HedwigClient(settings(server, multiplex, settings)));
    }

    private Client(org.apache.hedwig.client.api.Client client) {
        this.client = client;
    }

    /** Returns the kind of client that Apache's hubs use to reach other regions. */
    static Client ofRegion(String server, boolean multiplex) {
        return new Client(new HedwigHubClient(settings(server, multiplex)));
    }

    private static ClientConfiguration settings(String server, boolean multiplex,
            String... settings) {
        ClientConfiguration configuration = new ClientConfiguration();
        configuration.getConf().setProperty("default_server_host", server);
        configuration.getConf().setProperty(
            "subscription_channel_sharing_enabled", multiplex);
        for (String setting : settings) {
            String[] parts = setting.split("=");
            configuration.getConf().setProperty(parts[0], parts[1]);
        }
        return configuration;
    }

    static ByteString bytes(String text) {
        return ByteString.copyFromUtf8(text);
    }

    static Message message(String body) {
        return Message.newBuilder().setBody(bytes(body)).build();
    }

    static SubscriptionOptions.Builder options(CreateOrAttach how) {
        return SubscriptionOptions.newBuilder().setCreateOrAttach(how);
    }

    /** Adapts a Hedwig callback to a future. */
    private static final class Response<T> implements Callback<T> {
        private final CompletableFuture<T> future = new CompletableFuture<>();

        @Override
        public void operationFinished(Object context, T result) {
            future.complete(result);
        }

        @Override
        public void operationFailed(Object context, PubSubException reason) {
            future.completeExceptionally(reason);
        }
    }

    private static <T> T await(CompletableFuture<T> response) throws PubSubException {
        try {
            return response.get(60, TimeUnit.SECONDS);
        } catch (ExecutionException e) {
            throw (PubSubException) e.getCause();
        } catch (TimeoutException | InterruptedException e) {
            throw new AssertionError("no response within 60 s", e);
        }
    }

    Publisher publisher() {
        return client.getPublisher();
    }

    Subscriber subscriber() {
        return client.getSubscriber();
    }

    /** Starts a publish. The future yields the message's local sequence ID. */
    CompletableFuture<Long> begin(ByteString topic, Message message) {
        Response<PublishResponse> response = new Response<>();
        publisher().asyncPublishWithResponse(topic, message, response, null);
        return response.future.thenApply(
            published -> published.getPublishedMsgId().getLocalComponent());
    }

    long publish(ByteString topic, Message message) throws PubSubException {
        return await(begin(topic, message));
    }

    long publish(String topic, String body) throws PubSubException {
        return publish(bytes(topic), message(body));
    }

    /**
     * Publishes prefix + N for each N from first to last. The first publish is
     * synchronous, because the client can reorder messages until it has found
     * the topic's owner.
     */
    void publish(String topic, String prefix, int first, int last)
            throws PubSubException {
        publish(topic, prefix + first);
        await(CompletableFuture.allOf(IntStream.rangeClosed(first + 1, last)
            .mapToObj(i -> begin(bytes(topic), message(prefix + i)))
            .toArray(CompletableFuture[]::new)));
    }

    void subscribe(ByteString topic, ByteString subscriber,
            SubscriptionOptions options) throws PubSubException {
        Response<Void> response = new Response<>();
        subscriber().asyncSubscribe(topic, subscriber, options, response, null);
        await(response.future);
    }

    void subscribe(String topic, String subscriber, CreateOrAttach how)
            throws PubSubException {
        subscribe(bytes(topic), bytes(subscriber), options(how).build());
    }

    /** Creates or attaches to a subscription and delivers it to a new inbox. */
    Inbox receive(String topic, String subscriber) throws Exception {
        return receive(topic, subscriber, options(CreateOrAttach.CREATE_OR_ATTACH));
    }

    Inbox receive(String topic, String subscriber, SubscriptionOptions.Builder options)
            throws Exception {
        subscribe(bytes(topic), bytes(subscriber), options.build());
        return listen(topic, subscriber, new Inbox());
    }

    /**
     * Like receive(), for hubs that may be rebalancing. A hub closes the connection
     * when it releases a topic, and Apache's client then leaves it to the application
     * to repeat a request whose outcome is uncertain.
     */
    Inbox receiveDuringMoves(String topic, String subscriber,
            SubscriptionOptions.Builder options) throws Exception {
        try {
            subscribe(bytes(topic), bytes(subscriber), options.build());
        } catch (PubSubException.UncertainStateException e) {
            options.setCreateOrAttach(CreateOrAttach.CREATE_OR_ATTACH);
            return receiveDuringMoves(topic, subscriber, options);
        }
        return listen(topic, subscriber, new Inbox());
    }

    Inbox listen(String topic, String subscriber, Inbox inbox) throws Exception {
        subscriber().startDelivery(bytes(topic), bytes(subscriber), inbox);
        return inbox;
    }

    void consume(String topic, String subscriber, long id) throws Exception {
        subscriber().consume(bytes(topic), bytes(subscriber),
            MessageSeqId.newBuilder().setLocalComponent(id).build());
    }

    void close(String topic, String subscriber) throws PubSubException {
        Response<Void> response = new Response<>();
        subscriber().asyncCloseSubscription(bytes(topic), bytes(subscriber),
            response, null);
        await(response.future);
    }

    void unsubscribe(String topic, String subscriber) throws PubSubException {
        Response<Void> response = new Response<>();
        subscriber().asyncUnsubscribe(bytes(topic), bytes(subscriber), response, null);
        await(response.future);
    }

    @Override
    public void close() {
        client.close();
    }

    /** Closes the client in the background, because closing is slow. */
    void beginClose() {
        Thread closing = new Thread(this::close);
        closing.setDaemon(true);
        closing.start();
    }
}
