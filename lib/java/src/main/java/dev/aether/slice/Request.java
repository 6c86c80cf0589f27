package dev.aether.slice;

import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Optional;

/** An HTTP request to a {@link Route}. Its body can be read once. */
public interface Request {
  /** Returns the HTTP method in uppercase. */
  String method();

  /** Returns the percent-encoded path, without the query and without repeated slashes. */
  String path();

  /**
   * Returns the decoded path parameter {@code {name}}. The name {@code *} returns the part of the
   * path that a trailing wildcard matched.
   */
  String param(String name);

  /** Returns all values of a query parameter, decoded. */
  List<String> query(String name);

  /**
   * Returns the path and query parameters as a record, whose components may be strings, numbers,
   * booleans, enums, optionals or lists.
   *
   * @throws HttpException with status 400 and the field name, if a parameter is invalid
   */
  <T> T params(Class<T> type);

  /** Returns the first header with this name, ignoring case. */
  Optional<String> header(String name);

  /** Returns the first cookie with this name. */
  Optional<String> cookie(String name);

  /** Returns the last value of this type that a {@link RouteFilter} passed on, such as the user. */
  default <T> Optional<T> attribute(Class<T> type) {
    return Optional.empty();
  }

  /** Returns the body as a stream. */
  InputStream body();

  /** Reads the body as UTF-8 text. */
  String text() throws IOException;

  /**
   * Reads the body as JSON.
   *
   * @throws HttpException with status 400 and the field name if the JSON is invalid, 413 if the
   *     body is too large, or 415 if the content type is not JSON
   */
  <T> T json(Class<T> type) throws IOException;
}
