package dev.aether.slice.internal;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.aether.slice.Response;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.SocketException;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/** Writes HTTP/1.1 responses. */
final class HttpReply {
  /** Headers that only the server sets. A handler's values for them are ignored. */
  private static final Set<String> FRAMING_HEADERS =
      Set.of("content-length", "transfer-encoding", "connection");

  private HttpReply() {}

  /**
   * Writes a response. Throws if the body writer fails, so that the client sees a truncated
   * response.
   */
  static void write(OutputStream out, Response response, boolean isHead, boolean closesConnection)
      throws IOException {
    boolean hasBody = response.status() != 204 && response.status() != 304;
    boolean isChunked = response.length() < 0;
    var head = new StringBuilder("HTTP/1.1 ").append(response.status()).append(" \r\n");
    for (Map.Entry<String, String> header : response.headers()) {
      if (!FRAMING_HEADERS.contains(header.getKey().toLowerCase(Locale.ROOT))) {
        head.append(header.getKey()).append(": ").append(header.getValue()).append("\r\n");
      }
    }
    if (hasBody) {
      head.append(
          isChunked ? "Transfer-Encoding: chunked" : "Content-Length: " + response.length());
      head.append("\r\n");
    }
    head.append(closesConnection ? "Connection: close\r\n\r\n" : "\r\n");
    out.write(head.toString().getBytes(ISO_8859_1));
    if (hasBody && !isHead) {
      if (isChunked) {
        writeChunks(out, response.body());
      } else {
        writeBody(out, response.body());
      }
    }
    out.flush();
  }

  private static void writeChunks(OutputStream out, Response.BodyWriter body) throws IOException {
    out.flush();
    var chunks = new BufferedOutputStream(HttpBody.chunked(out));
    writeBody(chunks, body);
    chunks.flush();
    out.write("0\r\n\r\n".getBytes(US_ASCII));
  }

  private static void writeBody(OutputStream out, Response.BodyWriter body) throws IOException {
    try {
      body.writeTo(out);
    } catch (SocketException disconnection) {
      throw disconnection;
    } catch (Exception failure) {
      Log.failure("the body of a response", failure);
      throw new IOException(failure);
    }
  }
}
