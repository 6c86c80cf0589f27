package dev.aether.slice.test;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.aether.slice.CallException;
import dev.aether.slice.HttpException;
import dev.aether.slice.Response;
import dev.aether.slice.Route;
import dev.aether.slice.RouteFilter;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class RouteFilterTest {
  record User(String name) {}

  interface Inventory {
    CompletableFuture<Integer> reserve(String item);
  }

  private static final RouteFilter SIGN_IN =
      (request, chain) ->
          chain.proceed(
              new User(request.header("User").orElseThrow(() -> new HttpException(401, "who?"))));

  @AutoClose private final TestPlatform platform = new TestPlatform();

  private TestResponse asAda(String method, String path) {
    return platform.request(method, path, Map.of("User", "ada"), new byte[0]);
  }

  private static RouteFilter marking(String mark) {
    return (request, chain) -> chain.proceed().header("Mark", mark);
  }

  private static Route throwing(String path, Exception failure) {
    return Route.get(path).respond(request -> CompletableFuture.failedFuture(failure));
  }

  @Test
  void authenticatesAllRoutesOfItsSliceBeforeTheirBodiesAreRead() {
    platform.start(
        "shop",
        context -> {
          context.http().register(Route.get("/me").respond(it -> it.attribute(User.class)));
          context.http().filter(SIGN_IN);
          context.http().register(Route.post("/users").handler(it -> it).binding(User.class));
        });
    platform.start("other", it -> it.http().register(Route.get("/open").respond(request -> 1)));
    assertEquals(401, platform.request("GET", "/me").status());
    assertEquals(401, platform.request("POST", "/users").status());
    assertEquals(415, asAda("POST", "/users").status());
    assertEquals(new User("ada"), asAda("GET", "/me").json(User.class));
    assertEquals(200, platform.request("GET", "/open").status());
  }

  @Test
  void nestsFiltersInTheirOrderAndShowsThemRefusals() {
    platform.start(
        "shop",
        context -> {
          context.http().filter(marking("first"));
          context.http().filter(marking("second"));
          var admin = Route.get("/admin").filter(marking("own")).filter(SIGN_IN);
          context.http().register(admin.respond(it -> 1), Route.get("/open").respond(it -> 1));
        });
    TestResponse refused = platform.request("GET", "/admin");
    assertEquals(401, refused.status());
    assertEquals(
        List.of("application/problem+json", "own", "second", "first"),
        refused.headers().stream().map(Map.Entry::getValue).toList());
    assertEquals(200, asAda("GET", "/admin").status());
    assertEquals(Optional.of("second"), platform.request("GET", "/open").header("Mark"));
  }

  @Test
  void mapsTheRefusalOfACallee() {
    platform.stub(
        "inventory",
        Inventory.class,
        item -> {
          throw new CallException(CallException.Kind.REFUSED_INPUT, "no " + item + " is left");
        });
    platform.start(
        "shop",
        context -> {
          var inventory = context.service("inventory", Inventory.class);
          var http = context.http();
          http.register(Route.get("/{item}").respond(it -> inventory.reserve(it.param("item"))));
          http.mapException(
              CallException.class, (it, request) -> Response.problem(409, it.detail()));
        });
    TestResponse response = platform.request("GET", "/tea");
    assertEquals(409, response.status());
    assertEquals("no tea is left", response.json(Map.class).get("detail"));
  }

  @Test
  void takesTheMapperOfTheNearestClassAndLeavesAnswersAlone() {
    platform.start(
        "shop",
        context -> {
          var http = context.http();
          http.mapException(Exception.class, (it, request) -> Response.status(503));
          http.mapException(IllegalArgumentException.class, (it, request) -> Response.status(422));
          http.mapException(
              NoSuchElementException.class,
              (it, request) -> {
                throw new HttpException(410, "gone");
              });
          http.register(
              throwing("/422", new NumberFormatException()),
              throwing("/503", new IllegalStateException()),
              throwing("/410", new NoSuchElementException()),
              throwing("/409", new HttpException(409, "taken")),
              throwing("/403", new CallException(CallException.Kind.FORBIDDEN, "not yours")));
        });
    for (int status : List.of(422, 503, 410, 409, 403)) {
      assertEquals(status, platform.request("GET", "/" + status).status());
    }
  }
}
