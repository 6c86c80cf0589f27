package dev.aether.slice.internal;

import dev.aether.slice.AetherClient;
import dev.aether.slice.ArtifactRepository;
import dev.aether.slice.CacheService;
import dev.aether.slice.DurableMap;
import dev.aether.slice.EventStream;
import dev.aether.slice.MessageQueue;
import dev.aether.slice.SliceInvoker;
import dev.aether.slice.Topic;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;

/** The typed clients of a {@link Platform}. */
public class Clients implements AetherClient {
  private final Platform platform;
  private final TypedJson json;
  private final Messaging messaging;

  /** The order of operations by store, which all handles of a map or cache share. */
  private final Map<String, KeyOrder> orders = new ConcurrentHashMap<>();

  public Clients(Platform platform, TypedJson json) {
    this.platform = platform;
    this.json = json;
    this.messaging = new Messaging(platform);
  }

  @Override
  public SliceInvoker invoker() {
    return new Invoker(platform, json);
  }

  @Override
  public <V> DurableMap<V> map(String name, Class<V> valueType) {
    return new TypedMap<>(name, platform, json, valueType, this::orderOf);
  }

  @Override
  public CacheService caches() {
    return new TypedCache.Service(platform, json, this::orderOf);
  }

  private KeyOrder orderOf(String source) {
    return orders.computeIfAbsent(source, KeyOrder::new);
  }

  @Override
  public ArtifactRepository artifacts() {
    return new Artifacts(platform.artifacts(null));
  }

  @Override
  public ArtifactRepository artifacts(String repository) {
    return new Artifacts(platform.artifacts(Objects.requireNonNull(repository)));
  }

  @Override
  public <T> MessageQueue<T> queue(String name, Class<T> type) {
    return new TypedQueue<>(new Destination<>(messaging, json, "queue", name, type));
  }

  @Override
  public <T> Topic<T> topic(String name, Class<T> type) {
    return new TypedTopic<>(new Destination<>(messaging, json, "topic", name, type));
  }

  @Override
  public <T> EventStream<T> stream(String name, Class<T> type) {
    return new TypedStream<>(new Destination<>(messaging, json, "stream", name, type));
  }

  /** Stops all consumers, and waits up to the drain time for messages in progress. */
  public void endConsumers() {
    messaging.endConsumers();
  }

  @Override
  public void close() {
    endConsumers();
    platform.close();
  }
}
