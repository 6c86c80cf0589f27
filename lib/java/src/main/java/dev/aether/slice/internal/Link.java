package dev.aether.slice.internal;

import dev.aether.slice.CallException;
import java.io.IOException;
import java.net.ProtocolException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** The caller's side of a connection that uses the call protocol. */
final class Link {
  static final String PROTOCOL = "aether-call/1";

  /** The protocol's limit on calls in progress per connection. */
  private static final int CALLS_MAX = 8_192;

  /** Limit on unsent bytes. It has room for several inputs of the maximum size. */
  static final long QUEUED_BYTES_MAX = 16 << 20;

  /** Interval between timeout checks. One timer for all calls is cheaper than a timer per call. */
  private static final int SWEEP_MS = 20;

  private record Waiting(String name, long endNanos, Consumer<Outcome> answer) {}

  private final Connection connection;
  private final FrameWriter writer;
  private final Set<String> idempotent = ConcurrentHashMap.newKeySet();
  private final Map<Long, Waiting> waiting = new ConcurrentHashMap<>();
  private long lastNumber;
  private boolean isSweeping;
  private volatile boolean isOpen = true;

  Link(HttpClient.Upgrade upgrade) {
    this.connection = upgrade.connection();
    this.writer = new FrameWriter(connection);
    String names = upgrade.head().header("aether-idempotent");
    if (names != null) {
      idempotent.addAll(List.of(names.split("\\s*,\\s*")));
    }
  }

  /** Reports whether the link accepts calls. It does not once the peer is stopping or gone. */
  boolean isOpen() {
    return isOpen;
  }

  int load() {
    return waiting.size();
  }

  /** Sends a call. Returns false without calling {@code answer} if the link is closed. */
  boolean call(String name, byte[] input, long endNanos, Consumer<Outcome> answer) {
    if (waiting.size() >= CALLS_MAX || writer.queuedBytes() > QUEUED_BYTES_MAX) {
      answer.accept(Outcome.unsent(CallException.Kind.OVERLOADED, "too many calls are waiting"));
      return true;
    }
    long number;
    synchronized (this) {
      if (!isOpen) {
        return false;
      }
      number = ++lastNumber;
      waiting.put(number, new Waiting(name, endNanos, answer));
      if (!isSweeping) {
        sweepSoon();
      }
    }
    var frame = new Frame(Frame.CALL, number, Threads.msUntil(endNanos), name, input);
    writer.send(frame, waiting.size() == 1);
    return true;
  }

  /**
   * Reads frames until the connection closes. Passes the bodies of PORTS frames to {@code ports}.
   */
  void run(Consumer<byte[]> ports) {
    try (connection) {
      while (true) {
        Frame frame = Frame.read(connection.in);
        switch (frame.kind()) {
          case Frame.RESULT, Frame.FAILURE -> answered(frame);
          case Frame.END -> finish();
          case Frame.PORTS -> ports.accept(frame.body());
          default -> throw new ProtocolException("a client connection cannot receive calls");
        }
      }
    } catch (IOException lost) {
      // The finally block fails the pending calls.
    } finally {
      finish();
      String reason = "the connection to the called slice was lost";
      waiting.forEach(
          (number, call) -> {
            boolean mayRepeat = idempotent.contains(call.name());
            end(number, Outcome.failed(CallException.Kind.OUTCOME_UNKNOWN, reason, mayRepeat));
          });
    }
  }

  /** Stops accepting calls. The connection is closed when all pending calls have completed. */
  synchronized void finish() {
    isOpen = false;
    if (waiting.isEmpty()) {
      connection.close();
    }
  }

  private void answered(Frame frame) {
    boolean mayRepeat = frame.detail() == 1;
    boolean isResult = frame.kind() == Frame.RESULT;
    var failure = isResult ? null : Outcome.kindOf(frame.name(), CallException.Kind.FAILED);
    end(frame.number(), new Outcome(failure, frame.body(), mayRepeat));
  }

  private void end(long number, Outcome outcome) {
    Waiting call = waiting.remove(number);
    if (call == null) {
      return;
    }
    call.answer().accept(outcome.asOf(call.endNanos()));
    if (!isOpen) {
      finish();
    }
  }

  private void sweepSoon() {
    isSweeping = true;
    Threads.TIMER.schedule(this::sweep, SWEEP_MS, TimeUnit.MILLISECONDS);
  }

  private void sweep() {
    waiting.forEach(
        (number, call) -> {
          if (Threads.msUntil(call.endNanos()) == 0) {
            end(number, Outcome.LATE);
          }
        });
    synchronized (this) {
      isSweeping = false;
      if (!waiting.isEmpty()) {
        sweepSoon();
      }
    }
  }
}
