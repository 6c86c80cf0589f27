package dev.aether.slice;

import java.util.Locale;
import java.util.Objects;
import java.util.Optional;

/** Why a call, or an operation on a map, cache, repository or queue has no result. */
public final class CallException extends RuntimeException {
  private static final long serialVersionUID = 1;

  /** What has happened, and so whether the method has run. */
  public enum Kind {
    /** The input is not accepted. Nothing has run. */
    REFUSED_INPUT(400),
    /** The token does not allow it. Nothing has run. */
    FORBIDDEN(403),
    /** There is no such service, method or artifact. */
    UNKNOWN(404),
    /** The method has run and failed; its log says why. */
    FAILED(500),
    /** The instance or the connection was lost. It may have run. */
    OUTCOME_UNKNOWN(502),
    /** Too much is under way. Nothing has run. */
    OVERLOADED(503),
    /** No instance is healthy. Nothing has run. */
    NO_INSTANCE(503),
    /** There was no answer in time. It may have run, or still do so. */
    TIMEOUT(504);

    private final int status;

    Kind(int status) {
      this.status = status;
    }

    /** The HTTP status that stands for it. */
    public int status() {
      return status;
    }

    /** As the protocol and other languages write it: {@code refused-input}. */
    public String id() {
      return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
  }

  /** What has happened. */
  private final Kind kind;

  /** What was called; null for an exception of the slice's own. */
  private final String source;

  /** The message without the source. */
  private final String detail;

  /** An answer for the caller of your method or route, who gets the kind and the message. */
  public CallException(Kind kind, String message) {
    super(message);
    this.kind = Objects.requireNonNull(kind);
    this.source = null;
    this.detail = message;
  }

  /** The failure of something that was called. Callers of your own method learn nothing of it. */
  public CallException(Kind kind, String source, String detail) {
    super(source + ": " + detail);
    this.kind = Objects.requireNonNull(kind);
    this.source = source;
    this.detail = detail;
  }

  /** What has happened. */
  public Kind kind() {
    return kind;
  }

  /** The reason as the callee has given it: the message without the {@link #source()}. */
  public String detail() {
    return detail;
  }

  /** What was called, such as {@code inventory.reserve}; empty for an exception of your own. */
  public Optional<String> source() {
    return Optional.ofNullable(source);
  }
}
