import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * A slice with nothing but the JDK: it answers `POST /<method>`, and asks the node over HTTP with its token. JSON passes through as text;
 * a real program would use a library for it.
 */
public class Probe {
  static final HttpClient CLIENT = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  static final String NODE = System.getenv("AETHER_URL");
  static final String PORT = System.getenv("PORT");

  public static void main(String[] args) throws IOException {
    HttpServer server = HttpServer.create(new InetSocketAddress("127.0.0.1", Integer.parseInt(PORT)), 0);
    server.setExecutor(Executors.newCachedThreadPool());
    server.createContext("/", Probe::serve);
    server.start();
  }

  record Answer(int status, String body) {}

  static void serve(HttpExchange exchange) throws IOException {
    String method = exchange.getRequestURI().getPath().substring(1);
    String input = new String(exchange.getRequestBody().readAllBytes(), "UTF-8");
    String deadline = exchange.getRequestHeaders().getFirst("Aether-Deadline-Ms");
    Answer answer;
    try {
      answer = call(method, input, deadline == null ? 10_000 : Long.parseLong(deadline));
    } catch (Exception cause) {
      cause.printStackTrace();
      answer = problem(500, "failed", "the method failed; see the slice log for details");
    }
    byte[] body = answer.body().getBytes("UTF-8");
    boolean isProblem = answer.status() >= 400;
    exchange.getResponseHeaders().set("Content-Type", isProblem ? "application/problem+json" : "application/json");
    exchange.sendResponseHeaders(answer.status(), body.length == 0 ? -1 : body.length);
    exchange.getResponseBody().write(body);
    exchange.close();
  }

  static Answer call(String method, String input, long remainingMs) throws Exception {
    long endMs = System.currentTimeMillis() + remainingMs;
    switch (method) {
      case "echo":
        return new Answer(200, input);
      case "nothing":
        return new Answer(204, "");
      case "refuse":
        return problem(400, "refused-input", "only 3 are left");
      case "fail":
        throw new IllegalStateException("secret");
      case "remaining":
        return new Answer(200, "" + remainingMs);
      case "colour":
        return new Answer(200, find("\"colour\":(\"[^\"]*\")", ask("GET", "/api/v1/self/" + PORT, "").body()));
      case "callEcho":
        return result(callOther("peer/echo", input, endMs));
      case "callRemaining":
        return result(callOther("peer/remaining", "null", endMs));
      case "callSlowly":
        return result(callOther("peer/slow", "null", endMs));
      case "callSlow":
        return new Answer(200, kindOf(callOther("peer/slow", "null", System.currentTimeMillis() + 100)));
      case "callUnknown":
        return new Answer(200, kindOf(callOther("nobody/echo", "1", endMs)));
      case "keep":
        ask("PUT", "/api/v1/maps/notes/a%2Flast", input);
        return new Answer(200, ask("GET", "/api/v1/maps/notes/a%2Flast", "").body());
      case "keepOnce":
        return new Answer(200, "" + wasWritten(ask("PUT", "/api/v1/maps/notes/a%2Ffirst", input, "If-None-Match", "*")));
      case "compete":
        String version = ask("PUT", "/api/v1/maps/notes/b", input).headers().firstValue("ETag").orElseThrow();
        boolean first = wasWritten(ask("PUT", "/api/v1/maps/notes/b", "1", "If-Match", version));
        boolean second = wasWritten(ask("PUT", "/api/v1/maps/notes/b", "2", "If-Match", version));
        return new Answer(200, "[" + first + "," + second + "]");
      case "keys":
        Matcher keys = Pattern.compile("\"key\":(\"[^\"]*\")").matcher(ask("GET", "/api/v1/maps/notes?prefix=a/", "").body());
        List<String> found = keys.results().map(key -> key.group(1)).collect(Collectors.toList());
        return new Answer(200, "[" + String.join(",", found) + "]");
      case "forget":
        ask("DELETE", "/api/v1/maps/notes/a%2Ffirst", "");
        return new Answer(200, "" + (ask("GET", "/api/v1/maps/notes/a%2Ffirst", "").statusCode() == 404));
      default:
        return problem(404, "unknown", "there is no such method");
    }
  }

  /** Calls a method of another slice. What is done for a call ends with its deadline. */
  static HttpResponse<String> callOther(String name, String input, long endMs) throws Exception {
    String left = "" + Math.max(1, endMs - System.currentTimeMillis());
    return ask("POST", "/api/v1/call/" + name, input, "Aether-Deadline-Ms", left);
  }

  static HttpResponse<String> ask(String method, String path, String body, String... headers) throws Exception {
    HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(NODE + path))
        .header("Authorization", "Bearer " + System.getenv("AETHER_TOKEN"))
        .method(method, body.isEmpty() ? BodyPublishers.noBody() : BodyPublishers.ofString(body));
    if (headers.length > 0) request.headers(headers);
    return CLIENT.send(request.build(), BodyHandlers.ofString());
  }

  static boolean wasWritten(HttpResponse<String> answer) {
    return answer.statusCode() == 204;
  }

  /** The failure of a call that this one has made is no answer to it. */
  static Answer result(HttpResponse<String> answer) {
    if (answer.statusCode() < 400) return new Answer(answer.statusCode(), answer.body());
    throw new IllegalStateException(answer.body());
  }

  static String kindOf(HttpResponse<String> answer) {
    return find("\"kind\":(\"[^\"]*\")", answer.body());
  }

  static String find(String pattern, String text) {
    Matcher matcher = Pattern.compile(pattern).matcher(text);
    return matcher.find() ? matcher.group(1) : "null";
  }

  static Answer problem(int status, String kind, String detail) {
    return new Answer(status, "{\"kind\":\"" + kind + "\",\"detail\":\"" + detail + "\"}");
  }
}
