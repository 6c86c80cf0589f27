package dev.aether.slice.test;

import dev.aether.slice.JsonCodec;
import dev.aether.slice.Response;
import dev.aether.slice.Slice;
import dev.aether.slice.SliceContext;
import dev.aether.slice.internal.Clients;
import dev.aether.slice.internal.HttpHead;
import dev.aether.slice.internal.Router;
import dev.aether.slice.internal.RunningSlice;
import dev.aether.slice.internal.TypedJson;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.net.URI;
import java.time.Duration;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentLinkedDeque;

/**
 * Runs slices in a unit test, as one blueprint whose maps, caches, artifacts and messages are in
 * memory. Values pass through JSON as they do on a node.
 *
 * <pre>{@code
 * try (var platform = new TestPlatform()) {
 *   platform.stub("inventory", Inventory.class, wanted -> new Stock(1));
 *   platform.start("place-order", new PlaceOrder());
 *   var response = platform.request("POST", "/api/orders", new Order("book"));
 *   assertEquals(200, response.status());
 * }
 * }</pre>
 */
public final class TestPlatform extends Clients {
  private record StartedSlice(Slice slice, RunningSlice context) {}

  private final MemoryPlatform platform;
  private final TypedJson json;
  private final Router router = new Router(routes -> {});
  private final Deque<StartedSlice> startedSlices = new ConcurrentLinkedDeque<>();

  /** Creates a platform without slices or data. */
  public TestPlatform() {
    this(JsonCodec.BUILT_IN);
  }

  /**
   * Creates a platform with a custom codec for the test's values and stubs. Slices use their own
   * codecs.
   */
  public TestPlatform(JsonCodec codec) {
    this(new MemoryPlatform(), new TypedJson(codec));
  }

  private TestPlatform(MemoryPlatform platform, TypedJson json) {
    super(platform, json);
    this.json = json;
    this.platform = platform;
  }

  /** Starts a slice without configuration. Other slices call it by {@code name}. */
  public void start(String name, Slice slice) {
    start(name, slice, Map.of());
  }

  /** Starts a slice with a map or record in place of its {@code config} in the blueprint. */
  public void start(String name, Slice slice, Object configuration) {
    start(name, slice, configuration, new TypedJson(slice.jsonCodec()));
  }

  private void start(String name, Slice slice, Object configuration, TypedJson json) {
    var identity = new SliceContext.Identity(name, "test:" + name + ":0", "0".repeat(64));
    var context = new RunningSlice(platform, json, identity, configuration, router);
    startedSlices.push(new StartedSlice(slice, context));
    try {
      slice.start(context);
    } catch (Exception failure) {
      throw new IllegalStateException(name + " failed to start: " + failure, failure);
    }
    platform.add(name, context.callee());
  }

  /** Registers an object as a stub for the named slice. */
  public <T> void stub(String name, Class<T> type, T implementation) {
    start(name, context -> context.export(type, implementation), Map.of(), json);
  }

  /** Sends a request without a body to the routes of the slices. */
  public TestResponse request(String method, String target) {
    return request(method, target, Map.of(), new byte[0]);
  }

  /** Sends a request with a JSON body. */
  public TestResponse request(String method, String target, Object body) {
    return request(method, target, Map.of("Content-Type", "application/json"), json.write(body));
  }

  /** Sends an arbitrary request. {@code target} is the path, including the query. */
  public TestResponse request(
      String method, String target, Map<String, String> headers, byte[] body) {
    var byName = new HashMap<String, List<String>>();
    headers.forEach((name, value) -> byName.put(name.toLowerCase(Locale.ROOT), List.of(value)));
    var line = List.of(method, URI.create(target).toASCIIString(), "HTTP/1.1");
    Response response = router.answer(new HttpHead(line, byName), new ByteArrayInputStream(body));
    var responseBody = new ByteArrayOutputStream();
    try {
      if (!method.equals("HEAD")) {
        response.body().writeTo(responseBody);
      }
    } catch (Exception failure) {
      throw new IllegalStateException("could not write the response body", failure);
    }
    return new TestResponse(
        response.status(), response.headers(), responseBody.toByteArray(), json.codec());
  }

  /** Returns the value of a counter or gauge with these labels, summed over all slices. */
  public double metric(String name, Map<String, String> labels) {
    return startedSlices.stream()
        .mapToDouble(started -> started.context().metrics().value(name, labels))
        .sum();
  }

  /** Advances the clock that expires cache entries, without waiting. */
  public void advanceCacheTime(Duration time) {
    platform.advance(time);
  }

  /** Stops all consumers, then stops the slices in reverse start order. */
  @Override
  public void close() {
    platform.broker.stopPolls();
    endConsumers();
    startedSlices.forEach(started -> started.context().endConsumers());
    for (StartedSlice next = startedSlices.poll(); next != null; next = startedSlices.poll()) {
      try {
        next.slice().stop();
      } catch (Exception failure) {
        throw new IllegalStateException(
            next.context().identity().name() + " failed to stop", failure);
      }
    }
  }
}
