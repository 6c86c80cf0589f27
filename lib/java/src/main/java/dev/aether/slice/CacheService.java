package dev.aether.slice;

import java.util.concurrent.CompletableFuture;

/** The caches of a blueprint. All who use a cache give the same configuration. */
public interface CacheService {
  /**
   * Opens a cache, and creates it if necessary. Keys that are no texts are stored as their JSON.
   */
  <K, V> CompletableFuture<Cache<K, V>> cache(
      String name, CacheConfig config, Class<K> keyType, Class<V> valueType);
}
