package dev.aether.slice;

import java.time.Instant;
import java.util.Map;
import java.util.Optional;

/**
 * A message as it is received.
 *
 * @param <T> the type of its value
 * @param value null for a deletion in a compacted stream
 * @param key chooses the partition of a stream
 * @param headers as they were sent
 * @param partition 0 in queues and topics
 * @param offset its position in the partition
 * @param timestamp when it was sent
 * @param attempt 1 for the first delivery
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
   * Handles messages. Returning acknowledges one; after an exception it comes again. So may one
   * that was handled, if its instance dies.
   *
   * @param <T> the type of their values
   */
  @FunctionalInterface
  public interface Handler<T> {
    /** Returns when the work is done: join the futures that belong to it. */
    void handle(Message<T> message) throws Exception;
  }

  /**
   * Answers the requests of a queue.
   *
   * @param <T> the type of their values
   */
  @FunctionalInterface
  public interface Responder<T> {
    /** Gives the reply, or a future of it. A {@link CallException} tells the requester a reason. */
    Object respond(Message<T> request) throws Exception;
  }
}
