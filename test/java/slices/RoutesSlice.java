import static java.nio.charset.StandardCharsets.UTF_8;

import dev.aether.slice.*;
import java.io.OutputStream;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;

/** What `test/support/conformance/routes-slice.ts` is, with the Java library. */
public class RoutesSlice implements Slice {
  record Order(String item, Integer count) {
    Order {
      count = Objects.requireNonNullElse(count, 1);
    }
  }

  record Params(int id, String name) {}

  record Query(Integer page, List<String> tag) {
    Query {
      page = Objects.requireNonNullElse(page, 1);
    }
  }

  private final Semaphore secondEvent = new Semaphore(0);

  @Override
  public void start(SliceContext context) {
    HttpRouting http = context.http();
    Route late = Route.get("/late").respond(one("late"));
    http.register(
        Route.post("/parts/{id}/{name}").respond(RoutesSlice::partsOf),
        Route.put("/json").respond(it -> Collections.singletonList(it.json(Object.class))),
        Route.put("/limited").maxBodyBytes(1_024).handler(body -> body).binding(Object.class),
        Route.put("/limited-stream").maxBodyBytes(1_024).respond(Request::text),
        Route.put("/sizes")
            .respond(it -> Map.of("bytes", it.body().transferTo(OutputStream.nullOutputStream()))),
        Route.put("/echo")
            .respond(it -> Response.status(200).stream("text/plain", it.body()::transferTo)));
    http.register(
        Route.get("/nothing").respond(it -> null),
        Route.get("/null").respond(it -> Response.status(200).json(null)),
        Route.get("/response")
            .respond(
                it ->
                    Response.status(201)
                        .header("Set-Cookie", "a=1")
                        .bytes("text/csv", "a;b".getBytes(UTF_8))),
        Route.get("/conflict")
            .respond(throwing(new HttpException(409, "the order was sent already"))),
        Route.get("/unknown")
            .respond(
                throwing(new CallException(CallException.Kind.UNKNOWN, "there is no order 7"))),
        Route.get("/relayed")
            .respond(it -> context.invoker().invoke("secret", "reserve", 1, Object.class)),
        Route.get("/broken").respond(throwing(new IllegalStateException("secret"))),
        Route.get("/slow").timeout(Duration.ofMillis(100)).respond(it -> new CompletableFuture<>()),
        Route.get("/events")
            .respond(it -> Response.status(200).stream("text/event-stream", this::events)),
        Route.post("/events").respond(doing(secondEvent::release)));
    http.register(
        Route.get("/items/*").respond(it -> Map.of("route", "below items", "rest", it.param("*"))),
        Route.get("/items/new").respond(one("new")),
        Route.get("/items/{id}").handler(RoutesSlice::item).binding(Binding.param("id")),
        Route.get("/items/{id}/parts").respond(one("parts")),
        Route.get("/items/first/{part}").respond(one("part of the first")),
        Route.all("/items/new").respond(one("new, any method")),
        Route.get("/items/new").host("shop.example").respond(one("new in the shop")),
        Route.get("/größe").respond(one("größe")),
        Route.put("/late-route").respond(doing(() -> http.register(late))),
        Route.delete("/late-route").respond(doing(() -> http.unregister(late))));
  }

  private static Object partsOf(Request request) throws Exception {
    return Map.of(
        "params", request.params(Params.class),
        "query", request.params(Query.class),
        "headers", Map.of("x-tenant", request.header("X-Tenant")),
        "cookies", Map.of("session", request.cookie("session")),
        "body", request.json(Order.class));
  }

  private static Object item(String id) {
    return Map.of("route", "item", "id", id);
  }

  private void events(OutputStream out) throws Exception {
    out.write("data: first\n\n".getBytes(UTF_8));
    out.flush();
    secondEvent.acquire();
    out.write("data: second\n\n".getBytes(UTF_8));
  }

  private static Route.Handler<Request> one(String name) {
    return request -> Map.of("route", name);
  }

  private static Route.Handler<Request> throwing(RuntimeException failure) {
    return doing(
        () -> {
          throw failure;
        });
  }

  private static Route.Handler<Request> doing(Runnable work) {
    return request -> {
      work.run();
      return null;
    };
  }
}
