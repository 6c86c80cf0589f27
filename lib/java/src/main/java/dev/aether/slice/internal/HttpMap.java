package dev.aether.slice.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.aether.slice.DurableMap;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** A durable map that is accessed through the node's HTTP API. */
final class HttpMap implements Platform.MapStore {
  private final HttpClient node;
  private final String source;
  private final String path;

  HttpMap(HttpClient node, String name) {
    this.node = node;
    this.source = "map '" + name + "'";
    this.path = "/api/v1/maps/" + name;
  }

  @Override
  public Optional<DurableMap.Entry<byte[]>> get(String key) {
    return ask("GET", key, null, null, 404)
        .map(answer -> new DurableMap.Entry<>(key, answer.body(), versionIn(answer)));
  }

  @Override
  public Optional<String> put(String key, byte[] value, String condition) {
    return ask("PUT", key, condition, value, 412).map(HttpMap::versionIn);
  }

  @Override
  public boolean remove(String key, String condition) {
    return ask("DELETE", key, condition, null, 412).isPresent();
  }

  @Override
  public Page list(String prefix, String after) {
    String query = "?prefix=" + HttpClient.encode(prefix);
    String page = after == null ? "" : "&after=" + HttpClient.encode(after);
    HttpClient.Answer answer =
        node.ask(new HttpClient.Ask(source, "GET", path + query + page, null));
    if (answer.status() != 200) {
      throw answer.failure(source);
    }
    // Use the raw parse tree, because binding to Object would round decimal numbers.
    var listed = (Map<?, ?>) JsonParser.parse(new String(answer.body(), UTF_8));
    var entries = new ArrayList<DurableMap.Entry<byte[]>>();
    for (Object each : (List<?>) listed.get("entries")) {
      var entry = (Map<?, ?>) each;
      byte[] value = Json.bytes(entry.get("value"));
      String version = entry.get("version").toString();
      entries.add(new DurableMap.Entry<>((String) entry.get("key"), value, version));
    }
    return new Page(entries, (String) listed.get("next"));
  }

  /** Sends a request for one key. Returns empty if the response has the status {@code absence}. */
  private Optional<HttpClient.Answer> ask(
      String method, String key, String condition, byte[] value, int absence) {
    Map<String, String> headers = Map.of();
    if (ABSENT.equals(condition)) {
      headers = Map.of("If-None-Match", "*");
    } else if (condition != null) {
      headers = Map.of("If-Match", '"' + condition + '"');
    }
    String target = path + "/" + HttpClient.encode(key);
    HttpClient.Answer answer = node.ask(new HttpClient.Ask(source, method, target, headers, value));
    if (answer.status() >= 300 && answer.status() != absence) {
      throw answer.failure(source);
    }
    return answer.status() == absence ? Optional.empty() : Optional.of(answer);
  }

  private static String versionIn(HttpClient.Answer answer) {
    return answer.head().header("etag").replace("\"", "");
  }
}
