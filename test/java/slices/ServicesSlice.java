import dev.aether.slice.*;
import dev.aether.slice.test.TestPlatform;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;

/**
 * Uses the services, and tells what it has seen: on a node, or with `main` in a unit test's
 * platform.
 */
public class ServicesSlice implements Slice {
  public interface Scenarios {
    List<Object> run(String name) throws Exception;
  }

  record Price(String item, int cents) {}

  private static final Price BOOK = new Price("bü", 7);
  private static final ConsumerOptions TWICE =
      ConsumerOptions.DEFAULT.withRetries(2, Duration.ofMillis(10));

  private SliceContext context;

  public static void main(String[] names) {
    try (var platform = new TestPlatform()) {
      platform.start("services", new ServicesSlice());
      var seen = new HashMap<String, Object>();
      for (String name : names) {
        seen.put(name, platform.invoker().invoke("services", "run", name, Object.class).join());
      }
      platform.start("printer", it -> it.http().register(Route.get("/").respond(request -> seen)));
      System.out.writeBytes(platform.request("GET", "/").body());
      System.out.flush();
    }
  }

  @Override
  public void start(SliceContext context) {
    this.context = context;
    context.export(Scenarios.class, this::run);
  }

  private List<Object> run(String name) throws Exception {
    return switch (name) {
      case "map" -> map();
      case "cache", "partitioned" -> cache(name);
      case "artifacts" -> artifacts();
      case "queue" -> queue();
      case "requests" -> requests();
      case "topic" -> topic();
      case "stream" -> stream();
      default -> throw new IllegalArgumentException(name);
    };
  }

  private List<Object> map() {
    DurableMap<Price> map = context.map("prices", Price.class);
    var writes = new ArrayList<CompletableFuture<String>>();
    for (int at = 0; at < 1_050; at++) {
      writes.add(map.put("many/" + at, BOOK));
    }
    writes.forEach(CompletableFuture::join);
    String first = map.put("a", BOOK).join();
    String second = map.put("a", BOOK).join();
    return List.of(
        map.list("many/").filter(it -> it.value().equals(BOOK)).count(),
        map.remove("a", first).join(),
        ProbeSlice.kindOf(context.map("prices", String.class).get("a")),
        map.remove("a", second).join(),
        ProbeSlice.kindOf(map.put("a", new Price("x".repeat(300_000), 1))));
  }

  private List<Object> cache(String name) throws InterruptedException {
    Cache<String, Price> cache = open(name, CacheConfig.DEFAULT).join();
    cache.put("ü", BOOK).join();
    cache.putWithTtl("short", BOOK, Duration.ofMillis(30)).join();
    while (cache.get("short").join().isPresent()) {
      Thread.sleep(10);
    }
    var seen =
        new ArrayList<Object>(
            List.of(cache.get("ü").join(), cache.remove("ü").join(), cache.remove("ü").join()));
    List<String> keys = List.of("a", "b", "c", "d", "e");
    keys.forEach(key -> cache.put(key, BOOK).join());
    cache.clear().join();
    seen.add(keys.stream().filter(key -> cache.get(key).join().isPresent()).count());
    cache.put("für 🎉", BOOK).join();
    seen.add(ProbeSlice.kindOf(open(name, new CacheConfig(2, 1, null, EvictionPolicy.LFU))));
    return seen;
  }

  private CompletableFuture<Cache<String, Price>> open(String name, CacheConfig config) {
    return context.caches().cache(name, config, String.class, Price.class);
  }

  private List<Object> artifacts() {
    ArtifactRepository repository = context.artifacts();
    Artifact jar = Artifact.parse("com.acme.reports:report:1.0");
    Artifact snapshot = Artifact.parse("com.acme.reports:notes:txt:de:2-SNAPSHOT");
    var content = new byte[5_000_000];
    new Random(1).nextBytes(content);
    var seen =
        new ArrayList<Object>(
            List.of(repository.exists(jar).join(), ProbeSlice.kindOf(repository.resolve(jar))));
    String pom =
        "<project><groupId>com.acme.reports</groupId><artifactId>report</artifactId><version>1.0</version></project>";
    repository.deploy(jar, content).join();
    repository.deploy(Artifact.parse("com.acme.reports:report:pom:1.0"), pom.getBytes()).join();
    repository.deploy(snapshot, new byte[] {1}).join();
    repository.deploy(snapshot, new byte[] {2}).join();
    seen.add(repository.exists(jar).join());
    seen.add(Arrays.equals(content, repository.resolve(jar).join()));
    seen.add(repository.versions("com.acme.reports", "report").join());
    seen.add(repository.resolve(snapshot).join()[0]);
    for (String version : List.of("1.10", "1.9.1", "1.9")) {
      repository
          .deploy(Artifact.parse("com.acme.reports:notes:txt:" + version), new byte[1])
          .join();
    }
    seen.add(repository.versions("com.acme.reports", "notes").join());
    return seen;
  }

