package dev.aether.slice;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/**
 * Calls the methods of slices. A name means the slice of the own blueprint, then a service of the
 * platform, then a slice of another blueprint in the same environment; {@code shop/inventory} is
 * exactly that one.
 */
public interface SliceInvoker {
  /** How long a call waits unless it is told otherwise. */
  Duration DEFAULT_TIMEOUT = Duration.ofSeconds(10);

  /**
   * The methods of a slice behind a plain interface. Each has at most one parameter. It returns a
   * {@code CompletableFuture}, or any other type, in which case it waits and throws {@link
   * CallException}. Default methods run in the caller.
   *
   * <pre>{@code
   * interface Inventory {
   *   CompletableFuture<Stock> reserve(Wanted wanted);
   * }
   * }</pre>
   */
  default <T> T service(String name, Class<T> type) {
    return service(name, type, DEFAULT_TIMEOUT);
  }

  /** The same with another timeout. No call waits beyond the {@link Deadline} of its own caller. */
  <T> T service(String name, Class<T> type, Duration timeout);

  /** One call without an interface. {@code input} is null for a method that takes none. */
  <R> CompletableFuture<R> invoke(String service, String method, Object input, Class<R> resultType);
}
