package dev.aether.slice.internal;

import dev.aether.slice.CallException;
import dev.aether.slice.SliceInvoker;
import java.lang.invoke.MethodHandles;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;

/** Turns the methods of an interface into calls. */
final class Invoker implements SliceInvoker {
  private final Platform platform;
  private final TypedJson json;

  Invoker(Platform platform, TypedJson json) {
    this.platform = platform;
    this.json = json;
  }

  @Override
  public <T> T service(String name, Class<T> type, Duration timeout) {
    Map<String, Signature> signatures = Signature.allOf(type);
    signatures.values().forEach(signature -> signature.declareCalled(json));
    InvocationHandler handler =
        (proxy, method, args) -> {
          if (method.isDefault()) {
            return runDefault(proxy, method, args);
          }
          if (method.getDeclaringClass() == Object.class) {
            return switch (method.getName()) {
              case "equals" -> proxy == args[0];
              case "hashCode" -> System.identityHashCode(proxy);
              default -> type.getSimpleName() + " of the slice " + name;
            };
          }
          Signature signature = signatures.get(method.getName());
          var call = new Call(name, method.getName(), args == null ? null : args[0], timeout);
          Function<byte[], Object> read = bytes -> json.read(bytes, signature.result());
          return signature.isAsync() ? start(call, read) : await(call, read);
        };
    return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
  }

  @Override
  public <R> CompletableFuture<R> invoke(
      String service, String method, Object input, Class<R> resultType) {
    json.declareRead(service + "." + method, resultType);
    var call = new Call(service, method, input, DEFAULT_TIMEOUT);
    return start(call, bytes -> json.read(bytes, resultType));
  }

  /**
   * Runs a default method. {@link InvocationHandler#invokeDefault} is not used because it rejects
   * interfaces that are not public.
   */
  private static Object runDefault(Object proxy, Method method, Object[] args) throws Throwable {
    Class<?> owner = method.getDeclaringClass();
    return MethodHandles.privateLookupIn(owner, MethodHandles.lookup())
        .unreflectSpecial(method, owner)
        .asFixedArity()
        .bindTo(proxy)
        .invokeWithArguments(args);
  }

  private record Call(String service, String method, Object input, Duration timeout) {}

  private <R> CompletableFuture<R> start(Call call, Function<byte[], R> read) {
    CurrentCall current = CurrentCall.get();
    var result = new CompletableFuture<R>();
    send(call, outcome -> Threads.complete(result, current, () -> readResult(call, outcome, read)));
    return result;
  }

  private <R> R await(Call call, Function<byte[], R> read) {
    var outcome = new CompletableFuture<Outcome>();
    send(call, outcome::complete);
    return readResult(call, outcome.join(), read);
  }

  private void send(Call call, Consumer<Outcome> callback) {
    byte[] bytes;
    try {
      bytes = call.input() == null ? new byte[0] : json.write(call.input());
    } catch (IllegalArgumentException cause) {
      callback.accept(Outcome.unsent(CallException.Kind.REFUSED_INPUT, cause.getMessage()));
      return;
    }
    if (bytes.length > Outcome.BYTES_MAX) {
      String reason =
          "the input has " + bytes.length + " bytes, but the limit is " + Outcome.BYTES_MAX;
      callback.accept(Outcome.unsent(CallException.Kind.REFUSED_INPUT, reason));
      return;
    }
    platform.call(
        call.service(), call.method(), bytes, CurrentCall.deadlineAfter(call.timeout()), callback);
  }

  private static <R> R readResult(Call call, Outcome outcome, Function<byte[], R> read) {
    if (outcome.failure() != null) {
      throw callException(call, outcome.failure(), outcome.reason());
    }
    try {
      return read.apply(outcome.body());
    } catch (IllegalArgumentException cause) {
      String reason = "its result does not fit the type: " + cause.getMessage();
      throw callException(call, CallException.Kind.FAILED, reason);
    }
  }

  private static CallException callException(Call call, CallException.Kind kind, String reason) {
    return new CallException(kind, call.service() + "." + call.method(), reason);
  }
}
