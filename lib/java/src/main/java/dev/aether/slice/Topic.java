package dev.aether.slice;

import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * A publish-subscribe topic. Each subscription receives every message that is published after the
 * subscription was created. Messages are stored in the order of the calls.
 *
 * @param <T> the value type
 */
public interface Topic<T> {
  /** Publishes a message. The future completes when a majority of the nodes have it on disk. */
  default CompletableFuture<Void> publish(T value) {
    return publish(value, Map.of());
  }

  /** Publishes a message with headers, like {@link #publish(Object)}. */
  CompletableFuture<Void> publish(T value, Map<String, String> headers);

  /**
   * Creates a temporary subscription that belongs to this instance, and is deleted after the
   * instance stops. The subscription exists when this method returns.
   */
  Subscription subscribe(Message.Handler<T> handler);

  /** Creates or joins a durable subscription with the default options. */
  default Subscription subscribe(String name, Message.Handler<T> handler) {
    return subscribe(name, ConsumerOptions.DEFAULT, handler);
  }

  /**
   * Creates or joins a durable subscription. Consumers that use the same name share its messages,
   * which are retained while no consumer is running.
   */
  Subscription subscribe(String name, ConsumerOptions options, Message.Handler<T> handler);
}
