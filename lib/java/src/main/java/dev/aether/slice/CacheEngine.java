package dev.aether.slice;

/** The storage engine of a cache. */
public enum CacheEngine {
  /**
   * Keeps entries only in memory, unless the blueprint's {@code [caches]} section makes the cache
   * persistent.
   */
  MEMORY,
  /** Also stores entries on disk, so that they survive a restart of all nodes. */
  PERSISTENT
}
