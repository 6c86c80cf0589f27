package dev.aether.slice;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * A queue: each message goes to one of its consumers, at least once.
 *
 * @param <T> the type of its values
 */
public interface MessageQueue<T> {
  /** Complete when a majority of the nodes has the message on disk. */
  default CompletableFuture<Void> send(T value) {
    return send(value, Map.of());
  }

  /** The same with headers. */
  CompletableFuture<Void> send(T value, Map<String, String> headers);

  /** Sends up to 1,000 messages in one write, in their order. */
  CompletableFuture<Void> sendAll(List<T> values);

  /** Complete before the message is written, so a failure may lose it. */
  CompletableFuture<Void> sendAndForget(T value);

  /** Sends a message and waits for the reply of whoever {@link #respond}s. */
  <R> CompletableFuture<R> request(T value, Class<R> replyType, Duration timeout);

  /** Handles messages with the default options. */
  default Subscription consume(Message.Handler<T> handler) {
    return consume(ConsumerOptions.DEFAULT, handler);
  }

  /** Handles messages. */
  Subscription consume(ConsumerOptions options, Message.Handler<T> handler);

  /** Answers requests with the default options. */
  default Subscription respond(Message.Responder<T> responder) {
    return respond(ConsumerOptions.DEFAULT, responder);
  }

  /** Answers requests. One that fails is not tried again: its requester learns of it. */
  Subscription respond(ConsumerOptions options, Message.Responder<T> responder);

  /** The first 100 messages whose attempts have all failed. */
  CompletableFuture<List<Message<T>>> deadLetters();

  /** Puts the dead letters back into the queue, and gives their number. */
  CompletableFuture<Long> redrive();
}
