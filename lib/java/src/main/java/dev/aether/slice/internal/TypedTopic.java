package dev.aether.slice.internal;

import dev.aether.slice.ConsumerOptions;
import dev.aether.slice.Message;
import dev.aether.slice.Subscription;
import dev.aether.slice.Topic;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/** A topic with typed values. */
record TypedTopic<T>(Destination<T> topic) implements Topic<T> {
  @Override
  public CompletableFuture<Void> publish(T value, Map<String, String> headers) {
    var messages = List.of(topic.sent(null, value, headers));
    return topic.tell("/publish", Map.of("messages", messages));
  }

  @Override
  public Subscription subscribe(Message.Handler<T> handler) {
    String below = "/subscriptions/temporary-" + UUID.randomUUID();
    topic.messaging.ask(topic.path + below + "/create", Map.of("temporary", true));
    return topic.consume(below, ConsumerLoop.Mode.TEMPORARY, ConsumerOptions.DEFAULT, handler);
  }

  @Override
  public Subscription subscribe(String name, ConsumerOptions options, Message.Handler<T> handler) {
    String below = "/subscriptions/" + Destination.checked(name);
    topic.messaging.ask(topic.path + below + "/create", Map.of());
    return topic.consume(below, ConsumerLoop.Mode.SHARED, options, handler);
  }
}
