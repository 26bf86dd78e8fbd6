package hedwig;

import static org.junit.Assert.assertEquals;

import harness.Wait;
import java.util.concurrent.Callable;
import org.apache.hedwig.exceptions.PubSubException;
import org.apache.hedwig.protocol.PubSubProtocol.SubscribeRequest.CreateOrAttach;

/**
 * Publishes the numbers 1, 2, ... to a topic and checks that a subscriber
 * receives them. It retries each publish until it succeeds, because Apache's
 * client never retries.
 */
final class Traffic {
    private final Callable<Client> publishers;
    private Client publisher;
    private final Receiver receiver;
    private final String topic;
    private final Inbox inbox;
    private final Thread thread = new Thread(this::run);
    private volatile int stored;
    private volatile int restarts;
    private volatile boolean isStopped;
    private volatile AssertionError failure;

    Traffic(Callable<Client> publishers, Receiver receiver, String topic,
            CreateOrAttach how) throws Exception {
        this.publishers = publishers;
        publisher = publishers.call();
        this.receiver = receiver;
        this.topic = topic;
        inbox = receiver.subscribe(topic, how);
        thread.setDaemon(true);
        thread.start();
    }

    private void run() {
        try {
            while (!isStopped) {
                String body = Integer.toString(stored + 1);
                Wait.until(60, body + " is stored in " + topic, () -> isStored(body));
                stored++;
            }
        } catch (AssertionError e) {
            failure = e;
        }
    }

    /**
     * Publishes once and returns whether that succeeded. A client that times out
     * may be writing to a closed connection, so it is replaced. The test fails
     * if the hub does not respond to the new client either.
     */
    private boolean isStored(String body) throws Exception {
        try {
            return publish(body);
        } catch (PubSubException e) {
            if (!e.toString().contains("timed out")) {
                return false;
            }
        }
        restarts++;
        publisher = publishers.call();
        Wait.until(Receiver.RETRY_TIMEOUT,
            "a new client publishes " + body + " to " + topic, () -> publish(body));
        return true;
    }

    private boolean publish(String body) throws PubSubException {
        publisher.publish(topic, body);
        return true;
    }

    /** Returns the number of times that the publisher was replaced. */
    int restarts() {
        return restarts;
    }

    private boolean hasStored(int last) {
        if (failure != null) {
            throw failure;
        }
        return stored >= last;
    }

    /** Waits until a message that is published after this call is delivered. */
    void awaitProgress() throws Exception {
        int next = stored + 2;
        Wait.until(60, next + " is stored in " + topic, () -> hasStored(next));
        receiver.await(topic, Integer.toString(next));
    }

    /**
     * Stops, and checks that all messages arrived in order, ignoring duplicates.
     */
    void check() throws Exception {
        isStopped = true;
        thread.join();
        hasStored(0);
        receiver.await(topic, Integer.toString(stored));
        assertEquals(HedwigTest.series("", 1, stored),
            inbox.bodies().stream().distinct().toList());
    }
}
