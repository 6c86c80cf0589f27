package dev.aether.slice;

import java.time.Instant;
import java.util.Map;
import java.util.Optional;

/**
 * A received message.
 *
 * @param <T> the value type
 * @param value the value, or null for a deletion in a compacted stream
 * @param key the key, which determines the partition in a stream
 * @param headers the headers that the sender set
 * @param partition the partition, which is always 0 in queues and topics
 * @param offset the message's offset in the partition
 * @param timestamp the time when the message was sent
 * @param attempt the delivery attempt, starting at 1
 */
public record Message<T>(
    T value,
    Optional<String> key,
    Map<String, String> headers,
    int partition,
    long offset,
    Instant timestamp,
    int attempt) {

  /**
   * Handles messages. A message is acknowledged when the handler returns, and redelivered when it
   * throws. A handled message may also be redelivered if the instance crashes.
   *
   * @param <T> the value type
   */
  @FunctionalInterface
  public interface Handler<T> {
    /**
     * Handles one message. Join any futures before returning, because returning acknowledges the
     * message.
     */
    void handle(Message<T> message) throws Exception;
  }

  /**
   * Replies to the requests in a queue.
   *
   * @param <T> the request value type
   */
  @FunctionalInterface
  public interface Responder<T> {
    /**
     * Returns the reply, or a future of it. Throw a {@link CallException} to send the requester an
     * error message.
     */
    Object respond(Message<T> request) throws Exception;
  }
}
