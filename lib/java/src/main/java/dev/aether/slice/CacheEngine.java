package dev.aether.slice;

/** Where a cache keeps its entries. */
public enum CacheEngine {
  /** In memory only, unless {@code [caches]} of the blueprint makes the cache persistent. */
  MEMORY,
  /** Also in files, so that the entries survive a restart of all nodes. */
  PERSISTENT
}
