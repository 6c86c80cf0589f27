package dev.aether.slice.internal;

import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.aether.slice.CallException;
import dev.aether.slice.Response;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ProtocolException;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A slice's server, which accepts HTTP requests, calls over HTTP, and upgrades to the call
 * protocol. The JDK's server cannot upgrade a connection. Each connection has its own virtual
 * thread, which runs its handlers.
 */
final class HttpServer {
  /**
   * Connection limit. Each connection takes about 20 KB of the heap, and the routing service uses
   * one connection per request in progress.
   */
  private static final int CONNECTIONS_MAX = 2_048;

  /** Idle timeout. It is longer than the idle timeouts of the routing service and the node. */
  private static final int IDLE_TIMEOUT_MS = 300_000;

  /** Read timeout while an unread request body is discarded before the connection closes. */
  private static final int LINGER_MS = 1_000;

  /** Limit on the discarded bytes of an unread request body. */
  private static final int LINGER_BYTES_MAX = 16 << 20;

  private final ServerSocket listener = new ServerSocket();
  private final Router router;
  private final SliceRoutes routes;
  private final Callee callee;
  private final Semaphore connectionPermits = new Semaphore(CONNECTIONS_MAX);
  private final Set<ServedLink> links = ConcurrentHashMap.newKeySet();
  private final AtomicInteger activeRequests = new AtomicInteger();

  HttpServer(InetSocketAddress address, Router router, RunningSlice slice) throws IOException {
    this.router = router;
    this.routes = slice.routes;
    this.callee = slice.callee();
    listener.setReuseAddress(true);
    listener.bind(address, CONNECTIONS_MAX);
  }

  int port() {
    return listener.getLocalPort();
  }

  /** Accepts connections until {@link #close} is called. */
  void run() {
    while (!listener.isClosed()) {
      try {
        Socket socket = listener.accept();
        var connection = new Connection(socket, socket);
        if (connectionPermits.tryAcquire()) {
          Threads.start("aether-http", () -> serve(connection));
        } else {
          reject(connection);
        }
      } catch (IOException failure) {
        // The listener is closed, or the process is temporarily out of file descriptors.
        Threads.sleep(10);
      }
    }
  }

  /** Stops accepting connections, and waits until the deadline for requests in progress. */
  void close(long deadlineNanos) throws IOException {
    listener.close();
    links.forEach(ServedLink::announceShutdown);
    while (activeRequests.get() > 0 && Threads.msUntil(deadlineNanos) > 0) {
      Threads.sleep(10);
    }
  }

  private static void reject(Connection connection) throws IOException {
    try (connection) {
      String reason = CONNECTIONS_MAX + " connections are open";
      HttpReply.write(
          connection.out, Problem.of(CallException.Kind.OVERLOADED, reason), false, true);
    }
  }

  private void serve(Connection connection) {
    try (connection) {
      connection.setReadTimeout(IDLE_TIMEOUT_MS);
      try {
        boolean isReusable = true;
        while (isReusable) {
          isReusable = serve(connection, HttpHead.read(connection.in));
        }
      } catch (ProtocolException malformed) {
        HttpReply.write(connection.out, Problem.of(400, malformed.getMessage()), false, true);
      }
      connection.shutdownOutput();
      connection.setReadTimeout(LINGER_MS);
      connection.in.skipNBytes(LINGER_BYTES_MAX);
    } catch (IOException ignored) {
      // The client disconnected, which is how most connections close.
    } finally {
      connectionPermits.release();
    }
  }

  /** Serves one request, and reports whether the connection can be reused. */
  private boolean serve(Connection connection, HttpHead head) throws IOException {
    activeRequests.incrementAndGet();
    try {
      if (Link.PROTOCOL.equals(head.header("upgrade"))) {
        serveFrames(connection);
        return false;
      }
      var body = new HttpBody(head, connection.in);
      if ("100-continue".equalsIgnoreCase(head.header("expect"))) {
        connection.out.write("HTTP/1.1 100 Continue\r\n\r\n".getBytes(US_ASCII));
        connection.out.flush();
      }
      Response response = answer(head, body);
      // An interrupt that the handler left would close the connection.
      Thread.interrupted();
      boolean closesConnection =
          head.closesConnection()
              || listener.isClosed()
              || !body.isAtEnd()
              || response.headers().contains(Map.entry("Connection", "close"));
      try {
        HttpReply.write(
            connection.out, response, head.line().getFirst().equals("HEAD"), closesConnection);
      } finally {
        body.afterResponse.run();
      }
      return !closesConnection;
    } finally {
      activeRequests.decrementAndGet();
    }
  }

  private Response answer(HttpHead head, HttpBody body) throws IOException {
    if (head.header("aether-call") == null) {
      return router.answer(head, body);
    }
    // Every router sets this header, including that of 0.12.0, which sends no Aether-Route.
    boolean isFromRouter = head.header("x-forwarded-for") != null;
    return isFromRouter
        ? routes.handleMapped(head, body, _ -> serveCall(head, body))
        : serveCall(head, body);
  }

  private void serveFrames(Connection connection) throws IOException {
    var link = new ServedLink(connection, callee);
    links.add(link);
    try {
      if (listener.isClosed()) {
        link.announceShutdown();
      }
      link.run();
    } finally {
      links.remove(link);
    }
  }

  /** Serves a method call that was sent as a plain HTTP request. */
  private Response serveCall(HttpHead head, HttpBody body) throws IOException {
    byte[] input = body.readNBytes(Outcome.BYTES_MAX + 1);
    String deadline = Objects.requireNonNullElse(head.header("aether-deadline-ms"), "10000");
    if (input.length > Outcome.BYTES_MAX || !deadline.matches("\\d{1,18}")) {
      String reason = "a call is limited to 4 MiB, with a deadline in milliseconds";
      return Problem.of(CallException.Kind.REFUSED_INPUT, reason);
    }
    long deadlineNanos = CurrentCall.deadlineAfter(Duration.ofMillis(Long.parseLong(deadline)));
    Outcome outcome = callee.callInTime(head.header("aether-call"), input, deadlineNanos).join();
    if (outcome.failure() != null) {
      return Problem.of(outcome.failure(), outcome.reason());
    }
    return outcome.body().length == 0
        ? Response.status(204)
        : Response.status(200).bytes("application/json", outcome.body());
  }
}
