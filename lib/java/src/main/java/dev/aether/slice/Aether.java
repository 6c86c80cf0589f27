package dev.aether.slice;

/** The platform services that are available to slices, standalone clients and unit tests. */
public interface Aether {
  /** Returns an invoker for calling other slices, which may be written in any language. */
  SliceInvoker invoker();

  /** Returns a typed client for a slice. Short for {@link SliceInvoker#service(String, Class)}. */
  default <T> T service(String name, Class<T> type) {
    return invoker().service(name, type);
  }

  /**
   * Returns a durable map that all instances of the blueprint share. Map names consist of lowercase
   * letters, digits and dashes.
   *
   * @throws IllegalArgumentException if values of this type could not be read back from JSON
   */
  <V> DurableMap<V> map(String name, Class<V> valueType);

  /** Returns the blueprint's caches. The blueprint must require {@code caching}. */
  CacheService caches();

  /**
   * Returns a repository client that reads from {@code public}, and deploys to {@code releases} or
   * {@code snapshots}.
   */
  ArtifactRepository artifacts();

  /** Returns a repository client that reads from and deploys to the named repository. */
  ArtifactRepository artifacts(String repository);

  /**
   * Returns a queue, which is created on first use. The blueprint must require {@code messaging}.
   */
  <T> MessageQueue<T> queue(String name, Class<T> type);

  /**
   * Returns a topic, which is created on first use. The blueprint must require {@code messaging}.
   */
  <T> Topic<T> topic(String name, Class<T> type);

  /**
   * Returns a stream, which is created on first use. The blueprint must require {@code messaging}.
   */
  <T> EventStream<T> stream(String name, Class<T> type);
}
