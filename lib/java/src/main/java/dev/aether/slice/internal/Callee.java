package dev.aether.slice.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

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
  /** Limit on concurrent calls. Each takes a virtual thread, whose stack has a few kilobytes. */
  private static final int ACTIVE_CALLS_MAX = 4_096;

  private record Export(Signature signature, Object target, boolean isIdempotent) {}

  private final String name;
  private final TypedJson json;
  private final Map<String, Export> exports = new ConcurrentHashMap<>();
  private final Semaphore callPermits = new Semaphore(ACTIVE_CALLS_MAX);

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
      Method implementation =
          target.getClass().getMethod(method.getName(), method.getParameterTypes());
      return method.isAnnotationPresent(Idempotent.class)
          || implementation.isAnnotationPresent(Idempotent.class);
    } catch (NoSuchMethodException cause) {
      throw new IllegalArgumentException(cause);
    }
  }

  List<String> idempotentMethods() {
    return exports.keySet().stream().filter(method -> exports.get(method).isIdempotent()).toList();
  }

  /** Runs a method and enforces the deadline, for callers that have no timer of their own. */
  public CompletableFuture<Outcome> callInTime(String method, byte[] input, long deadlineNanos) {
    var result = new CompletableFuture<Outcome>();
    call(
        method,
        input,
        deadlineNanos,
        outcome -> result.complete(outcome.toTimeoutIfExpired(deadlineNanos)));
    int waitMs = Threads.msUntil(deadlineNanos);
    return result.completeOnTimeout(Outcome.TIMED_OUT, waitMs, TimeUnit.MILLISECONDS);
  }

  /** Runs a method on a virtual thread. {@code callback} is called once. */
  void call(String method, byte[] input, long deadlineNanos, Consumer<Outcome> callback) {
    Export export = exports.get(method);
    if (export == null) {
      String names =
          exports.isEmpty() ? "none" : String.join(", ", new TreeSet<>(exports.keySet()));
      String reason = "there is no such method; '" + name + "' has " + names;
      callback.accept(Outcome.unsent(CallException.Kind.UNKNOWN, reason));
      return;
    }
    if (!callPermits.tryAcquire()) {
      String reason = ACTIVE_CALLS_MAX + " calls are in progress";
      callback.accept(Outcome.unsent(CallException.Kind.OVERLOADED, reason));
      return;
    }
    var call = new CurrentCall(deadlineNanos);
    Consumer<Outcome> complete =
        outcome -> {
          call.markResponded();
          callPermits.release();
          callback.accept(outcome);
        };
    Threads.start(
        "aether-method",
        () -> CurrentCall.within(call, () -> run(export, input, deadlineNanos, complete)));
  }

  private void run(Export export, byte[] input, long deadlineNanos, Consumer<Outcome> complete) {
    if (Threads.msUntil(deadlineNanos) == 0) {
      complete.accept(Outcome.TIMED_OUT);
      return;
    }
    Object result;
    try {
      Signature signature = export.signature();
      result = signature.method().invoke(export.target(), parseArguments(signature.input(), input));
    } catch (ReflectiveOperationException | RuntimeException | Error failure) {
      complete.accept(handleFailure(export, failure));
      return;
    }
    if (result instanceof CompletionStage<?> future) {
      future.whenComplete(
          (value, failure) ->
              complete.accept(
                  failure == null
                      ? serializeResult(export, value)
                      : handleFailure(export, failure)));
    } else {
      complete.accept(serializeResult(export, result));
    }
  }

  private Object[] parseArguments(Type type, byte[] input) {
    if (type == null) {
      return new Object[0];
    }
    try {
      Object argument = readArgument(type, input);
      if (argument == null && type != Object.class) {
        throw new IllegalArgumentException("the input is missing");
      }
      return new Object[] {argument};
    } catch (IllegalArgumentException cause) {
      throw new CallException(CallException.Kind.REFUSED_INPUT, cause.getMessage());
    }
  }

  /**
   * Reads a method's input. A route such as {@code getOrder(orderId)} sends an object with one
   * string, which a method with a scalar parameter receives unwrapped.
   */
  private Object readArgument(Type type, byte[] input) {
    try {
      return json.read(input, type);
    } catch (IllegalArgumentException mismatch) {
      if (input.length > 0
          && JsonBinder.isScalar(type)
          && JsonParser.parse(new String(input, UTF_8)) instanceof Map<?, ?> parameters
          && parameters.size() == 1) {
        var parameter = parameters.entrySet().iterator().next();
        if (parameter.getValue() instanceof String text) {
          return JsonBinder.TEXTS.bind(text, type, parameter.getKey().toString());
        }
      }
      throw mismatch;
    }
  }

  private Outcome serializeResult(Export export, Object value) {
    try {
      Type type = export.signature().result();
      byte[] bytes = type == void.class || type == Void.class ? new byte[0] : json.write(value);
      if (bytes.length > Outcome.BYTES_MAX) {
        throw new IllegalArgumentException(
            "the result has " + bytes.length + " bytes, but the limit is " + Outcome.BYTES_MAX);
      }
      return new Outcome(null, bytes, export.isIdempotent());
    } catch (RuntimeException failure) {
      return handleFailure(export, failure);
    }
  }

  /**
   * Converts an exception to an outcome. The caller receives the message only of a {@link
   * CallException} that the method itself threw. Other exceptions are logged.
   */
  private Outcome handleFailure(Export export, Throwable thrown) {
    Throwable failure = Threads.unwrap(thrown);
    if (failure instanceof CallException callException && callException.source().isEmpty()) {
      boolean mayRepeat =
          export.isIdempotent() || callException.kind() == CallException.Kind.OVERLOADED;
      return Outcome.failed(callException.kind(), callException.getMessage(), mayRepeat);
    }
    Log.failure(name + "." + export.signature().method().getName(), failure);
    return Outcome.failed(CallException.Kind.FAILED, Log.GENERIC_FAILURE, export.isIdempotent());
  }
}
