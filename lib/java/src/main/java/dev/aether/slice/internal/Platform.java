package dev.aether.slice.internal;

import dev.aether.slice.Artifact;
import dev.aether.slice.CacheConfig;
import dev.aether.slice.CallException;
import dev.aether.slice.DurableMap;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * The backend of the typed clients: a node, or an in-memory implementation for unit tests. Values
 * are JSON. All operations except {@link #call} block, and throw {@link CallException} on failure.
 */
public interface Platform {
  /**
   * Starts a call. {@code callback} is called once, at the latest shortly after {@code
   * deadlineNanos}, and must not block.
   */
  void call(
      String service, String method, byte[] input, long deadlineNanos, Consumer<Outcome> callback);

  MapStore map(String name);

  CacheStore cache(String name, CacheConfig config);

  /** Returns the store for a repository, or for the default repositories if the name is null. */
  ArtifactStore artifacts(String repository);

  /**
   * Sends a request to the messaging service's HTTP API. {@code path} is relative to {@code /v1}.
   */
  byte[] messaging(String path, Map<String, Object> request, Duration wait);

  void close();

  /**
   * A durable map. A write condition is null (unconditional), {@link #ABSENT}, or the expected
   * version.
   */
  interface MapStore {
    String ABSENT = "*";

    /**
     * A page of entries. Pass {@code next} as {@code after} to get the next page. It is null on the
     * last page.
     */
    record Page(List<DurableMap.Entry<byte[]>> entries, String next) {}

    Optional<DurableMap.Entry<byte[]>> get(String key);

    Optional<String> put(String key, byte[] value, String condition);

    boolean remove(String key, String condition);

    Page list(String prefix, String after);
  }

  /** A cache. A {@code ttlMs} of zero selects the cache's default time to live. */
  interface CacheStore {
    Optional<byte[]> get(String key);

    void put(String key, byte[] value, long ttlMs);

    boolean remove(String key);

    void clear();
  }

  /** A Maven repository. */
  interface ArtifactStore {
    void deploy(Artifact artifact, byte[] content);

    byte[] resolve(Artifact artifact);

    List<String> versions(String groupId, String artifactId);

    boolean exists(Artifact artifact);
  }
}
