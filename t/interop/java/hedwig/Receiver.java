package hedwig;

import harness.Wait;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.apache.hedwig.exceptions.PubSubException;
import org.apache.hedwig.protocol.PubSubProtocol.SubscribeRequest.CreateOrAttach;

/**
 * One client that subscribes to several topics. After a hub dies, Apache's
 * client can keep writing to the closed connection and never resubscribe, so a
 * client that receives nothing is replaced. This does not hide hub faults: the
 * test fails if the hub still has the old client attached or does not serve the
 * new one.
 */
final class Receiver {
    /** Seconds to wait for a hub to serve a replacement client. */
    static final int RETRY_TIMEOUT = 60;

    /** Seconds without a message after which the client is considered stuck. */
    private static final int SILENCE = 15;

    private final Callable<Client> clients;
    private final Map<String, Inbox> inboxes = new LinkedHashMap<>();
    private Client client;
    private int restarts;

    Receiver(Callable<Client> clients) throws Exception {
        this.clients = clients;
        client = clients.call();
    }

    /** Returns the number of times that the client was replaced. */
    int restarts() {
        return restarts;
    }

    Inbox subscribe(String topic, CreateOrAttach how) throws Exception {
        Inbox inbox = client.receiveDuringMoves(topic, "s", Client.options(how));
        inboxes.put(topic, inbox);
        return inbox;
    }

    /** Waits for the delivery of a message that is known to be stored. */
    void await(String topic, String body) throws Exception {
        Inbox inbox = inboxes.get(topic);
        long began = System.nanoTime();
        Wait.until(60, "message " + body + " of " + topic,
            () -> inbox.has(body) || isSilent(inbox, began));
        if (!inbox.has(body)) {
            restart(topic, body);
        }
    }

    private static boolean isSilent(Inbox inbox, long began) {
        long since = Math.max(began, inbox.lastArrival());
        return System.nanoTime() - since > TimeUnit.SECONDS.toNanos(SILENCE);
    }

    private void restart(String silent, String body) throws Exception {
        restarts++;
        Client old = client;
        client = clients.call();
        // Attach without force while the old client is still open. The hub allows
        // this only if it has no attached subscriber that it should have served.
        try {
            resume(silent);
        } catch (PubSubException e) {
            throw new AssertionError("no message " + body + " of " + silent
                + ", and a new client cannot attach", e);
        }
        Wait.until(RETRY_TIMEOUT, "a new client gets message " + body + " of " + silent,
            () -> inboxes.get(silent).has(body));
        old.beginClose();
        for (String topic : inboxes.keySet()) {
            if (!topic.equals(silent)) {
                Wait.until(60, topic + " is attached by the new client",
                    () -> resume(topic));
            }
        }
    }

    private boolean resume(String topic) throws Exception {
        client.subscribe(topic, "s", CreateOrAttach.ATTACH);
        client.listen(topic, "s", inboxes.get(topic));
        return true;
    }
}
