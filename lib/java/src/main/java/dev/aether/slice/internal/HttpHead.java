package dev.aether.slice.internal;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.ProtocolException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * The first line and the headers of an HTTP/1.1 message (RFC 9112).
 *
 * @param line the three parts of the first line
 * @param headers the header values by lowercase name
 */
public record HttpHead(List<String> line, Map<String, List<String>> headers) {
  /** Size limit for the first line and headers: well above the routing service's limit. */
  private static final int BYTES_MAX = 128 << 10;

  static HttpHead read(InputStream in) throws IOException {
    String firstLine = readLine(in, BYTES_MAX);
    int remainingBytes = BYTES_MAX - firstLine.length();
    var headers = new HashMap<String, List<String>>();
    for (String line = readLine(in, remainingBytes);
        !line.isEmpty();
        line = readLine(in, remainingBytes)) {
      remainingBytes -= line.length() + 2;
      int colon = line.indexOf(':');
      if (colon < 0 || !isToken(line.substring(0, colon))) {
        throw new ProtocolException("a header is malformed");
      }
      String name = line.substring(0, colon).toLowerCase(Locale.ROOT);
      headers
          .computeIfAbsent(name, key -> new ArrayList<>(1))
          .add(line.substring(colon + 1).trim());
    }
    String[] parts = firstLine.split(" ", 3);
    if (parts.length < 2) {
      throw new ProtocolException("the first line is malformed");
    }
    return new HttpHead(List.of(parts[0], parts[1], parts.length > 2 ? parts[2] : ""), headers);
  }

  /** Reads a line, and returns it without its line terminator. */
  static String readLine(InputStream in, int lengthMax) throws IOException {
    var line = new StringBuilder();
    for (int next = in.read(); next != '\n'; next = in.read()) {
      if (next < 0) {
        throw new EOFException("the connection was closed");
      }
      if (line.length() >= lengthMax) {
        throw new ProtocolException("the headers are too large");
      }
      line.append((char) next);
    }
    int end = line.length();
    return line.substring(0, end > 0 && line.charAt(end - 1) == '\r' ? end - 1 : end);
  }

  /** Returns the first value of a header, or null if it is absent. */
  String header(String lowercaseName) {
    List<String> values = headers.get(lowercaseName);
    return values == null ? null : values.get(0);
  }

  /** Reports whether the connection must be closed after this message. */
  boolean closesConnection() {
    return "close".equalsIgnoreCase(header("connection")) || line.contains("HTTP/1.0");
  }

  /** Rejects characters that would terminate the header early, or that cannot be encoded. */
  public static void checkHeader(String name, String value) {
    boolean isValid = isToken(name);
    for (char next : value.toCharArray()) {
      isValid &= next == '\t' || (next >= ' ' && next <= 0xff);
    }
    if (!isValid) {
      throw new IllegalArgumentException(
          "the header '" + name + "' has a character that HTTP forbids");
    }
  }

  private static boolean isToken(String text) {
    for (char next : text.toCharArray()) {
      if (next <= ' ' || next >= 0x7f || "\"(),/:;<=>?@[\\]{}".indexOf(next) >= 0) {
        return false;
      }
    }
    return !text.isEmpty();
  }
}
