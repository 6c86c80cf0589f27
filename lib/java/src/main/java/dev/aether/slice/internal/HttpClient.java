package dev.aether.slice.internal;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.aether.slice.CallException;
import java.io.IOException;
import java.net.ProtocolException;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.net.URLEncoder;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * An HTTP client for a node or service that may restart at any time. The JDK's clients are
 * unsuitable: {@code HttpURLConnection} retries writes whose outcome is unknown, {@code
 * java.net.http} is slow to load, and neither can upgrade a connection to a custom protocol.
 */
final class HttpClient {
  /** Default request timeout. It counts from when the own node accepts connections. */
  static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(10);

  /**
   * Timeout that includes the wait for the own node. A restart takes seconds, and longer under
   * load.
   */
  private static final Duration RESTART_MAX = Duration.ofSeconds(30);

  private static final int RETRY_MS = 50;

  /** A request. {@code source} names its target in exceptions. */
  record Request(
      String source, String method, String path, Map<String, String> headers, byte[] body) {
    Request(String source, String method, String path, byte[] body) {
      this(source, method, path, Map.of(), body);
    }
  }

  /** A complete response. */
  record Response(int status, HttpHead head, byte[] body) {
    /** Returns the exception for an unexpected response. */
    CallException failure(String source) {
      Map<?, ?> problem = parseProblem();
      CallException.Kind byStatus =
          switch (status) {
            case 401, 403 -> CallException.Kind.FORBIDDEN;
            case 404 -> CallException.Kind.UNKNOWN;
            case 429, 503 -> CallException.Kind.OVERLOADED;
            case 504 -> CallException.Kind.OUTCOME_UNKNOWN;
            case 507 -> CallException.Kind.REFUSED_INPUT;
            default -> status < 500 ? CallException.Kind.REFUSED_INPUT : CallException.Kind.FAILED;
          };
      return new CallException(Outcome.kindOf(problem.get("kind"), byStatus), source, detail());
    }

    String detail() {
      return parseProblem().get("detail") instanceof String text
          ? text
          : "it responded with " + status;
    }

    private Map<?, ?> parseProblem() {
      try {
        return Json.read(body, Object.class) instanceof Map<?, ?> problem ? problem : Map.of();
      } catch (IllegalArgumentException notJson) {
        return Map.of();
      }
    }
  }

  /** The response to an upgrade request. With status 101, the connection uses the new protocol. */
  record Upgrade(Connection connection, int status, HttpHead head) {}

  private final URI url;
  private final String token;
  private final boolean isOwnNode;
  private final IdleConnections idle = new IdleConnections();

  HttpClient(URI url, String token, boolean isOwnNode) {
    if (url.getHost() == null || !List.of("http", "https").contains(url.getScheme())) {
      throw new IllegalArgumentException("'" + url + "' is not a URL like http://127.0.0.1:8080");
    }
    this.url = url;
    this.token = token == null ? "" : token.strip();
    this.isOwnNode = isOwnNode;
    HttpHead.checkHeader("Authorization", this.token);
  }

  /** Percent-encodes a path segment or query value. */
  static String encode(String text) {
    return URLEncoder.encode(text, UTF_8).replace("+", "%20");
  }

  Response send(Request request) {
    long deadlineNanos = CurrentCall.deadlineAfter(DEFAULT_TIMEOUT);
    long limitNanos = isOwnNode ? CurrentCall.deadlineAfter(RESTART_MAX) : deadlineNanos;
    return send(request, deadlineNanos, limitNanos);
  }

  Response send(Request request, long deadlineNanos) {
    return send(request, deadlineNanos, deadlineNanos);
  }

