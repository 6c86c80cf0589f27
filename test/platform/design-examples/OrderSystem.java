import dev.aether.slice.*;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;

/** All slices of the order system. order-system.ts does the same in TypeScript. */
public class OrderSystem implements Slice {
  record Body(String item) {}

  record Key(String cache, String key) {}

  record Expiring(String cache, String key, int value, Duration ttl) {}

  interface Caching {
    Optional<Integer> get(Key key);

    void putWithTtl(Expiring entry);
  }

  interface Methods {
    String placeOrder(Body body);

    String getOrderStatus(String orderId);

    List<Object> example(String name) throws Exception;
  }

  private SliceContext context;

  @Override
  public void start(SliceContext context) {
    this.context = context;
    context.export(Methods.class, new Exported());
    if (context.identity().name().equals("place-order") && System.getenv("NO_ROUTES") == null) {
      HttpRouting httpRouting = context.http();
      httpRouting.register(Route.post("/api/orders").handler(this::placeOrder).binding(Body.class));
    }
  }

  private String placeOrder(Body body) {
    return "ordered " + body.item();
  }

  private class Exported implements Methods {
    public String placeOrder(Body body) {
      return OrderSystem.this.placeOrder(body);
    }

    public String getOrderStatus(String orderId) {
      return orderId + " is placed";
    }

    public List<Object> example(String name) throws Exception {
      return switch (name) {
        case "artifacts" -> artifacts();
        case "cache" -> cache();
        case "discovery" -> discovery();
        case "messaging" -> messaging();
        default -> deliveries(Delivery.valueOf(name.toUpperCase(Locale.ROOT).replace('-', '_')));
      };
    }
  }

  private List<Object> artifacts() {
    ArtifactRepository repository = context.artifacts();
    Artifact artifact = Artifact.parse("org.example:notes:txt:1.0");
    boolean existed = repository.exists(artifact).join();
    repository.deploy(artifact, "hello".getBytes()).join();
    return List.of(
        existed,
        repository.exists(artifact).join(),
        new String(repository.resolve(artifact).join()),
        repository.versions("org.example", "notes").join());
  }

  private List<Object> cache() throws Exception {
    var config = new CacheConfig(3, 2, Duration.ofMinutes(5), EvictionPolicy.LFU);
    var durable = config.withEngine(CacheEngine.PERSISTENT);
    Cache<String, Integer> cache =
        context.caches().cache("prices", durable, String.class, Integer.class).join();
    cache.put("book", 9).join();
    cache.put("pen", 2).join();
    cache.putWithTtl("offer", 1, Duration.ofMillis(1)).join();
    Thread.sleep(5);
    var book = cache.get("book").join();
    var offer = cache.get("offer").join();
    boolean removed = cache.remove("book").join();
    cache.clear().join();
    return List.of(book, offer, removed, cache.get("pen").join());
  }

  private List<Object> discovery() {
    SliceInvoker invoker = context.invoker();
    Caching caching = invoker.service("caching", Caching.class);
    var before = caching.get(new Key("stock", "book"));
    caching.putWithTtl(new Expiring("stock", "book", 3, Duration.ofMinutes(5)));
    var inventory = Map.of("artifact", "org.example:inventory:1.0.0");
    return List.of(
        before,
        caching.get(new Key("stock", "book")),
        invoker.invoke("artifact-repo", "exists", inventory, Boolean.class).join(),
        invoker.invoke("http-routing", "routes", null, List.class).join(),
        invoker.invoke("inventory", "getOrderStatus", "7", String.class).join());
  }

  private List<Object> messaging() throws Exception {
    var mail = new CompletableFuture<String>();
    context.queue("mails", String.class).sendAndForget("mail").join();
    context.queue("mails", String.class).consume(message -> mail.complete(message.value()));

    MessageQueue<Integer> quotes = context.queue("quotes", Integer.class);
    quotes.respond(request -> request.value() * 2);
    int quote = quotes.request(21, Integer.class, Duration.ofSeconds(10)).join();

    var missed = new CompletableFuture<String>();
    Topic<String> news = context.topic("news", String.class);
    news.subscribe("durable", message -> {}).close();
    news.publish("news").join();
    news.subscribe("durable", message -> missed.complete(message.value()));

    var first = new CompletableFuture<String>();
    EventStream<String> events = context.stream("events", String.class);
    events.append("first").join();
    context.invoker().invoke("messaging", "append", SECOND_EVENT, Object.class).join();
    events.consume("audit", message -> first.complete(message.value()));
    String replayed = events.read(0, 1, 1).join().get(0).value();
    return List.of(mail.get(), quote, missed.get(), first.get(), replayed);
  }

  private static final Object SECOND_EVENT = Map.of("stream", "events", "value", "second");

  /** Fails the first attempt at a message, and returns its value. */
  private List<Object> deliveries(Delivery delivery) throws Exception {
    var seen = new CompletableFuture<String>();
    String name = delivery.name().toLowerCase(Locale.ROOT).replace('_', '-');
    MessageQueue<String> queue = context.queue(name, String.class);
    queue.send("job").join();
    var options = ConsumerOptions.DEFAULT.withDelivery(delivery).withRetries(5, Duration.ofHours(1));
    Message.Handler<String> failing =
        message -> {
          seen.complete(message.value());
          throw new IllegalStateException("the handler fails");
        };
    try (Subscription consumer = queue.consume(options, failing)) {
      return List.of(seen.get());
    }
  }
}
