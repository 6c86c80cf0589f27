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
 * What a handler returns when it needs a status, headers, or a body that is not JSON. Immutable.
 */
public final class Response {
  /** Writes a body piece by piece. */
  @FunctionalInterface
  public interface BodyWriter {
    /** What is flushed goes to the client at once. */
    void writeTo(OutputStream out) throws Exception;
  }

  /** A value whose codec is not known yet. */
  private record JsonBody(Object value) implements BodyWriter {
    @Override
    public void writeTo(OutputStream out) throws IOException {
      out.write(Json.bytes(value));
    }
  }

  private final int status;
  private final List<Map.Entry<String, String>> headers;
  private final BodyWriter body;
  private final long length;

  private Response(
      int status, List<Map.Entry<String, String>> headers, BodyWriter body, long length) {
    this.status = status;
    this.headers = headers;
    this.body = body;
    this.length = length;
  }

  /** A response without headers and body. */
  public static Response status(int status) {
    if (status < 200 || status > 599) {
      throw new IllegalArgumentException("a status must be from 200 to 599, not " + status);
    }
    return new Response(status, List.of(), out -> {}, 0);
  }

  /** A response that says what is wrong, as in RFC 9457. */
  public static Response problem(int status, String detail) {
    return Problem.of(status, detail);
  }

  /** With one more header. A name may be given several times. */
  public Response header(String name, String value) {
    HttpHead.checkHeader(name, value);
    var more = new ArrayList<>(headers);
    more.add(Map.entry(name, value));
    return new Response(status, Collections.unmodifiableList(more), body, length);
  }

  /** With a value as JSON, which the slice's {@link JsonCodec} writes when the handler returns. */
  public Response json(Object value) {
    return new Response(status, headers, new JsonBody(value), 0)
        .header("Content-Type", "application/json");
  }

  /** With the value of {@link #json} written by this codec. Other responses stay as they are. */
  public Response encoded(JsonCodec codec) {
    if (!(body instanceof JsonBody json)) {
      return this;
    }
    byte[] bytes = new TypedJson(codec).write(json.value());
    return new Response(status, headers, out -> out.write(bytes), bytes.length);
  }

  /** With a text in UTF-8. */
  public Response text(String text) {
    return bytes("text/plain; charset=utf-8", text.getBytes(UTF_8));
  }

  /** With these bytes, which must not change afterwards. */
  public Response bytes(String contentType, byte[] bytes) {
    return new Response(status, headers, out -> out.write(bytes), bytes.length)
        .header("Content-Type", contentType);
  }

  /** With a body of unknown length, such as server-sent events. */
  public Response stream(String contentType, BodyWriter writer) {
    return new Response(status, headers, writer, -1).header("Content-Type", contentType);
  }

  /** The status code. */
  public int status() {
    return status;
  }

  /** Names and values, in their order. */
  public List<Map.Entry<String, String>> headers() {
    return headers;
  }

  /** Writes the body. */
  public BodyWriter body() {
    return body;
  }

  /** The size of the body in bytes; -1 for a stream. */
  public long length() {
    return encoded(JsonCodec.BUILT_IN).length;
  }
}
