package dev.aether.slice.internal;

import dev.aether.slice.CacheConfig;
import dev.aether.slice.CallException;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/** The {@link Platform} implementation that connects to a node. */
public final class NodePlatform implements Platform {
  /** Time that a messaging request waits for another node to take over. */
  private static final Duration FAILOVER_TIMEOUT = Duration.ofSeconds(15);

  /** The node's description of an instance. */
  record Self(String name, String artifact, String digest, Map<String, Object> configuration) {}

  final HttpClient node;

  /** The call protocol client, or null if the node is remote and calls use plain HTTP. */
  final CallClient calls;

  private final Map<String, String> env;
  private final HttpClient messaging;
  private final Map<List<Object>, RedisCache> caches = new ConcurrentHashMap<>();
  private Self self;

  /** Creates a platform from the environment variables that Aether passes to an instance. */
  public static NodePlatform of(Map<String, String> env) {
    URI url = nodeUrl(env);
    boolean isLoopback = String.valueOf(url.getHost()).matches("127(\\.\\d+){3}|\\[::1]|localhost");
    return new NodePlatform(url, env.get("AETHER_TOKEN"), env, isLoopback);
  }

  /** Creates the platform of a slice, whose node is on the same machine, whatever its address. */
  static NodePlatform ofSlice(Map<String, String> env) {
    return new NodePlatform(nodeUrl(env), env.get("AETHER_TOKEN"), env, true);
  }

  private static URI nodeUrl(Map<String, String> env) {
    if (!env.containsKey("AETHER_URL")) {
      throw new IllegalStateException(
          "AETHER_URL is not set, so Aether did not start this program: use connect(node, token)");
    }
    return URI.create(env.get("AETHER_URL"));
  }

  public static NodePlatform remote(URI url, String token) {
    return new NodePlatform(url, token, Map.of(), false);
  }

  private NodePlatform(URI url, String token, Map<String, String> env, boolean isOwnNode) {
    this.env = env;
    this.node = new HttpClient(url, token, isOwnNode);
    this.calls = isOwnNode ? new CallClient(node) : null;
    String messagingUrl = env.get("MESSAGING_URL");
    this.messaging =
        messagingUrl == null
            ? null
            : new HttpClient(URI.create(messagingUrl), env.get("MESSAGING_TOKEN"), true);
  }

  String selfPath() {
    return "/api/v1/self/" + env.get("PORT");
  }

  synchronized Self self() {
    if (self == null) {
      HttpClient.Response response =
          node.send(new HttpClient.Request("the node", "GET", selfPath(), null));
      if (response.status() != 200) {
        throw response.failure("the node");
      }
      self = Json.read(response.body(), Self.class);
    }
    return self;
  }

  @Override
  public void call(
      String service, String method, byte[] input, long deadlineNanos, Consumer<Outcome> callback) {
    if (calls != null) {
      calls.call(service, method, input, deadlineNanos, callback);
    } else {
      Operation.async(service, () -> post(service, method, input, deadlineNanos))
          .exceptionally(NodePlatform::toOutcome)
          .thenAccept(callback);
    }
  }

  private static Outcome toOutcome(Throwable thrown) {
    return Threads.unwrap(thrown) instanceof CallException failure
        ? Outcome.unsent(failure.kind(), failure.detail())
        : Outcome.failed(CallException.Kind.FAILED, thrown.toString(), false);
  }

  /** Sends a call as a plain HTTP request, which works through any proxy. */
  Outcome post(String service, String method, byte[] input, long deadlineNanos) {
    String name = HttpClient.encode(service).replace("%2F", "/") + "/" + HttpClient.encode(method);
    var headers = Map.of("Aether-Deadline-Ms", Integer.toString(Threads.msUntil(deadlineNanos)));
    try {
      var request =
          new HttpClient.Request("the node", "POST", "/api/v1/call/" + name, headers, input);
      HttpClient.Response response = node.send(request, deadlineNanos);
      return response.status() < 300
          ? new Outcome(null, response.body(), false)
          : Outcome.failed(response.failure("").kind(), response.detail(), false);
    } catch (CallException failure) {
      return Outcome.failed(failure.kind(), failure.getMessage(), false);
    }
  }

  @Override
  public MapStore map(String name) {
    return new HttpMap(node, name);
  }

  @Override
  public CacheStore cache(String name, CacheConfig config) {
    String url = env.get("REDIS_URL");
    if (url == null) {
      throw missingRequirement("caching");
    }
    return caches.computeIfAbsent(
        List.of(name, config), key -> new RedisCache(URI.create(url), name, config, self()));
  }

  @Override
  public ArtifactStore artifacts(String repository) {
    return new HttpArtifacts(this, repository);
  }

  @Override
  public byte[] messaging(String path, Map<String, Object> request, Duration wait) {
    if (messaging == null) {
      throw missingRequirement("messaging");
    }
    var httpRequest =
        new HttpClient.Request("messaging", "POST", "/v1" + path, Json.bytes(request));
    HttpClient.Response response =
        messaging.send(httpRequest, CurrentCall.deadlineAfter(wait.plus(FAILOVER_TIMEOUT)));
    if (response.status() != 200) {
      throw response.failure("messaging");
    }
    return response.body();
  }

  private static CallException missingRequirement(String service) {
    String reason = "the blueprint needs requires = [\"" + service + "\"]";
    return new CallException(CallException.Kind.FORBIDDEN, service, reason);
  }

  @Override
  public void close() {
    if (calls != null) {
      calls.close();
    }
    if (messaging != null) {
      messaging.close();
    }
    caches.values().forEach(RedisCache::close);
    node.close();
  }
}
