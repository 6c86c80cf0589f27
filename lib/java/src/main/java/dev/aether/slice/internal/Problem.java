package dev.aether.slice.internal;

import dev.aether.slice.CallException;
import dev.aether.slice.Response;

/** Creates error responses in the problem details format (RFC 9457). */
public final class Problem {
  private record Body(String type, String title, int status, String detail, String kind) {}

  private Problem() {}

  public static Response of(int status, String detail) {
    return of(status, detail, null);
  }

  static Response of(CallException.Kind kind, String detail) {
    return of(kind.status(), detail, kind.id());
  }

  private static Response of(int status, String detail, String kind) {
    var body = new Body("about:blank", titleOf(status), status, detail, kind);
    return Response.status(status).bytes("application/problem+json", Json.bytes(body));
  }

  /** Returns the title for a status, or null for an uncommon status. The title is optional. */
  private static String titleOf(int status) {
    return switch (status) {
      case 400 -> "Bad Request";
      case 401 -> "Unauthorized";
      case 403 -> "Forbidden";
      case 404 -> "Not Found";
      case 405 -> "Method Not Allowed";
      case 409 -> "Conflict";
      case 413 -> "Payload Too Large";
      case 415 -> "Unsupported Media Type";
      case 500 -> "Internal Server Error";
      case 503 -> "Service Unavailable";
      case 504 -> "Gateway Timeout";
      default -> null;
    };
  }
}