  private List<Object> queue() throws InterruptedException {
    MessageQueue<String> queue = context.queue("work", String.class);
    queue.send("good", Map.of("trace", "ü")).join();
    queue.sendAll(List.of("bad")).join();
    var handled = new LinkedBlockingQueue<Object>();
    var isMended = new CountDownLatch(1);
    Message.Handler<String> handler =
        message -> {
          handled.add(
              List.of(
                  message.value(), message.attempt(), message.headers().getOrDefault("trace", "")));
          if (message.value().equals("bad") && isMended.getCount() > 0) {
            throw new IllegalStateException("not yet");
          }
        };
    try (Subscription consumer = queue.consume(TWICE, handler)) {
      var seen = take(handled, 3);
      while (queue.deadLetters().join().isEmpty()) {
        Thread.sleep(10);
      }
      seen.add(queue.deadLetters().join().get(0).value());
      isMended.countDown();
      seen.add(queue.redrive().join());
      seen.add(((List<?>) handled.take()).get(0));
      return seen;
    }
  }

  private List<Object> requests() {
    MessageQueue<String> queue = context.queue("quotes", String.class);
    Message.Responder<String> responder =
        request -> {
          if (request.value().isEmpty()) {
            throw new CallException(CallException.Kind.REFUSED_INPUT, "no item");
          }
          return new Price(request.value(), 7);
        };
    try (Subscription responding = queue.respond(responder)) {
      Duration wait = Duration.ofSeconds(30);
      var refused =
          queue
              .request("", Price.class, wait)
              .handle((it, failure) -> failure.getMessage().contains("no item"));
      return List.of(queue.request("bü", Price.class, wait).join(), refused.join());
    }
  }

  private List<Object> topic() throws InterruptedException {
    Topic<String> topic = context.topic("news", String.class);
    var durable = new LinkedBlockingQueue<Object>();
    var temporary = new LinkedBlockingQueue<Object>();
    topic.publish("before").join();
    topic.subscribe("mail", it -> durable.add(it.value())).close();
    topic.publish("while away").join();
    try (Subscription one = topic.subscribe(it -> temporary.add(it.value()));
        Subscription other = topic.subscribe("mail", it -> durable.add(it.value()))) {
      topic.publish("now").join();
      return List.of(take(durable, 2), take(temporary, 1));
    }
  }

  private List<Object> stream() throws InterruptedException {
    EventStream<Integer> stream = context.stream("events", Integer.class);
    stream.append(10).join();
    EventStream.Position second = stream.append("key", 11).join();
    stream.append(12).join();
    Message<Integer> read = stream.read(0, 1, 1).join().get(0);
    var handled = new LinkedBlockingQueue<Object>();
    var failures = new Semaphore(1);
    Message.Handler<Integer> handler =
        event -> {
          handled.add(event.value());
          if (event.value() == 11 && failures.tryAcquire()) {
            throw new IllegalStateException("once");
          }
        };
    var seen = new ArrayList<Object>(List.of(second, read.key(), read.value()));
    try (Subscription consumer = stream.consume("audit", TWICE, handler)) {
      seen.add(take(handled, 4));
    }
    stream.seek("audit", second).join();
    try (Subscription consumer = stream.consume("audit", handler)) {
      seen.add(take(handled, 2));
    }
    return seen;
  }

  private static List<Object> take(BlockingQueue<Object> from, int count)
      throws InterruptedException {
    var taken = new ArrayList<Object>();
    while (taken.size() < count) {
      taken.add(from.take());
    }
    return taken;
  }
}
