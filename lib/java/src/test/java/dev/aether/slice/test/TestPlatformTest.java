package dev.aether.slice.test;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.aether.slice.Binding;
import dev.aether.slice.CacheConfig;
import dev.aether.slice.CallException;
import dev.aether.slice.DurableMap;
import dev.aether.slice.Idempotent;
import dev.aether.slice.Metrics;
import dev.aether.slice.Response;
import dev.aether.slice.Route;
import dev.aether.slice.Slice;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class TestPlatformTest {
  interface Inventory {
    @Idempotent
    int reserve(String item);

    default int reserveBook() {
      return reserve("book");
    }
  }

  interface Unfit {
    void reserve(String item, int count);
  }

  record Order(String item) {}

  record Filter(int page, List<String> tag, Optional<Boolean> open) {}

  record Limits(int max) {}

  private final TestPlatform platform = new TestPlatform();

  @AfterEach
  void close() {
    platform.close();
  }

  @Test
  void routesARequestToASliceThatCallsAStub() {
    platform.stub("inventory", Inventory.class, String::length);
    platform.start(
        "orders",
        context -> {
          Inventory inventory = context.service("inventory", Inventory.class);
          Metrics.Counter placed = context.metrics().counter("orders_total", "Orders placed.");
          Route.Handler<Order> place =
              order -> {
                placed.increment();
                return inventory.reserve(order.item());
              };
          context.http().register(Route.post("/orders").handler(place).binding(Order.class));
        });
    assertEquals("4", platform.request("POST", "/orders", new Order("book")).text());
    assertEquals(1, platform.metric("orders_total", Map.of()));
    assertEquals(400, platform.request("POST", "/orders", Map.of("item", 7)).status());
    assertEquals(Optional.of("POST"), platform.request("GET", "/orders").header("allow"));
  }

  @Test
  void runsDefaultMethodsInTheCaller() {
    platform.stub("inventory", Inventory.class, String::length);
    assertEquals(4, platform.service("inventory", Inventory.class).reserveBook());
  }

  @Test
  void bindsPathAndQueryToARecord() {
    Route route =
        Route.get("/pages/{page}").handler(it -> it).binding(Binding.params(Filter.class));
    platform.start("pages", context -> context.http().register(route));
    assertEquals(
        new Filter(2, List.of("ü a"), Optional.of(true)),
        platform.request("GET", "/pages/2?tag=ü+a&open=true").json(Filter.class));
    assertTrue(platform.request("GET", "/pages/x").text().contains("page: expected a number"));
  }

  @Test
  void saysWhatIsWrongWithASlice() {
    Slice configured = context -> context.configuration(Limits.class);
    var unset = assertThrows(IllegalStateException.class, () -> platform.start("a", configured));
    assertTrue(unset.getMessage().endsWith("config.max: is missing"));
    var unfit =
        assertThrows(IllegalArgumentException.class, () -> platform.service("a", Unfit.class));
    assertTrue(unfit.getMessage().endsWith("use a record"));
    Inventory absent = platform.service("inventory", Inventory.class);
    var unknown = assertThrows(CallException.class, () -> absent.reserve("book"));
    assertEquals(CallException.Kind.UNKNOWN, unknown.kind());
    assertThrows(
        IllegalArgumentException.class, () -> Response.status(200).header("A", "b\r\nC: d"));
  }

  @Test
  void expiresEntriesWithoutWaiting() {
    var config = CacheConfig.DEFAULT.withDefaultTtl(Duration.ofHours(1));
    var cache = platform.caches().cache("orders", config, Integer.class, Order.class).join();
    cache.put(1, new Order("book")).join();
    platform.advanceCacheTime(Duration.ofMinutes(30));
    assertTrue(cache.get(1).join().isPresent());
    platform.advanceCacheTime(Duration.ofMinutes(31));
    assertFalse(cache.get(1).join().isPresent());
  }

  @Test
  void completesFuturesWhoseCallbacksWaitForOthers() {
    DurableMap<Integer> map = platform.map("numbers", Integer.class);
    List<CompletableFuture<Integer>> reads =
        IntStream.range(0, 500)
            .mapToObj(at -> map.put("k" + at, at).thenApply(it -> map.get("k" + at).join().get()))
            .toList();
    assertEquals(499 * 250, reads.stream().mapToInt(CompletableFuture::join).sum());
  }
}
