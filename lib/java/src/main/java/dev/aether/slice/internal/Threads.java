package dev.aether.slice.internal;

import java.lang.reflect.InvocationTargetException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.function.Supplier;

/**
 * The library's threads, which are all daemons. Work runs on virtual threads, and is bounded where
 * it is admitted: by {@link Callee}, {@link HttpServer} and {@link Operation}.
 */
final class Threads {
  static final ScheduledThreadPoolExecutor TIMER =
      new ScheduledThreadPoolExecutor(
          1, Thread.ofPlatform().name("aether-timer").daemon().factory());

  static {
    TIMER.setRemoveOnCancelPolicy(true);
  }

  private Threads() {}

  /** Starts a virtual thread. */
  static Thread start(String name, Runnable work) {
    return Thread.ofVirtual().name(name).start(work);
  }

  /**
   * Starts a platform thread, for the few loops that must go on while the application's
   * computations occupy every carrier of virtual threads.
   */
  static Thread startPlatform(String name, Runnable work) {
    return Thread.ofPlatform().name(name).daemon().start(work);
  }

  /**
   * Completes a user's future on a thread of its own, since callbacks may block. The thread carries
   * the deadline of {@code call}.
   */
  static <T> void complete(CompletableFuture<T> future, CurrentCall call, Supplier<T> value) {
    start("aether-callback", () -> CurrentCall.within(call, () -> completeWith(future, value)));
  }

  static <T> void completeWith(CompletableFuture<T> future, Supplier<T> value) {
    try {
      future.complete(value.get());
    } catch (RuntimeException | Error failure) {
      future.completeExceptionally(unwrap(failure));
    }
  }

  /** Returns the underlying exception, without the wrappers that futures and reflection add. */
  static Throwable unwrap(Throwable failure) {
    boolean isWrapper =
        failure instanceof CompletionException
            || failure instanceof ExecutionException
            || failure instanceof InvocationTargetException;
    return isWrapper && failure.getCause() != null ? unwrap(failure.getCause()) : failure;
  }

  /**
   * Sleeps, and throws if interrupted. The library never interrupts its own threads, so an
   * interrupt means that the user wants to cancel.
   */
  static void sleep(long ms) {
    try {
      Thread.sleep(ms);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new CompletionException(interrupted);
    }
  }

  /**
   * Returns the milliseconds until a {@link System#nanoTime} deadline, rounded up, or zero if it
   * has passed.
   */
  static int msUntil(long deadlineNanos) {
    return Math.clamp(
        Math.ceilDiv(deadlineNanos - System.nanoTime(), 1_000_000), 0, Integer.MAX_VALUE);
  }
}
