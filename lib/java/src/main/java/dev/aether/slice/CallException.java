package dev.aether.slice;

import java.util.Locale;
import java.util.Objects;
import java.util.Optional;

/** The failure of a call, or of an operation on a map, cache, repository or queue. */
public final class CallException extends RuntimeException {
  private static final long serialVersionUID = 1;

  /** The kind of failure, which also indicates whether the method ran. */
  public enum Kind {
    /** The input was rejected. The method did not run. */
    REFUSED_INPUT(400),
    /** The token does not have the required permission. The method did not run. */
    FORBIDDEN(403),
    /** The service, method or artifact does not exist. */
    UNKNOWN(404),
    /** The method ran and failed. The log of the called slice has the cause. */
    FAILED(500),
    /** The instance or the connection was lost. The method may have run. */
    OUTCOME_UNKNOWN(502),
    /** Too many calls are in progress. The method did not run. */
    OVERLOADED(503),
    /** No instance is healthy. The method did not run. */
    NO_INSTANCE(503),
    /** No response arrived in time. The method may have run, or may still run. */
    TIMEOUT(504);

    private final int status;

    Kind(int status) {
      this.status = status;
    }

    /** Returns the corresponding HTTP status. */
    public int status() {
      return status;
    }

    /** Returns the name used by the protocol and other languages, such as {@code refused-input}. */
    public String id() {
      return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
  }

  /** The kind of failure. */
  private final Kind kind;

  /** The name of the call target, or null if the slice created the exception itself. */
  private final String source;

  /** The message without the source. */
  private final String detail;

  /**
   * Creates an error for the caller of your method or route, who receives the kind and the message.
   */
  public CallException(Kind kind, String message) {
    super(message);
    this.kind = Objects.requireNonNull(kind);
    this.source = null;
    this.detail = message;
  }

  /**
   * Creates the failure of a call to {@code source}. If your own method throws this exception, its
   * kind and message are hidden from your callers.
   */
  public CallException(Kind kind, String source, String detail) {
    super(source + ": " + detail);
    this.kind = Objects.requireNonNull(kind);
    this.source = source;
    this.detail = detail;
  }

  /** Returns the kind of failure. */
  public Kind kind() {
    return kind;
  }

  /** Returns the reason that the callee gave: the message without the {@link #source()}. */
  public String detail() {
    return detail;
  }

  /**
   * Returns the call target, such as {@code inventory.reserve}, or empty if you created the
   * exception without one.
   */
  public Optional<String> source() {
    return Optional.ofNullable(source);
  }
}
