package dev.aether.slice;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * A map that outlives instances and nodes. A write is complete when a majority of the nodes that
 * keep it has it on disk, and reads see every such write. Keys have at most 1,024 bytes, values 256
 * KiB of JSON. A write throws an {@link IllegalArgumentException} for a value that could not be
 * read back.
 *
 * @param <V> the type of its values
 */
public interface DurableMap<V> {
  /**
   * A value with its key, and the version that conditional writes name.
   *
   * @param <V> the type of the value
   * @param key its key
   * @param value its value
   * @param version changes with each write
   */
  record Entry<V>(String key, V value, String version) {}

  /** The value of a key. */
  CompletableFuture<Optional<V>> get(String key);

  /** The value of a key, with its version. */
  CompletableFuture<Optional<Entry<V>>> entry(String key);

  /** Writes, and gives the new version. */
  CompletableFuture<String> put(String key, V value);

  /** Writes only if the key has no value. Gives the new version, or nothing. */
  CompletableFuture<Optional<String>> putIfAbsent(String key, V value);

  /** Writes only if this is still the version. Gives the new one, or nothing. */
  CompletableFuture<Optional<String>> replace(String key, String version, V value);

  /** Removes the value, if there is one. */
  CompletableFuture<Void> remove(String key);

  /** Removes the value only if this is still its version. */
  CompletableFuture<Boolean> remove(String key, String version);

  /** The entries whose keys begin with a prefix, ascending. The stream waits for each page. */
  Stream<Entry<V>> list(String prefix);
}
