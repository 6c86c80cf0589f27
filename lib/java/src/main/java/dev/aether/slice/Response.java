package dev.aether.slice;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.aether.slice.internal.HttpHead;
import dev.aether.slice.internal.Json;
import dev.aether.slice.internal.Problem;
import dev.aether.slice.internal.TypedJson;
import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;

/**
 * An immutable HTTP response. A handler returns one to set the status, headers, or a body that is
 * not JSON.
 */
public final class Response {
  /** Writes a body incrementally. */
  @FunctionalInterface
  public interface BodyWriter {
    /** Writes the body. Flushed output is sent to the client immediately. */
    void writeTo(OutputStream out) throws Exception;
  }

  /** A body that is serialized later, when the slice's codec is known. */
  private record JsonBody(Object value) implements BodyWriter {
    @Override
    public void writeTo(OutputStream out) throws IOException {
      out.write(Json.bytes(value));
    }
  }

  private final int status;
  private final List<Map.Entry<String, String>> headers;
  private final BodyWriter body;

  /** The body size in bytes, or -1 for a streamed body. It is 0 for an unserialized JSON body. */
  private final long length;

  private Response(
      int status, List<Map.Entry<String, String>> headers, BodyWriter body, long length) {
    this.status = status;
    this.headers = headers;
    this.body = body;
    this.length = length;
  }

  /** Creates a response without headers or body. */
  public static Response status(int status) {
    if (status < 200 || status > 599) {
      throw new IllegalArgumentException("a status must be from 200 to 599, not " + status);
    }
    return new Response(status, List.of(), out -> {}, 0);
  }

  /** Creates an error response in the problem details format (RFC 9457). */
  public static Response problem(int status, String detail) {
    return Problem.of(status, detail);
  }

  /** Returns a copy with an additional header. A header name may be repeated. */
  public Response header(String name, String value) {
    HttpHead.checkHeader(name, value);
    var allHeaders = new ArrayList<>(headers);
    allHeaders.add(Map.entry(name, value));
    return new Response(status, Collections.unmodifiableList(allHeaders), body, length);
  }

  /**
   * Returns a copy with a JSON body. The slice's {@link JsonCodec} serializes the value when the
   * handler returns.
   */
  public Response json(Object value) {
    return new Response(status, headers, new JsonBody(value), 0)
        .header("Content-Type", "application/json");
  }

  /**
   * Returns a copy in which the value passed to {@link #json} is serialized with this codec. Other
   * responses are returned unchanged.
   */
  public Response encoded(JsonCodec codec) {
    if (!(body instanceof JsonBody json)) {
      return this;
    }
    byte[] bytes = new TypedJson(codec).write(json.value());
    return new Response(status, headers, out -> out.write(bytes), bytes.length);
  }

  /** Returns a copy with a UTF-8 text body. */
  public Response text(String text) {
    return bytes("text/plain; charset=utf-8", text.getBytes(UTF_8));
  }

  /** Returns a copy with a binary body. The array must not be modified afterwards. */
  public Response bytes(String contentType, byte[] bytes) {
    return new Response(status, headers, out -> out.write(bytes), bytes.length)
        .header("Content-Type", contentType);
  }

  /** Returns a copy with a body of unknown length, such as server-sent events. */
  public Response stream(String contentType, BodyWriter writer) {
    return new Response(status, headers, writer, -1).header("Content-Type", contentType);
  }

  /** Returns the status code. */
  public int status() {
    return status;
  }

  /** Returns the header names and values, in the order in which they were added. */
  public List<Map.Entry<String, String>> headers() {
    return headers;
  }

  /** Returns the writer of the body. */
  public BodyWriter body() {
    return body;
  }

  /** Returns the body size in bytes, or -1 for a streamed body. */
  public long length() {
    return encoded(JsonCodec.BUILT_IN).length;
  }
}
