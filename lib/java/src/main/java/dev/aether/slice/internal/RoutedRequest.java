package dev.aether.slice.internal;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.aether.slice.HttpException;
import dev.aether.slice.Request;
import dev.aether.slice.Route;
import java.io.IOException;
import java.io.InputStream;
import java.net.URLDecoder;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The {@link Request} that is passed to the filters and handler of a matched route. */
final class RoutedRequest implements Request {
  private static final Pattern JSON_TYPE =
      Pattern.compile("application/(?:[\\w.-]+\\+)?json\\s*(?:;.*)?", Pattern.CASE_INSENSITIVE);

  private static final Pattern REPEATED_SLASHES = Pattern.compile("/{2,}");

  final SliceRoutes owner;
  final Route route;

  /** Whether the request timed out: the client got status 504, and the handler was interrupted. */
  volatile boolean isAbandoned;

  private final HttpHead head;
  private final Map<String, String> encodedParams;
  private final InputStream body;
  private final Long maxBodyBytes;
  private final Deque<Object> attributes = new ConcurrentLinkedDeque<>();

  RoutedRequest(
      SliceRoutes owner,
      Route route,
      HttpHead head,
      Map<String, String> encodedParams,
      InputStream body) {
    this.owner = owner;
    this.route = route;
    this.head = head;
    this.maxBodyBytes = route.maxBodyBytes();
    this.body = maxBodyBytes == null ? body : new LimitedStream(body, maxBodyBytes);
    this.encodedParams = encodedParams;
  }

  /**
   * Rejects a malformed path. This runs inside the filters, so that they also see the error
   * response.
   */
  void checkPath() {
    encodedParams.keySet().forEach(this::param);
  }

  void addAttributes(Object... values) {
    Stream.of(values).forEach(attributes::push);
  }

  @Override
  public <T> Optional<T> attribute(Class<T> type) {
    return attributes.stream().filter(type::isInstance).map(type::cast).findFirst();
  }

  @Override
  public String method() {
    return head.line().get(0);
  }

  @Override
  public String path() {
    // Routes match repeated slashes, so //admin must not get past a filter that checks for /admin.
    return REPEATED_SLASHES.matcher(head.line().get(1).split("\\?", 2)[0]).replaceAll("/");
  }

  @Override
  public String param(String name) {
    if (!encodedParams.containsKey(name)) {
      throw new IllegalArgumentException(
          "the route has no {" + name + "}, only " + encodedParams.keySet());
    }
    // In a path, a plus sign is literal and does not mean a space.
    return decode(encodedParams.get(name).replace("+", "%2B"));
  }

  @Override
  public List<String> query(String name) {
    return query().getOrDefault(name, List.of());
  }

  private Map<String, List<String>> query() {
    String[] target = head.line().get(1).split("\\?", 2);
    var query = new HashMap<String, List<String>>();
    for (String pair : target.length < 2 ? new String[0] : target[1].split("&")) {
      String[] parts = pair.split("=", 2);
      String value = parts.length < 2 ? "" : decode(parts[1]);
      query.computeIfAbsent(decode(parts[0]), key -> new ArrayList<>()).add(value);
    }
    return query;
  }

  @Override
  public <T> T params(Class<T> type) {
    TypedJson.BUILT_IN.declareRead("params", type);
    var parameters = new HashMap<String, Object>();
    query()
        .forEach(
            (name, values) -> parameters.put(name, values.size() == 1 ? values.get(0) : values));
    encodedParams.keySet().forEach(name -> parameters.put(name, param(name)));
    try {
      return type.cast(JsonBinder.TEXTS.bind(parameters, type, ""));
    } catch (IllegalArgumentException cause) {
      throw new HttpException(400, cause.getMessage());
    }
  }

  @Override
  public Optional<String> header(String name) {
    return Optional.ofNullable(head.header(name.toLowerCase(Locale.ROOT)));
  }

  @Override
  public Optional<String> cookie(String name) {
    return head.headers().getOrDefault("cookie", List.of()).stream()
        .flatMap(line -> Stream.of(line.split(";")))
        .map(pair -> pair.split("=", 2))
        .filter(pair -> pair.length == 2 && pair[0].trim().equals(name))
        .map(pair -> cookieValue(pair[1].trim()))
        .findFirst();
  }

  private static String cookieValue(String rawValue) {
    boolean isQuoted =
        rawValue.length() > 1 && rawValue.startsWith("\"") && rawValue.endsWith("\"");
    String value = isQuoted ? rawValue.substring(1, rawValue.length() - 1) : rawValue;
    try {
      return decode(value.replace("+", "%2B"));
    } catch (HttpException notEncoded) {
      return value;
    }
  }

  @Override
  public InputStream body() {
    return body;
  }

  @Override
  public String text() throws IOException {
    InputStream limited = maxBodyBytes == null ? new LimitedStream(body, Outcome.BYTES_MAX) : body;
    return decodeUtf8(limited.readAllBytes(), "The body");
  }

  @Override
  public <T> T json(Class<T> type) throws IOException {
    if (!JSON_TYPE.matcher(header("content-type").orElse("")).matches()) {
      throw new HttpException(415, "Send JSON, with Content-Type: application/json.");
    }
    owner.json.declareRead("the body", type);
    try {
      T value = owner.json.read(text(), type, "body");
      if (value == null && type != Object.class) {
        throw new HttpException(400, "body: is null");
      }
      return value;
    } catch (IllegalArgumentException cause) {
      throw new HttpException(400, cause.getMessage());
    }
  }

  private static String decode(String encoded) {
    try {
      // ISO 8859-1 preserves the raw bytes. With UTF-8, URLDecoder would accept invalid bytes.
      return decodeUtf8(URLDecoder.decode(encoded, ISO_8859_1).getBytes(ISO_8859_1), "The URL");
    } catch (IllegalArgumentException malformed) {
      throw new HttpException(400, "The URL has a % without two hexadecimal digits.");
    }
  }

  private static String decodeUtf8(byte[] bytes, String subject) {
    try {
      return UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
    } catch (CharacterCodingException malformed) {
      throw new HttpException(400, subject + " is not valid UTF-8.");
    }
  }

  /** A stream that rejects the request with status 413 once the size limit is exceeded. */
  private static final class LimitedStream extends InputStream {
    private final InputStream in;
    private final long bytesMax;
    private long bytesRead;

    LimitedStream(InputStream in, long bytesMax) {
      this.in = in;
      this.bytesMax = bytesMax;
    }

    @Override
    public int read() throws IOException {
      var buffer = new byte[1];
      return read(buffer, 0, 1) < 0 ? -1 : buffer[0] & 0xff;
    }

    @Override
    public int read(byte[] bytes, int offset, int length) throws IOException {
      int count = in.read(bytes, offset, length);
      bytesRead += Math.max(0, count);
      if (bytesRead > bytesMax) {
        throw new HttpException(413, "The body is larger than " + bytesMax + " bytes.");
      }
      return count;
    }
  }
}
