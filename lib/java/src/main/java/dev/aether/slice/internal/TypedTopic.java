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
    var messages = List.of(topic.encode(null, value, headers));
    return topic.outbox("/publish").send(messages, true, _ -> null);
  }

  @Override
  public Subscription subscribe(Message.Handler<T> handler) {
    String subscriptionPath = "/subscriptions/temporary-" + UUID.randomUUID();
    topic.messaging.post(topic.path + subscriptionPath + "/create", Map.of("temporary", true));
    return topic.consume(
        subscriptionPath, ConsumerLoop.Mode.TEMPORARY, ConsumerOptions.DEFAULT, handler);
  }

  @Override
  public Subscription subscribe(String name, ConsumerOptions options, Message.Handler<T> handler) {
    String subscriptionPath = "/subscriptions/" + Destination.checkName(name);
    topic.messaging.post(topic.path + subscriptionPath + "/create", Map.of());
    return topic.consume(subscriptionPath, ConsumerLoop.Mode.SHARED, options, handler);
  }
}
