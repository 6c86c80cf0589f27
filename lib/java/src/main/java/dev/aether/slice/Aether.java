package dev.aether.slice;

/** The services of the platform, as slices, plain clients and unit tests reach them. */
public interface Aether {
  /** Calls other slices, in whatever language they are written. */
  SliceInvoker invoker();

  /** Short for {@link SliceInvoker#service(String, Class)}. */
  default <T> T service(String name, Class<T> type) {
    return invoker().service(name, type);
  }

  /**
   * A map that all instances of the blueprint share. Names have lowercase letters, digits and -.
   *
   * @throws IllegalArgumentException when values of this type could not be read back
   */
  <V> DurableMap<V> map(String name, Class<V> valueType);

  /** The caches of the blueprint, which requires {@code caching}. */
  CacheService caches();

  /** Reads from {@code public}, and deploys to {@code releases} or {@code snapshots}. */
  ArtifactRepository artifacts();

  /** Reads from and deploys to the repository of this name. */
  ArtifactRepository artifacts(String repository);

  /** A queue of the blueprint, which requires {@code messaging}. It is created on first use. */
  <T> MessageQueue<T> queue(String name, Class<T> type);

  /** A topic of the blueprint, which requires {@code messaging}. It is created on first use. */
  <T> Topic<T> topic(String name, Class<T> type);

  /** A stream of the blueprint, which requires {@code messaging}. It is created on first use. */
  <T> EventStream<T> stream(String name, Class<T> type);
}
