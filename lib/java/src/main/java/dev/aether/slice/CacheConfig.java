package dev.aether.slice;

import java.time.Duration;
import java.util.Objects;

/**
 * The storage settings of a cache. Its size and partitioning are set in the blueprint's {@code
 * [caches]} section.
 *
 * @param replicas the number of nodes that store each entry
 * @param writeQuorum the number of replicas that must store a write before it completes
 * @param defaultTtl the time to live for entries stored without one; zero or null for no expiry
 * @param eviction the policy that chooses an entry to evict when the cache is full. {@code LRU}
 *     selects the default, so a persistent cache then evicts only if its blueprint says so
 * @param engine whether the entries are also stored on disk
 */
public record CacheConfig(
    int replicas,
    int writeQuorum,
    Duration defaultTtl,
    EvictionPolicy eviction,
    CacheEngine engine) {

  /**
   * The defaults: two replicas, a write quorum of one, no expiry and LRU eviction. The blueprint
   * may override them.
   */
  public static final CacheConfig DEFAULT = new CacheConfig(2, 1, null, EvictionPolicy.LRU);

  /** Rejects a write quorum outside 1 to {@code replicas}, and a negative time to live. */
  public CacheConfig {
    if (writeQuorum < 1 || writeQuorum > replicas) {
      throw new IllegalArgumentException(
          "writeQuorum must be from 1 to replicas (" + replicas + "), not " + writeQuorum);
    }
    defaultTtl = Objects.requireNonNullElse(defaultTtl, Duration.ZERO);
    if (defaultTtl.isNegative()) {
      throw new IllegalArgumentException("defaultTtl is negative: " + defaultTtl);
    }
    Objects.requireNonNull(eviction, "eviction");
    Objects.requireNonNull(engine, "engine");
  }

  /** Configures a cache with the default engine. */
  public CacheConfig(int replicas, int writeQuorum, Duration defaultTtl, EvictionPolicy eviction) {
    this(replicas, writeQuorum, defaultTtl, eviction, CacheEngine.MEMORY);
  }

  /** Returns a copy with another engine. */
  public CacheConfig withEngine(CacheEngine newEngine) {
    return new CacheConfig(replicas, writeQuorum, defaultTtl, eviction, newEngine);
  }

  /** Returns a copy with another default time to live. */
  public CacheConfig withDefaultTtl(Duration ttl) {
    return new CacheConfig(replicas, writeQuorum, ttl, eviction, engine);
  }
}
