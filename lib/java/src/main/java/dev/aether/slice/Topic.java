package dev.aether.slice;

import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * A topic: each subscription gets every message that is published after it was created.
 *
 * @param <T> the type of its values
 */
public interface Topic<T> {
  /** Complete when a majority of the nodes has the message on disk. */
  default CompletableFuture<Void> publish(T value) {
    return publish(value, Map.of());
  }

  /** The same with headers. */
  CompletableFuture<Void> publish(T value, Map<String, String> headers);

  /** A subscription of this instance alone, which ends with it. It exists when this returns. */
  Subscription subscribe(Message.Handler<T> handler);

  /** A durable subscription with the default options. */
  default Subscription subscribe(String name, Message.Handler<T> handler) {
    return subscribe(name, ConsumerOptions.DEFAULT, handler);
  }

  /**
   * A durable subscription, whose messages are shared by all who use its name, and wait for them.
   */
  Subscription subscribe(String name, ConsumerOptions options, Message.Handler<T> handler);
}
