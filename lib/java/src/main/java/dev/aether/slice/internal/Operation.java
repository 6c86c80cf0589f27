package dev.aether.slice.internal;

import dev.aether.slice.CallException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** A request to the node or to a service, from the user's call until its future completes. */
final class Operation<T> {
  /** Limit on operations in progress, most of which wait for their turn or for a connection. */
  private static final int OPERATIONS_MAX = 8_192;

  /** Limit on the wait for a turn. It is enough for that many synced writes to one key. */
  private static final Duration WAIT_MAX = Duration.ofMinutes(1);

  private static final Semaphore PERMITS = new Semaphore(OPERATIONS_MAX);

  /** Permits for connections. More concurrent requests would only wait in the node. */
  static final Semaphore CONNECTIONS = new Semaphore(64, true);

  /** The turn of an operation that waits for no other. */
  static final CompletableFuture<Void> NOW = CompletableFuture.completedFuture(null);

  /** The incoming call whose deadline applies, or null. */
  final CurrentCall call = CurrentCall.get();

  private final String source;
  private final CompletableFuture<T> result = new CompletableFuture<>();
  private final long startNanos = System.nanoTime();

  private Operation(String source) {
    this.source = source;
  }

  /** Passes a new operation to {@code begin}, which must finish it, unless there are too many. */
  static <T> CompletableFuture<T> admit(String source, Consumer<Operation<T>> begin) {
    if (!PERMITS.tryAcquire()) {
      String detail = OPERATIONS_MAX + " operations are in progress";
      return CompletableFuture.failedFuture(
          new CallException(CallException.Kind.OVERLOADED, source, detail));
    }
    var operation = new Operation<T>(source);
    begin.accept(operation);
    return operation.result;
  }

  /** Runs a blocking request in the background, in no particular order. */
  static <T> CompletableFuture<T> async(String source, Supplier<T> request) {
    return admit(source, operation -> operation.start(NOW, CONNECTIONS, request, () -> {}));
  }

  static CompletableFuture<Void> runAsync(String source, Runnable request) {
    return async(source, withoutResult(request));
  }

  static Supplier<Void> withoutResult(Runnable request) {
    return () -> {
      request.run();
      return null;
    };
  }

  /**
   * Runs a blocking request after {@code turn}, while it holds one of {@code connections}. Calls
   * {@code ended} afterwards, and never before {@code turn}.
   */
  void start(
      CompletableFuture<?> turn, Semaphore connections, Supplier<T> request, Runnable ended) {
    Threads.start(
        "aether-io",
        () -> {
          if (!awaitTurn(turn, connections)) {
            Threads.complete(result, call, this::failUnsent);
            turn.join();
            ended.run();
            PERMITS.release();
            return;
          }
          var outcome = new CompletableFuture<T>();
          CurrentCall.within(call, () -> Threads.completeWith(outcome, request));
          connections.release();
          ended.run();
          PERMITS.release();
          CurrentCall.within(call, () -> Threads.completeWith(result, outcome::join));
        });
  }

  /** Completes an operation that was not started with {@link #start}. */
  void finish(Supplier<T> value) {
    PERMITS.release();
    Threads.complete(result, call, value);
  }

  /** Returns how much longer the operation may wait to be sent. */
  int remainingWaitMs() {
    int ownMs = Threads.msUntil(startNanos + WAIT_MAX.toNanos());
    return call == null ? ownMs : Math.min(ownMs, call.remainingMs());
  }

  T failUnsent() {
    String reason = "the operation was not sent, because its deadline passed while it waited";
    throw new CallException(CallException.Kind.TIMEOUT, source, reason);
  }

  /** Takes a connection after {@code turn}. Returns false if the time has run out. */
  private boolean awaitTurn(CompletableFuture<?> turn, Semaphore connections) {
    // The call may respond during a wait, and its deadline then no longer applies.
    for (int waitMs = remainingWaitMs(); waitMs > 0; waitMs = remainingWaitMs()) {
      try {
        turn.get(waitMs, TimeUnit.MILLISECONDS);
        if (connections.tryAcquire(remainingWaitMs(), TimeUnit.MILLISECONDS)) {
          return true;
        }
      } catch (TimeoutException _) {
        // The loop's condition decides.
      } catch (InterruptedException | ExecutionException _) {
        return false;
      }
    }
    return false;
  }
}
