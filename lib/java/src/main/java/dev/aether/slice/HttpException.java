package dev.aether.slice;

/**
 * An exception that rejects a request, as in {@code throw new HttpException(409, "already sent")}.
 */
public final class HttpException extends RuntimeException {
  private static final long serialVersionUID = 1;

  /** The status of the response. */
  private final int status;

  /**
   * Creates an exception whose message the client receives as the {@code detail} of a problem
   * response (RFC 9457).
   */
  public HttpException(int status, String message) {
    super(message);
    this.status = Response.status(status).status();
  }

  /** Returns the status of the response. */
  public int status() {
    return status;
  }
}
