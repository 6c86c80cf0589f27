package dev.aether.slice.test;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.aether.slice.CacheConfig;
import dev.aether.slice.CallException;
import dev.aether.slice.ConsumerOptions;
import dev.aether.slice.Message;
import dev.aether.slice.internal.Clients;
import dev.aether.slice.internal.Json;
import dev.aether.slice.internal.Platform;
import dev.aether.slice.internal.TypedJson;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ConcurrencyTest {
  private static final List<Integer> NUMBERS = IntStream.range(0, 2_000).boxed().toList();

  private final CompletableFuture<Void> release = new CompletableFuture<>();
  private final List<String> requests = new CopyOnWriteArrayList<>();

  /** Holds back the requests that mention "slow", and refuses those that mention "invalid". */
  @AutoClose
  private final Clients clients =
      new Clients(spy(Platform.class, new MemoryPlatform(), this::intercept), TypedJson.BUILT_IN);

  private void intercept(String request) {
    requests.add(request);
    if (request.contains("slow")) {
      release.join();
    }
    if (request.contains("invalid")) {
      throw new CallException(CallException.Kind.REFUSED_INPUT, "spy", "it is invalid");
    }
  }

  private static <T> T spy(Class<T> type, Object real, Consumer<String> intercept) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (_, method, args) -> {
              intercept.accept(method.getName() + Json.text(args));
              Object result = method.invoke(real, args);
              Class<?> store = method.getReturnType();
              boolean isStore = store.isInterface() && store.getDeclaringClass() == Platform.class;
              return isStore ? spy(store, result, intercept) : result;
            }));
  }

  @Test
  void aMapRunsTheCallsForAKeyInOrderAndOtherKeysMeanwhile() {
    var map = clients.map("states", Integer.class);
    var reads = new ArrayList<CompletableFuture<Optional<Integer>>>();
    for (int number : NUMBERS) {
      clients.map("states", Integer.class).put("slow", number);
      reads.add(map.get("slow"));
    }
    map.remove("slow");
    map.put("other", 1).join();
    release.complete(null);
    assertEquals(Optional.empty(), map.get("slow").join());
    assertEquals(NUMBERS, reads.stream().map(read -> read.join().orElseThrow()).toList());
  }

  @Test
  void readsOfOneKeyDoNotWaitForEachOther() throws Exception {
    var map = clients.map("states", Integer.class);
    map.get("slow");
    map.get("slow");
    while (requests.stream().filter(request -> request.startsWith("get")).count() < 2) {
      Thread.sleep(1);
    }
    assertTrue(release.complete(null));
  }

  @Test
  void clearingACacheFollowsEarlierCallsAndPrecedesLaterOnes() {
    var cache = clients.caches().cache("a", CacheConfig.DEFAULT, String.class, Long.class).join();
    cache.put("slow", 1L);
    var failed = cache.put("invalid", 1L);
    cache.clear();
    var later = cache.put("later", 2L);
    assertFalse(later.isDone());
    release.complete(null);
    assertEquals(Optional.of(2L), cache.get("later").join());
    assertEquals(Optional.empty(), cache.get("slow").join());
    assertTrue(failed.handle((_, failure) -> failure != null).join());
  }

  @Test
  void aStreamKeepsTheOrderOfAKeyAndSendsWaitingEventsInBatches() {
    var stream = clients.stream("events", Integer.class);
    var appends =
        NUMBERS.stream()
            .map(number -> clients.stream("events", Integer.class).append("slow", number))
            .toList();
    assertEquals(0, stream.append("other", -1).join().offset());
    release.complete(null);
    assertEquals(NUMBERS, appends.stream().map(it -> (int) it.join().offset() - 1).toList());
    assertEquals(4, requests.size());
    assertEquals(NUMBERS, stream.read(0, 1, 2_000).join().stream().map(Message::value).toList());
  }

  @Test
  void queuesAndTopicsKeepTheOrderAndAnInvalidMessageFailsAlone() throws Exception {
    var received = new LinkedBlockingQueue<String>();
    var inOrder = ConsumerOptions.DEFAULT.withConcurrency(1);
    var queue = clients.queue("jobs", String.class);
    queue.consume(inOrder, message -> received.add(message.value()));
    queue.send("slow");
    queue.sendAll(List.of("a", "b"));
    var invalid = queue.send("invalid");
    queue.sendAndForget("c");
    release.complete(null);
    for (String expected : List.of("slow", "a", "b", "c")) {
      assertEquals(expected, received.take());
    }
    assertTrue(invalid.handle((_, failure) -> failure != null).join());

    var topic = clients.topic("news", Integer.class);
    topic.subscribe("all", inOrder, message -> received.add(message.value().toString()));
    NUMBERS.forEach(topic::publish);
    for (int number : NUMBERS) {
      assertEquals(Integer.toString(number), received.take());
    }
  }

  interface Meeting {
    boolean attend() throws InterruptedException;
  }

  @Test
  void thousandsOfMethodsBlockAtOnceOnVirtualThreads() throws Exception {
    var everybody = new CountDownLatch(NUMBERS.size());
    try (var platform = new TestPlatform()) {
      Meeting meeting =
          () -> {
            everybody.countDown();
            everybody.await();
            return Thread.currentThread().isVirtual();
          };
      platform.stub("meeting", Meeting.class, meeting);
      var calls =
          NUMBERS.stream()
              .map(_ -> platform.invoker().invoke("meeting", "attend", null, Boolean.class))
              .toList();
      assertTrue(calls.stream().allMatch(CompletableFuture::join));
    }
  }
}
