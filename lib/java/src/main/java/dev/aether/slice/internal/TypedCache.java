package dev.aether.slice.internal;

import dev.aether.slice.Cache;
import dev.aether.slice.CacheConfig;
import dev.aether.slice.CacheService;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** A cache with typed keys and values. */
record TypedCache<K, V>(KeyOrder order, Platform.CacheStore store, TypedJson json, Class<V> type)
    implements Cache<K, V> {

  /** Opens caches. */
  record Service(Platform platform, TypedJson json, Function<String, KeyOrder> orders)
      implements CacheService {
    @Override
    public <K, V> CompletableFuture<Cache<K, V>> cache(
        String name, CacheConfig config, Class<K> keyType, Class<V> valueType) {
      String source = "cache '" + name + "'";
      json.declareStored(source, valueType);
      KeyOrder order = orders.apply(source);
      return Operation.async(
          source, () -> new TypedCache<>(order, platform.cache(name, config), json, valueType));
    }
  }

  @Override
  public CompletableFuture<Optional<V>> get(K key) {
    String text = encodeKey(key);
    return order.read(
        text, () -> store.get(text).map(bytes -> json.readStored(order.source, bytes, type)));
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
    byte[] bytes = json.writeVerified(order.source, Objects.requireNonNull(value, "value"), type);
    return order.write(text, Operation.withoutResult(() -> store.put(text, bytes, ttlMs)));
  }

  @Override
  public CompletableFuture<Boolean> remove(K key) {
    String text = encodeKey(key);
    return order.write(text, () -> store.remove(text));
  }

  @Override
  public CompletableFuture<Void> clear() {
    return order.writeAll(store::clear);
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
