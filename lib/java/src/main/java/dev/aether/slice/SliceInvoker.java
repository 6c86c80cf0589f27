package dev.aether.slice;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/**
 * Calls the methods of slices. A name is resolved in this order: a slice in the caller's blueprint,
 * a platform service, then a slice of another blueprint in the same environment. A qualified name
 * such as {@code shop/inventory} selects the blueprint explicitly.
 */
public interface SliceInvoker {
  /** The timeout of calls that do not specify one. */
  Duration DEFAULT_TIMEOUT = Duration.ofSeconds(10);

  /**
   * Returns a proxy that calls a slice through a plain interface. Each method takes at most one
   * parameter. A method that returns a {@code CompletableFuture} is asynchronous. Any other method
   * blocks, and throws {@link CallException} on failure. Default methods run in the caller.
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

  /**
   * Returns a proxy like {@link #service(String, Class)}, with a custom timeout. A call never waits
   * beyond the current {@link Deadline}.
   */
  <T> T service(String name, Class<T> type, Duration timeout);

  /**
   * Makes one call without an interface. {@code input} is null for a method without a parameter.
   */
  <R> CompletableFuture<R> invoke(String service, String method, Object input, Class<R> resultType);
}
