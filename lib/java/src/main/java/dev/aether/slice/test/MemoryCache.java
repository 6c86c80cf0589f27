package dev.aether.slice.test;

import dev.aether.slice.CacheConfig;
import dev.aether.slice.internal.Platform;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/** An in-memory cache for unit tests. Its entries expire, but are never evicted. */
final class MemoryCache implements Platform.CacheStore {
  private record Entry(byte[] value, long expiresMs) {}

  final CacheConfig config;
  private final Supplier<Long> nowMs;
  private final Map<String, Entry> entries = new ConcurrentHashMap<>();

  MemoryCache(CacheConfig config, Supplier<Long> nowMs) {
    this.config = config;
    this.nowMs = nowMs;
  }

  @Override
  public Optional<byte[]> get(String key) {
    return Optional.ofNullable(entries.get(key)).filter(this::isUnexpired).map(Entry::value);
  }

  @Override
  public void put(String key, byte[] value, long ttlMs) {
    long effectiveTtlMs = ttlMs == 0 ? config.defaultTtl().toMillis() : ttlMs;
    entries.put(
        key, new Entry(value, effectiveTtlMs == 0 ? Long.MAX_VALUE : nowMs.get() + effectiveTtlMs));
  }

  @Override
  public boolean remove(String key) {
    Entry removed = entries.remove(key);
    return removed != null && isUnexpired(removed);
  }

  @Override
  public void clear() {
    entries.clear();
  }

  private boolean isUnexpired(Entry entry) {
    return nowMs.get() < entry.expiresMs();
  }
}
