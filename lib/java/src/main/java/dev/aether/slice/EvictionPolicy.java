package dev.aether.slice;

/** Which entry of a cache goes when there is no room. */
public enum EvictionPolicy {
  /** The one that was not used for longest. */
  LRU,
  /** The one that is used least. */
  LFU,
  /** None: the cache takes nothing more. */
  NONE
}
