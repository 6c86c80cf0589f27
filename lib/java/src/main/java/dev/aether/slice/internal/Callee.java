package dev.aether.slice.internal;

import dev.aether.slice.CallException;
import dev.aether.slice.Idempotent;
import java.lang.reflect.Method;
import java.lang.reflect.Type;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** Dispatches calls to the exported methods of one slice. Inputs and results are JSON. */
public final class Callee {
  /**
   * Limit on concurrent calls. Each call takes a few kilobytes, and more calls would only queue.
   */
  private static final int UNDER_WAY_MAX = 4_096;

  private record Export(Signature signature, Object target, boolean isIdempotent) {}

  private final String name;
  private final TypedJson json;
  private final Map<String, Export> exports = new ConcurrentHashMap<>();
  private final Semaphore places = new Semaphore(UNDER_WAY_MAX);

  Callee(String name, TypedJson json) {
    this.name = name;
    this.json = json;
  }

  <T> void export(Class<T> type, T target) {
    Objects.requireNonNull(target, "implementation");
    for (Signature signature : Signature.allOf(type).values()) {
      signature.declareExported(json);
      Method method = signature.method();
      method.setAccessible(true);
      var export = new Export(signature, target, isIdempotent(method, target));
      if (exports.putIfAbsent(method.getName(), export) != null) {
        throw new IllegalArgumentException(method.getName() + " is already exported");
      }
    }
  }

  /** Reports whether the interface method or its implementation is marked {@link Idempotent}. */
  private static boolean isIdempotent(Method method, Object target) {
    try {
      Method own = target.getClass().getMethod(method.getName(), method.getParameterTypes());
      return method.isAnnotationPresent(Idempotent.class)
          || own.isAnnotationPresent(Idempotent.class);
    } catch (NoSuchMethodException cause) {
      throw new IllegalArgumentException(cause);
    }
  }

  List<String> idempotent() {
    return exports.keySet().stream().filter(method -> exports.get(method).isIdempotent()).toList();
  }

  /** Runs a method and enforces the deadline, for callers that have no timer of their own. */
  public CompletableFuture<Outcome> callInTime(String method, byte[] input, long endNanos) {
    var answered = new CompletableFuture<Outcome>();
    call(method, input, endNanos, it -> answered.complete(it.asOf(endNanos)));
    int waitMs = Threads.msUntil(endNanos);
    return answered.completeOnTimeout(Outcome.LATE, waitMs, TimeUnit.MILLISECONDS);
  }

  /** Runs a method on another thread. {@code answer} is called once. */
  void call(String method, byte[] input, long endNanos, Consumer<Outcome> answer) {
    Export export = exports.get(method);
    if (export == null) {
      String names =
          exports.isEmpty() ? "none" : String.join(", ", new TreeSet<>(exports.keySet()));
      String reason = "there is no such method; '" + name + "' has " + names;
      answer.accept(Outcome.unsent(CallException.Kind.UNKNOWN, reason));
      return;
    }
    if (!places.tryAcquire()) {
      String reason = UNDER_WAY_MAX + " calls are in progress";
      answer.accept(Outcome.unsent(CallException.Kind.OVERLOADED, reason));
      return;
    }
    var call = new CurrentCall(endNanos);
    Consumer<Outcome> end =
        outcome -> {
          call.answered();
          places.release();
          answer.accept(outcome);
        };
    Threads.METHODS.execute(
        () -> CurrentCall.within(call, () -> run(export, input, endNanos, end)));
  }

  private void run(Export export, byte[] input, long endNanos, Consumer<Outcome> end) {
    if (Threads.msUntil(endNanos) == 0) {
      end.accept(Outcome.LATE);
      return;
    }
    Object result;
    try {
      Signature signature = export.signature();
      result = signature.method().invoke(export.target(), argumentsOf(signature.input(), input));
    } catch (ReflectiveOperationException | RuntimeException | Error failure) {
      end.accept(failureOf(export, failure));
      return;
    }
    if (result instanceof CompletionStage<?> future) {
      future.whenComplete(
          (value, failure) ->
              end.accept(failure == null ? resultOf(export, value) : failureOf(export, failure)));
    } else {
      end.accept(resultOf(export, result));
    }
  }

  private Object[] argumentsOf(Type type, byte[] input) {
    if (type == null) {
      return new Object[0];
    }
    try {
      Object argument = json.read(input, type);
      if (argument == null && type != Object.class) {
        throw new IllegalArgumentException("the input is missing");
      }
      return new Object[] {argument};
    } catch (IllegalArgumentException refused) {
      throw new CallException(CallException.Kind.REFUSED_INPUT, refused.getMessage());
    }
  }

  private Outcome resultOf(Export export, Object value) {
    try {
      Type type = export.signature().result();
      byte[] bytes = type == void.class || type == Void.class ? new byte[0] : json.write(value);
      if (bytes.length > Outcome.BYTES_MAX) {
        throw new IllegalArgumentException(
            "the result has " + bytes.length + " bytes, but the limit is " + Outcome.BYTES_MAX);
      }
      return new Outcome(null, bytes, export.isIdempotent());
    } catch (RuntimeException failure) {
      return failureOf(export, failure);
    }
  }

  private Outcome failureOf(Export export, Throwable thrown) {
    Throwable failure = Threads.unwrap(thrown);
    if (failure instanceof CallException own && own.source().isEmpty()) {
      boolean mayRepeat = export.isIdempotent() || own.kind() == CallException.Kind.OVERLOADED;
      return Outcome.failed(own.kind(), own.getMessage(), mayRepeat);
    }
    Log.failure(name + "." + export.signature().method().getName(), failure);
    return Outcome.failed(CallException.Kind.FAILED, Log.HIDDEN, export.isIdempotent());
  }
}