  /**
   * Sends a request. Retries until the deadline, but only if the request was not sent, received
   * status 503, or is a GET. A refused connection moves the deadline, up to {@code limitNanos}.
   */
  private Response send(Request request, long firstDeadlineNanos, long limitNanos) {
    long deadlineNanos = firstDeadlineNanos;
    while (true) {
      boolean isLastTry = Threads.msUntil(deadlineNanos) <= RETRY_MS;
      Connection connection = idle.take();
      try {
        connection = connection == null ? Connection.open(url, isOwnNode) : connection;
        Response response = exchange(connection, request, deadlineNanos);
        if (response.status() != 503 || isLastTry) {
          return response;
        }
      } catch (IOException failure) {
        boolean wasSent = connection != null;
        if (wasSent) {
          connection.close();
        }
        // A refused connection may succeed later. DNS, TLS and connect timeout errors are not
        // retried.
        boolean isPermanent = !wasSent && !(failure instanceof SocketException);
        if (isLastTry || isPermanent || (wasSent && !request.method().equals("GET"))) {
          throw toCallException(request, wasSent, failure);
        }
        if (!wasSent && limitNanos != firstDeadlineNanos) {
          long renewedNanos = System.nanoTime() + DEFAULT_TIMEOUT.toNanos();
          deadlineNanos = renewedNanos - limitNanos < 0 ? renewedNanos : limitNanos;
        }
      }
      Threads.sleep(RETRY_MS);
    }
  }

  private CallException toCallException(Request request, boolean wasSent, IOException cause) {
    CallException.Kind kind = CallException.Kind.NO_INSTANCE;
    if (wasSent) {
      boolean isTimeout = cause instanceof SocketTimeoutException;
      kind = isTimeout ? CallException.Kind.TIMEOUT : CallException.Kind.OUTCOME_UNKNOWN;
    }
    return new CallException(kind, request.source(), url + " is not responding: " + cause);
  }

  private Response exchange(Connection connection, Request request, long deadlineNanos)
      throws IOException {
    connection.setReadTimeout(Math.max(1, Threads.msUntil(deadlineNanos)));
    write(connection, request);
    HttpHead head = HttpHead.read(connection.in);
    int status = parseStatus(head);
    boolean hasLength =
        status == 204
            || head.header("content-length") != null
            || head.header("transfer-encoding") != null;
    byte[] body = (hasLength ? new HttpBody(head, connection.in) : connection.in).readAllBytes();
    if (hasLength && !head.closesConnection()) {
      idle.add(connection);
    } else {
      connection.close();
    }
    return new Response(status, head, body);
  }

  /** Requests an upgrade to the call protocol. Closes the connection unless the status is 101. */
  Upgrade upgrade(String method, String path) throws IOException {
    Connection connection = Connection.open(url, isOwnNode);
    try {
      var headers = Map.of("Connection", "Upgrade", "Upgrade", Link.PROTOCOL);
      write(connection, new Request("", method, path, headers, null));
      HttpHead head = HttpHead.read(connection.in);
      connection.setReadTimeout(0);
      if (parseStatus(head) != 101) {
        connection.close();
      }
      return new Upgrade(connection, parseStatus(head), head);
    } catch (IOException failure) {
      connection.close();
      throw failure;
    }
  }

  private void write(Connection connection, Request request) throws IOException {
    String base = url.getRawPath();
    String prefix = base.endsWith("/") ? base.substring(0, base.length() - 1) : base;
    var head =
        new StringBuilder(request.method() + " " + prefix + request.path() + " HTTP/1.1\r\n");
    head.append("Host: ").append(url.getRawAuthority()).append("\r\n");
    if (!token.isEmpty()) {
      head.append("Authorization: Bearer ").append(token).append("\r\n");
    }
    for (Map.Entry<String, String> header : request.headers().entrySet()) {
      HttpHead.checkHeader(header.getKey(), header.getValue());
      head.append(header.getKey()).append(": ").append(header.getValue()).append("\r\n");
    }
    if (request.body() != null) {
      boolean isFile = request.path().startsWith("/repository/");
      head.append("Content-Type: application/").append(isFile ? "octet-stream" : "json");
      head.append("\r\nContent-Length: ").append(request.body().length).append("\r\n");
    }
    connection.out.write(head.append("\r\n").toString().getBytes(ISO_8859_1));
    if (request.body() != null) {
      connection.out.write(request.body());
    }
    connection.out.flush();
  }

  private static int parseStatus(HttpHead head) throws ProtocolException {
    try {
      return Integer.parseInt(head.line().get(1));
    } catch (NumberFormatException malformed) {
      throw new ProtocolException("the response is not HTTP");
    }
  }

  void close() {
    idle.close();
  }
}
