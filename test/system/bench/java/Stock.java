import com.sun.net.httpserver.HttpServer;
import dev.aether.slice.Slice;
import dev.aether.slice.SliceContext;
import dev.aether.slice.internal.Json;
import java.net.InetSocketAddress;
import java.util.concurrent.Executors;

/** One method, for slices and behind the JDK's HTTP server. Both ways use the same JSON code. */
public class Stock implements Slice {
  record Wanted(String item, int count) {}

  record Left(String item, int left) {}

  interface Methods {
    Left reserve(Wanted wanted);
  }

  interface Address {
    int httpPort();
  }

  @Override
  public void start(SliceContext context) throws Exception {
    // Without it each answer waits 40 ms for an acknowledgement.
    System.setProperty("sun.net.httpserver.nodelay", "true");
    HttpServer server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 128);
    server.setExecutor(Executors.newCachedThreadPool());
    server.createContext(
        "/reserve",
        exchange -> {
          Wanted wanted = Json.read(exchange.getRequestBody().readAllBytes(), Wanted.class);
          byte[] body = Json.bytes(reserve(wanted));
          exchange.getResponseHeaders().add("Content-Type", "application/json");
          exchange.sendResponseHeaders(200, body.length);
          exchange.getResponseBody().write(body);
          exchange.close();
        });
    server.start();
    context.export(Methods.class, Stock::reserve);
    context.export(Address.class, server.getAddress()::getPort);
  }

  private static Left reserve(Wanted wanted) {
    return new Left(wanted.item(), 10 - wanted.count());
  }
}
