package dev.aether.slice.internal;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.aether.slice.CacheConfig;
import dev.aether.slice.CallException;
import java.io.IOException;
import java.net.URI;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/** A cache in the {@code caching} service, accessed with the Redis protocol (RESP2). */
final class RedisCache implements Platform.CacheStore {
  /**
   * Partition count, which must match the service. Persistent caches depend on it, so it must never
   * change.
   */
  private static final int PARTITION_COUNT = 32;

  private static final int RETRY_MS = 50;
  private static final int LINE_LENGTH_MAX = 16_384;

  /**
   * An error reply, whose first word is its code. This client adds the codes UNSENT and LOST for a
   * connection that fails before or after the request may have been sent.
   */
  private record Refusal(String code, String reason) {}

  private final URI url;
  private final String name;
  private final Object[] openRequest;

  /** Idle connections, keyed by the cache or partition name that they have selected. */
  private final Map<String, IdleConnections> idle = new ConcurrentHashMap<>();

  /**
   * Whether the cache is partitioned. The blueprint decides this, and the client learns it from the
   * service's PARTITIONED and UNPARTITIONED errors.
   */
  private volatile boolean isPartitioned;

  RedisCache(URI url, String name, CacheConfig config, NodePlatform.Self self) {
    this.url = url;
    this.name = name;
    String[] coordinates = self.artifact().split(":");
    String slice = coordinates[0] + ":" + coordinates[1];
    this.openRequest =
        new Object[] {"aether.open", name, serializeSettings(config), slice, self.digest()};
    // Send a request now, so that rejected settings fail here rather than on first use.
    sendForKey("", "exists", "");
  }

  /**
   * Returns the settings as JSON. Defaults are omitted, so that they do not conflict with the
   * blueprint.
   */
  private static String serializeSettings(CacheConfig config) {
    var settings = new LinkedHashMap<String, Object>();
    if (config.replicas() != CacheConfig.DEFAULT.replicas()) {
      settings.put("replicas", config.replicas());
    }
    if (config.writeQuorum() != CacheConfig.DEFAULT.writeQuorum()) {
      settings.put("writeQuorum", config.writeQuorum());
    }
    if (!config.defaultTtl().isZero()) {
      settings.put("defaultTtl", Math.max(1, config.defaultTtl().toMillis()));
    }
    if (config.eviction() != CacheConfig.DEFAULT.eviction()) {
      settings.put("eviction", config.eviction().name().toLowerCase(Locale.ROOT));
    }
    if (config.engine() != CacheConfig.DEFAULT.engine()) {
      settings.put("engine", config.engine().name().toLowerCase(Locale.ROOT));
    }
    return Json.text(settings);
  }

  @Override
  public Optional<byte[]> get(String key) {
    return Optional.ofNullable((byte[]) sendForKey(key, "get", key));
  }

  @Override
  public void put(String key, byte[] value, long ttlMs) {
    if (ttlMs == 0) {
      sendForKey(key, "set", key, value);
    } else {
      sendForKey(key, "set", key, value, "px", ttlMs);
    }
  }

  @Override
  public boolean remove(String key) {
    return "1".equals(sendForKey(key, "del", key));
  }

  @Override
  public void clear() {
    sendToPartition(0, "flushdb");
    for (int partition = 1; isPartitioned && partition < PARTITION_COUNT; partition++) {
      sendToPartition(partition, "flushdb");
    }
  }

  /**
   * Returns a key's partition: the top bits of the 32-bit FNV-1a hash of its UTF-16 units, after
   * multiplicative mixing.
   */
  static int partitionOf(String key) {
    int hash = 0x811c9dc5;
    for (char unit : key.toCharArray()) {
      hash = (hash ^ unit) * 0x01000193;
    }
    return (hash * 0x9e3779b1) >>> Integer.numberOfLeadingZeros(PARTITION_COUNT - 1);
  }

  private Object sendForKey(String key, Object... request) {
    return sendToPartition(partitionOf(key), request);
  }

