package dev.aether.slice;

import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Optional;

/** An HTTP request to a {@link Route}. Its body can be read once. */
public interface Request {
  /** In capitals. */
  String method();

  /** As it was sent, without the query. */
  String path();

  /** The decoded part {@code {name}} of the path; {@code *} is the rest of a prefix. */
  String param(String name);

  /** All values of a parameter of the query, decoded. */
  List<String> query(String name);

  /**
   * The parts of the path and the query as a record, whose components may be numbers, booleans,
   * enums, optional or lists.
   *
   * @throws HttpException 400, which names the field
   */
  <T> T params(Class<T> type);

  /** The first header of this name, in any letter case. */
  Optional<String> header(String name);

  /** The first cookie of this name. */
  Optional<String> cookie(String name);

  /** What a {@link RouteFilter} has passed on, such as the user: the last value of this type. */
  default <T> Optional<T> attribute(Class<T> type) {
    return Optional.empty();
  }

  /** The body as it comes. */
  InputStream body();

  /** The body as UTF-8. */
  String text() throws IOException;

  /**
   * The JSON of the body.
   *
   * @throws HttpException 400, which names the field; 413 or 415
   */
  <T> T json(Class<T> type) throws IOException;
}
