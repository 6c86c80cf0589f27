package dev.aether.slice.internal;

import dev.aether.slice.Cache;
import dev.aether.slice.CacheConfig;
import dev.aether.slice.CacheService;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** A cache with typed keys and values. */
record TypedCache<K, V>(String source, Platform.CacheStore store, TypedJson json, Class<V> type)
    implements Cache<K, V> {

  /** Opens caches. */
  record Service(Platform platform, TypedJson json) implements CacheService {
    @Override
    public <K, V> CompletableFuture<Cache<K, V>> cache(
        String name, CacheConfig config, Class<K> keyType, Class<V> valueType) {
      String source = "cache '" + name + "'";
      json.declareStored(source, valueType);
      return Threads.async(
          source, () -> new TypedCache<>(source, platform.cache(name, config), json, valueType));
    }
  }

  @Override
  public CompletableFuture<Optional<V>> get(K key) {
    String text = encodeKey(key);
    return Threads.async(
        source, () -> store.get(text).map(bytes -> json.readStored(source, bytes, type)));
  }

  @Override
  public CompletableFuture<Void> put(K key, V value) {
    return put(key, value, 0);
  }

  @Override
  public CompletableFuture<Void> putWithTtl(K key, V value, Duration ttl) {
    if (ttl.isNegative() || ttl.isZero()) {
      throw new IllegalArgumentException("ttl must be greater than zero, but got " + ttl);
    }
    return put(key, value, Math.max(1, ttl.toMillis()));
  }

  private CompletableFuture<Void> put(K key, V value, long ttlMs) {
    String text = encodeKey(key);
    byte[] bytes = json.writeVerified(source, Objects.requireNonNull(value, "value"), type);
    return Threads.runAsync(source, () -> store.put(text, bytes, ttlMs));
  }

  @Override
  public CompletableFuture<Boolean> remove(K key) {
    String text = encodeKey(key);
    return Threads.async(source, () -> store.remove(text));
  }

  @Override
  public CompletableFuture<Void> clear() {
    return Threads.runAsync(source, store::clear);
  }

  /**
   * Returns the stored form of a key. A key that is a JSON string, such as a UUID, is stored
   * without quotes, to match the clients in other languages.
   */
  private static String encodeKey(Object key) {
    if (key instanceof String text) {
      return text;
    }
    String json = JsonWriter.writeKey(Objects.requireNonNull(key, "key"));
    return json.startsWith("\"") ? (String) JsonParser.parse(json) : json;
  }
}