  /** Sends a request to a partition. Retries only reads and requests that did not run. */
  private Object sendToPartition(int partition, Object... request) {
    long deadlineNanos = CurrentCall.deadlineAfter(HttpClient.DEFAULT_TIMEOUT);
    while (true) {
      Object reply =
          sendOnce(isPartitioned ? name + "." + partition : name, request, deadlineNanos);
      if (!(reply instanceof Refusal refusal)) {
        return reply;
      }
      CallException.Kind kind =
          switch (refusal.code()) {
            case "PARTITIONED", "UNPARTITIONED", "UNSENT" -> CallException.Kind.NO_INSTANCE;
            case "LOST", "UNKNOWN", "TRYAGAIN" -> CallException.Kind.OUTCOME_UNKNOWN;
            default -> CallException.Kind.REFUSED_INPUT;
          };
      if (refusal.code().endsWith("PARTITIONED")) {
        isPartitioned = refusal.code().equals("PARTITIONED");
      }
      boolean isRead = request[0].equals("get") || request[0].equals("exists");
      boolean mayRepeat =
          kind == CallException.Kind.NO_INSTANCE
              || (kind == CallException.Kind.OUTCOME_UNKNOWN && isRead);
      if (!mayRepeat || Threads.msUntil(deadlineNanos) <= RETRY_MS) {
        throw new CallException(kind, "cache '" + name + "'", refusal.reason());
      }
      Threads.sleep(RETRY_MS);
    }
  }

  private Object sendOnce(String cacheName, Object[] request, long deadlineNanos) {
    IdleConnections pool = idle.computeIfAbsent(cacheName, key -> new IdleConnections());
    Connection connection = pool.take();
    boolean isHandshakeDone = connection != null;
    try {
      connection = isHandshakeDone ? connection : Connection.open(url, true);
      connection.setReadTimeout(Math.max(1, Threads.msUntil(deadlineNanos)));
      Refusal refusal = isHandshakeDone ? null : handshake(connection, cacheName);
      if (refusal != null) {
        connection.close();
        return refusal;
      }
      isHandshakeDone = true;
      Object reply = exchange(connection, request);
      pool.add(connection);
      return reply;
    } catch (IOException failure) {
      if (connection != null) {
        connection.close();
      }
      return new Refusal(
          isHandshakeDone ? "LOST" : "UNSENT", "the caches are not responding: " + failure);
    }
  }

  /**
   * Authenticates a new connection and selects the cache. Returns the error, or null on success.
   */
  private Refusal handshake(Connection connection, String cacheName) throws IOException {
    String[] credentials = url.getUserInfo().split(":", 2);
    Object[][] requests = {
      {"auth", credentials[0], credentials[1]}, openRequest, {"select", cacheName}
    };
    for (Object[] request : requests) {
      if (exchange(connection, request) instanceof Refusal refusal) {
        return refusal;
      }
    }
    return null;
  }

  /**
   * Sends a request and returns the reply: bytes, null, a {@link Refusal}, or the text of a status
   * or number.
   */
  private static Object exchange(Connection connection, Object[] request) throws IOException {
    connection.out.write(("*" + request.length + "\r\n").getBytes(US_ASCII));
    for (Object argument : request) {
      byte[] bytes = argument instanceof byte[] raw ? raw : argument.toString().getBytes(UTF_8);
      connection.out.write(("$" + bytes.length + "\r\n").getBytes(US_ASCII));
      connection.out.write(bytes);
      connection.out.write(new byte[] {'\r', '\n'});
    }
    connection.out.flush();
    String line = HttpHead.readLine(connection.in, LINE_LENGTH_MAX);
    if (line.startsWith("-")) {
      // The line was read as ISO 8859-1, but error messages are UTF-8.
      String[] words = new String(line.getBytes(ISO_8859_1), UTF_8).substring(1).split(" ", 2);
      return new Refusal(words[0], words[words.length - 1]);
    }
    if (!line.startsWith("$")) {
      return line.substring(1);
    }
    int length = Integer.parseInt(line.substring(1));
    if (length < 0) {
      return null;
    }
    byte[] value = connection.in.readNBytes(length);
    HttpHead.readLine(connection.in, 1);
    return value;
  }

  void close() {
    idle.values().forEach(IdleConnections::close);
  }
}
