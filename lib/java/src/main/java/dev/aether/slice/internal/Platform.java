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
 * What the typed clients are built on: a node, or the memory of a unit test. Values are JSON. All
 * operations but {@link #call} block, and throw {@link CallException}.
 */
public interface Platform {
  /**
   * {@code answer} is called once, soon after {@code endNanos} at the latest. It must not block.
   */
  void call(String service, String method, byte[] input, long endNanos, Consumer<Outcome> answer);

  MapStore map(String name);

  CacheStore cache(String name, CacheConfig config);

  /** {@code repository} is null for the usual ones. */
  ArtifactStore artifacts(String repository);

  /** One request of the messaging service's HTTP interface; {@code path} is below {@code /v1}. */
  byte[] messaging(String path, Map<String, Object> request, Duration wait);

  void close();

  /** One durable map. A condition is null for none, {@link #ABSENT}, or a version. */
  interface MapStore {
    String ABSENT = "*";

    /** {@code next} is the {@code after} of the next page, and null at the end. */
    record Page(List<DurableMap.Entry<byte[]>> entries, String next) {}

    Optional<DurableMap.Entry<byte[]>> get(String key);

    Optional<String> put(String key, byte[] value, String condition);

    boolean remove(String key, String condition);

    Page list(String prefix, String after);
  }

  /** One cache. A {@code ttlMs} of zero stands for that of the cache. */
  interface CacheStore {
    Optional<byte[]> get(String key);

    void put(String key, byte[] value, long ttlMs);

    boolean remove(String key);

    void clear();
  }

  /** One repository. */
  interface ArtifactStore {
    void deploy(Artifact artifact, byte[] content);

    byte[] resolve(Artifact artifact);

    List<String> versions(String groupId, String artifactId);

    boolean exists(Artifact artifact);
  }
}
