package dev.aether.slice;

/** The policy that chooses which entry to evict when a cache is full. */
public enum EvictionPolicy {
  /** Evicts the least recently used entry. */
  LRU,
  /** Evicts the least frequently used entry. */
  LFU,
  /** Evicts nothing. A full cache rejects new entries. */
  NONE
}
