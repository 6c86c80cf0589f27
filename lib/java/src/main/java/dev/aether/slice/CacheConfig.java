package dev.aether.slice;

import java.time.Duration;
import java.util.Objects;

/**
 * How a cache keeps its entries. Its size and partitioning are set in {@code [caches]} of the
 * blueprint.
 *
 * @param replicas on how many nodes each entry is
 * @param writeQuorum how many of them have a write before it is complete
 * @param defaultTtl for entries that are put without one; with zero or null they stay
 * @param eviction which entry goes when there is no room
 * @param engine whether the entries are also kept in files
 */
public record CacheConfig(
    int replicas,
    int writeQuorum,
    Duration defaultTtl,
    EvictionPolicy eviction,
    CacheEngine engine) {

  /** Two replicas, a write quorum of one, no expiry and LRU, unless the blueprint sets others. */
  public static final CacheConfig DEFAULT = new CacheConfig(2, 1, null, EvictionPolicy.LRU);

  /** Refuses a quorum that the replicas cannot reach. */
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

  /** The same with another time to live. */
  public CacheConfig withDefaultTtl(Duration ttl) {
    return new CacheConfig(replicas, writeQuorum, ttl, eviction, engine);
  }
}
