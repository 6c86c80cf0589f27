package dev.aether.slice;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * A map that survives the loss of instances and nodes. A write completes when a majority of its
 * replicas have it on disk, and reads see every completed write. Keys are limited to 1,024 bytes,
 * and values to 256 KiB of JSON. A write throws an {@link IllegalArgumentException} if the value
 * could not be read back from JSON. The calls for one key take effect in the order in which they
 * were made.
 *
 * @param <V> the value type
 */
public interface DurableMap<V> {
  /**
   * A value with its key and version.
   *
   * @param <V> the value type
   * @param key the key
   * @param value the value
   * @param version the version for conditional writes, which changes with each write
   */
  record Entry<V>(String key, V value, String version) {}

  /** Returns the value of a key, or empty if the key is absent. */
  CompletableFuture<Optional<V>> get(String key);

  /** Returns the value of a key with its version, or empty if the key is absent. */
  CompletableFuture<Optional<Entry<V>>> entry(String key);

  /** Writes a value, and returns the new version. */
  CompletableFuture<String> put(String key, V value);

  /**
   * Writes a value only if the key is absent. Returns the new version, or empty if the key exists.
   */
  CompletableFuture<Optional<String>> putIfAbsent(String key, V value);

  /**
   * Writes a value only if {@code version} is the current version. Returns the new version, or
   * empty if nothing was written.
   */
  CompletableFuture<Optional<String>> replace(String key, String version, V value);

  /** Removes the value, if there is one. */
  CompletableFuture<Void> remove(String key);

  /** Removes the value only if {@code version} is current, and reports whether it was removed. */
  CompletableFuture<Boolean> remove(String key, String version);

  /**
   * Returns the entries whose keys begin with a prefix, in ascending key order. The stream blocks
   * while it fetches each page.
   */
  Stream<Entry<V>> list(String prefix);
}
