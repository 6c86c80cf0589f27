package dev.aether.slice;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * A cache that all instances of a blueprint share. Entries may be evicted at any time. The calls
 * for one key take effect in the order in which they were made, and {@link #clear} counts as a call
 * for every key.
 *
 * @param <K> the key type
 * @param <V> the value type
 */
public interface Cache<K, V> {
  /** Returns the value of a key, or empty if the key is not cached. */
  CompletableFuture<Optional<V>> get(K key);

  /** Stores a value with the cache's default time to live. */
  CompletableFuture<Void> put(K key, V value);

  /** Stores a value that expires after {@code ttl}. */
  CompletableFuture<Void> putWithTtl(K key, V value, Duration ttl);

  /** Removes an entry. The result is false if the entry did not exist. */
  CompletableFuture<Boolean> remove(K key);

  /** Removes all entries. */
  CompletableFuture<Void> clear();
}
