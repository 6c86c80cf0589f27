package dev.aether.slice.internal;

import dev.aether.slice.CallException;
import java.lang.reflect.InvocationTargetException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedTransferQueue;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** The library's thread pools. All threads are daemons, and start on demand. */
final class Threads {
  /**
   * The pool for exported methods, which may block. Its size matches Tomcat's default, and further
   * calls are queued.
   */
  static final Executor METHODS = newPool("aether-method", 200);

  /**
   * The pool for blocking requests to the node. Each thread uses a connection, and further
   * operations are queued.
   */
  static final Executor IO = newPool("aether-io", 64);

  /**
   * The pool that waits for replies to queue requests. It is separate so that waiting requests
   * cannot take the threads that their responders need.
   */
  static final Executor REQUESTS = newPool("aether-request", 200);

  /**
   * The pool that completes futures and writes frames. It has no queue, because a user's callback
   * may block on another future. The limits on operations in progress bound its size.
   */
  static final Executor CALLBACKS = Executors.newCachedThreadPool(threadFactory("aether-callback"));

  static final ScheduledThreadPoolExecutor TIMER =
      new ScheduledThreadPoolExecutor(1, threadFactory("aether-timer"));

  /** Limit on operations in progress. More operations would only queue. */
  private static final int OPERATIONS_MAX = 8_192;

  private static final Semaphore OPERATION_PERMITS = new Semaphore(OPERATIONS_MAX);

  static {
    TIMER.setRemoveOnCancelPolicy(true);
  }

  private Threads() {}

  /** Runs a blocking operation in the background, within the deadline of the current call. */
  static <T> CompletableFuture<T> async(String source, Supplier<T> operation) {
    return async(IO, source, operation);
  }

  /** Runs a blocking operation without a result in the background. */
  static CompletableFuture<Void> runAsync(String source, Runnable operation) {
    return async(
        source,
        () -> {
          operation.run();
          return null;
        });
  }

  static <T> CompletableFuture<T> async(Executor pool, String source, Supplier<T> operation) {
    if (!OPERATION_PERMITS.tryAcquire()) {
      String detail = OPERATIONS_MAX + " operations are in progress";
      return CompletableFuture.failedFuture(
          new CallException(CallException.Kind.OVERLOADED, source, detail));
    }
    CurrentCall call = CurrentCall.get();
    var result = new CompletableFuture<T>();
    pool.execute(
        () -> {
          var outcome = new CompletableFuture<T>();
          CurrentCall.within(call, () -> completeWith(outcome, operation));
          OPERATION_PERMITS.release();
          complete(result, call, outcome::join);
        });
    return result;
  }

  /**
   * Completes a user's future on a thread that may block, and that carries the deadline of {@code
   * call}.
   */
  static <T> void complete(CompletableFuture<T> future, CurrentCall call, Supplier<T> value) {
    CALLBACKS.execute(() -> CurrentCall.within(call, () -> completeWith(future, value)));
  }

  private static <T> void completeWith(CompletableFuture<T> future, Supplier<T> value) {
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

  static Thread start(String name, Runnable work) {
    Thread thread = threadFactory(name).newThread(work);
    thread.start();
    return thread;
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
    long ms = (deadlineNanos - System.nanoTime() + 999_999) / 1_000_000;
    return (int) Math.max(0, Math.min(ms, Integer.MAX_VALUE));
  }

  /**
   * Creates a pool that uses an idle thread if possible, then starts a new thread, and queues tasks
   * only at the thread limit.
   */
  private static Executor newPool(String name, int threadsMax) {
    var queue = new HandOverQueue();
    return new ThreadPoolExecutor(
        1,
        threadsMax,
        60,
        TimeUnit.SECONDS,
        queue,
        threadFactory(name),
        (task, executor) -> queue.put(task));
  }

  /**
   * A queue that accepts a task only if a thread is waiting, which makes the pool grow. At the
   * thread limit, the rejection handler queues the task with {@code put}.
   */
  private static final class HandOverQueue extends LinkedTransferQueue<Runnable> {
    private static final long serialVersionUID = 1;

    @Override
    public boolean offer(Runnable task) {
      return tryTransfer(task);
    }
  }

  private static ThreadFactory threadFactory(String name) {
    return work -> {
      var thread = new Thread(work, name);
      thread.setDaemon(true);
      return thread;
    };
  }
}
