package dev.aether.slice;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * A queue that delivers each message to one of its consumers, at least once. Messages are stored in
 * the order of the calls, except that later calls do not wait for a {@link #request}.
 *
 * @param <T> the value type
 */
public interface MessageQueue<T> {
  /** Sends a message. The future completes when a majority of the nodes have it on disk. */
  default CompletableFuture<Void> send(T value) {
    return send(value, Map.of());
  }

  /** Sends a message with headers, like {@link #send(Object)}. */
  CompletableFuture<Void> send(T value, Map<String, String> headers);

  /** Sends up to 1,000 messages in one write, preserving their order. */
  CompletableFuture<Void> sendAll(List<T> values);

  /** Sends a message without waiting for it to be written, so a failure may lose it. */
  CompletableFuture<Void> sendAndForget(T value);

  /**
   * Sends a message, and returns the reply of a consumer that was started with {@link #respond}.
   */
  <R> CompletableFuture<R> request(T value, Class<R> replyType, Duration timeout);

  /** Starts a consumer with the default options. */
  default Subscription consume(Message.Handler<T> handler) {
    return consume(ConsumerOptions.DEFAULT, handler);
  }

  /** Starts a consumer. */
  Subscription consume(ConsumerOptions options, Message.Handler<T> handler);

  /** Starts a consumer that replies to requests, with the default options. */
  default Subscription respond(Message.Responder<T> responder) {
    return respond(ConsumerOptions.DEFAULT, responder);
  }

  /**
   * Starts a consumer that replies to requests. A failed request is not retried; the requester
   * receives the error.
   */
  Subscription respond(ConsumerOptions options, Message.Responder<T> responder);

  /** Returns the first 100 dead letters: messages for which every attempt failed. */
  CompletableFuture<List<Message<T>>> deadLetters();

  /** Moves the dead letters back into the queue, and returns their number. */
  CompletableFuture<Long> redrive();
}
