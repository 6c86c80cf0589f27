package dev.aether.slice.internal;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.aether.slice.HttpException;
import dev.aether.slice.JsonCodec;
import dev.aether.slice.Route;
import dev.aether.slice.SliceContext;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Sends a slice's server the requests that the router makes for a {@code [routing]} line. */
@Timeout(60)
class MappedMethodTest {
  interface Orders {
    String cancel(String id);
  }

  private static final String FORWARDED = "X-Forwarded-For: 192.0.2.1\r\n";
  private static final String ROUTED =
      FORWARDED + "Aether-Route: DELETE /orders/a%20b?why=late /orders/{id}\r\n";

  private final List<String> canceled = new CopyOnWriteArrayList<>();
  private RunningSlice slice;
  private HttpServer server;

  @BeforeEach
  void start() throws IOException {
    var router = new Router(routes -> {});
    var identity = new SliceContext.Identity("shop", "test:shop:0", "0".repeat(64));
    slice = new RunningSlice(null, new TypedJson(JsonCodec.BUILT_IN), identity, null, router);
    slice.export(Orders.class, id -> canceled.add(id) ? id : null);
    var address = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    server = new HttpServer(address, router, slice);
    Threads.start("server", server::run);
  }

  @AfterEach
  void stop() throws IOException {
    server.close(System.nanoTime());
  }

  private HttpHead send(String head) throws IOException {
    try (var socket = new Socket(InetAddress.getLoopbackAddress(), server.port())) {
      socket.getOutputStream().write((head + "Content-Length: 3\r\n\r\n\"7\"").getBytes(UTF_8));
      return HttpHead.read(socket.getInputStream());
    }
  }

  private HttpHead cancel(String headers) throws IOException {
    return send("POST /cancel HTTP/1.1\r\nAether-Call: cancel\r\n" + headers);
  }

  @Test
  void filtersRequestsFromTheRouterButNotCallsOfOtherSlices() throws IOException {
    slice
        .http()
        .filter(
            (request, chain) ->
                chain.proceed(
                    request.header("User").orElseThrow(() -> new HttpException(401, "who?"))));
    assertEquals("401", cancel(ROUTED).line().get(1));
    assertEquals("401", cancel(FORWARDED).line().get(1), "from the router of 0.12.0");
    assertEquals(List.of(), canceled);
    assertEquals("200", cancel(ROUTED + "User: ada\r\n").line().get(1));
    assertEquals("200", cancel("").line().get(1));
    assertEquals(List.of("7", "7"), canceled);
  }

  @Test
  void showsFiltersTheRequestOfTheClient() throws IOException {
    slice
        .http()
        .filter(
            (request, chain) -> {
              String id = request.param("id");
              var seen = List.of(request.method(), request.path(), id, request.query("why"));
              return chain.proceed().header("Seen", seen.toString());
            });
    assertEquals("[DELETE, /orders/a%20b, a b, [late]]", cancel(ROUTED).header("seen"));
  }

  @Test
  void showsFiltersThePathThatHasMatched() throws IOException {
    slice.http().register(Route.post("/admin/users").respond(request -> 1));
    slice.http().filter((request, chain) -> chain.proceed().header("Seen", request.path()));
    assertEquals("/admin/users", send("POST //admin//users HTTP/1.1\r\n").header("seen"));
  }
}
