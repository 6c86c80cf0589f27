package dev.aether.slice;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * A cache that all instances of a blueprint share. Entries may go at any time.
 *
 * @param <K> the type of its keys
 * @param <V> the type of its values
 */
public interface Cache<K, V> {
  /** The value of a key. */
  CompletableFuture<Optional<V>> get(K key);

  /** Stores a value with the default time to live of the cache. */
  CompletableFuture<Void> put(K key, V value);

  /** Stores a value that expires after {@code ttl}. */
  CompletableFuture<Void> putWithTtl(K key, V value, Duration ttl);

  /** False when there was no entry. */
  CompletableFuture<Boolean> remove(K key);

  /** Removes all entries. */
  CompletableFuture<Void> clear();
}
