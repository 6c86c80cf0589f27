package dev.aether.slice;

import java.util.concurrent.CompletableFuture;

/** The caches of a blueprint. All clients of a cache must pass the same configuration. */
public interface CacheService {
  /** Opens a cache, and creates it if necessary. Keys other than strings are stored as JSON. */
  <K, V> CompletableFuture<Cache<K, V>> cache(
      String name, CacheConfig config, Class<K> keyType, Class<V> valueType);
}
