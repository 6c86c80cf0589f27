import dev.aether.slice.Slice;
import dev.aether.slice.SliceContext;
import dev.aether.slice.internal.Json;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.Collections;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/** Calls `Stock` as fast as it can, through the library or with the JDK's HTTP client. */
public class Load implements Slice {
  record Run(boolean overHttp, int threads, long durationMs) {}

  interface Methods {
    /** Calls a second. */
    double run(Run run) throws Exception;
  }

  private static final Stock.Wanted WANTED = new Stock.Wanted("book", 1);

  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private SliceContext context;

  @Override
  public void start(SliceContext context) {
    this.context = context;
    context.export(Methods.class, this::run);
  }

  private double run(Run run) throws Exception {
    Stock.Methods stock = context.service("stock", Stock.Methods.class);
    int port = context.service("stock", Stock.Address.class).httpPort();
    URI url = URI.create("http://127.0.0.1:" + port + "/reserve");
    long startNanos = System.nanoTime();
    Callable<Long> caller =
        () -> {
          long calls = 0;
          for (; System.nanoTime() - startNanos < run.durationMs() * 1_000_000; calls++) {
            if ((run.overHttp() ? post(url) : stock.reserve(WANTED)).left() != 9) {
              throw new IllegalStateException("a wrong answer");
            }
          }
          return calls;
        };
    long calls = 0;
    for (Future<Long> done : threads.invokeAll(Collections.nCopies(run.threads(), caller))) {
      calls += done.get();
    }
    return calls * 1e9 / (System.nanoTime() - startNanos);
  }

  private Stock.Left post(URI url) throws Exception {
    HttpRequest request =
        HttpRequest.newBuilder(url)
            .header("Content-Type", "application/json")
            .POST(HttpRequest.BodyPublishers.ofByteArray(Json.bytes(WANTED)))
            .build();
    return Json.read(
        http.send(request, HttpResponse.BodyHandlers.ofByteArray()).body(), Stock.Left.class);
  }
}
