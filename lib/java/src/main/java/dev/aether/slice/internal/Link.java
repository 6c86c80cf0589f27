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
  private static final int SWEEP_INTERVAL_MS = 20;

  private record PendingCall(String name, long deadlineNanos, Consumer<Outcome> callback) {}

  private final Connection connection;
  private final FrameWriter writer;
  private final Set<String> idempotentMethods = ConcurrentHashMap.newKeySet();
  private final Map<Long, PendingCall> pendingCalls = new ConcurrentHashMap<>();
  private long lastNumber;
  private boolean isSweepScheduled;
  private volatile boolean isOpen = true;

  Link(HttpClient.Upgrade upgrade) {
    this.connection = upgrade.connection();
    this.writer = new FrameWriter(connection);
    String names = upgrade.head().header("aether-idempotent");
    if (names != null) {
      idempotentMethods.addAll(List.of(names.split("\\s*,\\s*")));
    }
  }

  /** Reports whether the link accepts calls. It does not once the peer is stopping or gone. */
  boolean isOpen() {
    return isOpen;
  }

  int load() {
    return pendingCalls.size();
  }

  /** Sends a call. Returns false without calling {@code callback} if the link is closed. */
  boolean call(String name, byte[] input, long deadlineNanos, Consumer<Outcome> callback) {
    if (pendingCalls.size() >= CALLS_MAX || writer.queuedBytes() > QUEUED_BYTES_MAX) {
      callback.accept(Outcome.unsent(CallException.Kind.OVERLOADED, "too many calls are waiting"));
      return true;
    }
    long number;
    synchronized (this) {
      if (!isOpen) {
        return false;
      }
      number = ++lastNumber;
      pendingCalls.put(number, new PendingCall(name, deadlineNanos, callback));
      if (!isSweepScheduled) {
        scheduleSweep();
      }
    }
    var frame = new Frame(Frame.CALL, number, Threads.msUntil(deadlineNanos), name, input);
    writer.send(frame, pendingCalls.size() == 1);
    return true;
  }

  /**
   * Reads frames until the connection closes. Passes the bodies of PORTS frames to {@code
   * portsListener}.
   */
  void run(Consumer<byte[]> portsListener) {
    try (connection) {
      while (true) {
        Frame frame = Frame.read(connection.in);
        switch (frame.kind()) {
          case Frame.RESULT, Frame.FAILURE -> handleResponse(frame);
          case Frame.END -> closeWhenIdle();
          case Frame.PORTS -> portsListener.accept(frame.body());
          default -> throw new ProtocolException("a client connection cannot receive calls");
        }
      }
    } catch (IOException ignored) {
      // The finally block fails the pending calls.
    } finally {
      closeWhenIdle();
      String reason = "the connection to the called slice was lost";
      pendingCalls.forEach(
          (number, call) -> {
            boolean mayRepeat = idempotentMethods.contains(call.name());
            complete(number, Outcome.failed(CallException.Kind.OUTCOME_UNKNOWN, reason, mayRepeat));
          });
    }
  }

  /** Stops accepting calls. The connection is closed when all pending calls have completed. */
  synchronized void closeWhenIdle() {
    isOpen = false;
    if (pendingCalls.isEmpty()) {
      connection.close();
    }
  }

  private void handleResponse(Frame frame) {
    boolean mayRepeat = frame.detail() == 1;
    boolean isResult = frame.kind() == Frame.RESULT;
    var failure = isResult ? null : Outcome.kindOf(frame.name(), CallException.Kind.FAILED);
    complete(frame.number(), new Outcome(failure, frame.body(), mayRepeat));
  }

  private void complete(long number, Outcome outcome) {
    PendingCall call = pendingCalls.remove(number);
    if (call == null) {
      return;
    }
    call.callback().accept(outcome.toTimeoutIfExpired(call.deadlineNanos()));
    if (!isOpen) {
      closeWhenIdle();
    }
  }

  private void scheduleSweep() {
    isSweepScheduled = true;
    Threads.TIMER.schedule(this::sweep, SWEEP_INTERVAL_MS, TimeUnit.MILLISECONDS);
  }

  private void sweep() {
    pendingCalls.forEach(
        (number, call) -> {
          if (Threads.msUntil(call.deadlineNanos()) == 0) {
            complete(number, Outcome.TIMED_OUT);
          }
        });
    synchronized (this) {
      isSweepScheduled = false;
      if (!pendingCalls.isEmpty()) {
        scheduleSweep();
      }
    }
  }
}
