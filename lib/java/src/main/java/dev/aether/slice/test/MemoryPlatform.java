package dev.aether.slice.test;

import dev.aether.slice.CacheConfig;
import dev.aether.slice.CallException;
import dev.aether.slice.internal.Callee;
import dev.aether.slice.internal.Json;
import dev.aether.slice.internal.Outcome;
import dev.aether.slice.internal.Platform;
import java.time.Duration;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/** An in-memory platform for unit tests. */
final class MemoryPlatform implements Platform {
  final MemoryBroker broker = new MemoryBroker();
  private final Map<String, Callee> slices = new ConcurrentHashMap<>();
  private final Map<String, MapStore> maps = new ConcurrentHashMap<>();
  private final Map<String, MemoryCache> caches = new ConcurrentHashMap<>();
  private final Map<String, ArtifactStore> repositories = new ConcurrentHashMap<>();
  private final AtomicLong clockOffsetMs = new AtomicLong();

  void add(String name, Callee callee) {
    if (slices.putIfAbsent(name, callee) != null) {
      throw new IllegalArgumentException("a slice with the name " + name + " is already running");
    }
  }

  void advance(Duration time) {
    clockOffsetMs.addAndGet(time.toMillis());
  }

  @Override
  public void call(
      String service, String method, byte[] input, long deadlineNanos, Consumer<Outcome> callback) {
    // Ignore the blueprint in a qualified name, because a test has only one blueprint.
    Callee callee = slices.get(service.substring(service.indexOf('/') + 1));
    if (callee == null) {
      String reason = "there is no such slice; the test has " + new TreeSet<>(slices.keySet());
      callback.accept(Outcome.unsent(CallException.Kind.UNKNOWN, reason));
    } else {
      callee.callInTime(method, input, deadlineNanos).thenAccept(callback);
    }
  }

  @Override
  public MapStore map(String name) {
    return maps.computeIfAbsent(name, key -> new MemoryMap());
  }

  @Override
  public CacheStore cache(String name, CacheConfig config) {
    MemoryCache cache = caches.computeIfAbsent(name, key -> new MemoryCache(config, this::nowMs));
    if (!cache.config.equals(config)) {
      String reason = "it is used with " + cache.config + ", not with " + config;
      throw new CallException(CallException.Kind.REFUSED_INPUT, "cache '" + name + "'", reason);
    }
    return cache;
  }

  private long nowMs() {
    return System.currentTimeMillis() + clockOffsetMs.get();
  }

  /**
   * Returns a repository. The default repositories share one store, which mimics reading through
   * the {@code public} group.
   */
  @Override
  public ArtifactStore artifacts(String repository) {
    boolean isDefault = repository == null || repository.matches("public|releases|snapshots");
    return repositories.computeIfAbsent(isDefault ? "" : repository, key -> new MemoryArtifacts());
  }

  @Override
  public byte[] messaging(String path, Map<String, Object> request, Duration wait) {
    return Json.bytes(broker.handle(path, Json.convert(request, MemoryBroker.Request.class)));
  }

  @Override
  public void close() {
    broker.stopPolls();
  }
}
