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
    return send("GET", key, null, null, 404)
        .map(response -> new DurableMap.Entry<>(key, response.body(), versionOf(response)));
  }

  @Override
  public Optional<String> put(String key, byte[] value, String condition) {
    return send("PUT", key, condition, value, 412).map(HttpMap::versionOf);
  }

  @Override
  public boolean remove(String key, String condition) {
    return send("DELETE", key, condition, null, 412).isPresent();
  }

  @Override
  public Page list(String prefix, String after) {
    String query = "?prefix=" + HttpClient.encode(prefix);
    String afterParameter = after == null ? "" : "&after=" + HttpClient.encode(after);
    HttpClient.Response response =
        node.send(new HttpClient.Request(source, "GET", path + query + afterParameter, null));
    if (response.status() != 200) {
      throw response.failure(source);
    }
    // Use the raw parse tree, because binding to Object would round decimal numbers.
    var listing = (Map<?, ?>) JsonParser.parse(new String(response.body(), UTF_8));
    var entries = new ArrayList<DurableMap.Entry<byte[]>>();
    for (Object item : (List<?>) listing.get("entries")) {
      var entry = (Map<?, ?>) item;
      byte[] value = Json.bytes(entry.get("value"));
      String version = entry.get("version").toString();
      entries.add(new DurableMap.Entry<>((String) entry.get("key"), value, version));
    }
    return new Page(entries, (String) listing.get("next"));
  }

  /**
   * Sends a request for one key. Returns empty if the response has the status {@code emptyStatus}.
   */
  private Optional<HttpClient.Response> send(
      String method, String key, String condition, byte[] value, int emptyStatus) {
    Map<String, String> headers = Map.of();
    if (ABSENT.equals(condition)) {
      headers = Map.of("If-None-Match", "*");
    } else if (condition != null) {
      headers = Map.of("If-Match", '"' + condition + '"');
    }
    String target = path + "/" + HttpClient.encode(key);
    HttpClient.Response response =
        node.send(new HttpClient.Request(source, method, target, headers, value));
    if (response.status() >= 300 && response.status() != emptyStatus) {
      throw response.failure(source);
    }
    return response.status() == emptyStatus ? Optional.empty() : Optional.of(response);
  }

  private static String versionOf(HttpClient.Response response) {
    return response.head().header("etag").replace("\"", "");
  }
}
