package dev.aether.slice.internal;

import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Type;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.regex.Pattern;

/**
 * The signature of an interface method in the call protocol: one input and one result.
 *
 * @param input the parameter type, or null if the method has no parameter
 * @param result the return type, or the value type if the method returns a future
 */
record Signature(Method method, Type input, Type result, boolean isAsync) {
  private static final Pattern NAME = Pattern.compile("\\w{1,128}");

  /** Returns the signatures of an interface's abstract methods, by name. */
  static Map<String, Signature> allOf(Class<?> type) {
    if (!type.isInterface()) {
      throw new IllegalArgumentException(type.getName() + " is not an interface");
    }
    var signatures = new TreeMap<String, Signature>();
    var types = new InheritedTypes(type);
    for (Method method : type.getMethods()) {
      if (Modifier.isAbstract(method.getModifiers())
          && signatures.put(method.getName(), of(method, types)) != null) {
        throw refusal(method, "is overloaded, but calls identify a method by name only");
      }
    }
    return signatures;
  }

  private static Signature of(Method method, InheritedTypes types) {
    if (method.getParameterCount() > 1) {
      throw refusal(method, "has several parameters, but a call has one input: use a record");
    }
    if (!NAME.matcher(method.getName()).matches()) {
      throw refusal(method, "needs a name of at most 128 ASCII letters, digits and _");
    }
    Type[] parameters = method.getGenericParameterTypes();
    Type input = parameters.length == 0 ? null : types.resolve(parameters[0]);
    Type returned = types.resolve(method.getGenericReturnType());
    Class<?> raw = JsonBinder.rawOf(returned);
    boolean isAsync = raw == CompletableFuture.class || raw == CompletionStage.class;
    Type result = isAsync ? JsonBinder.argumentOf(returned, 0) : returned;
    return new Signature(method, input, result, isAsync);
  }

  /** Rejects the method if a caller could not write its input or read its result. */
  void declareCalled(TypedJson json) {
    if (input != null) {
      json.declareWritten(nameOf(method), input);
    }
    json.declareRead(nameOf(method), result);
  }

  /** Rejects the method if the exporting slice could not read its input or write its result. */
  void declareExported(TypedJson json) {
    if (input != null) {
      json.declareRead(nameOf(method), input);
    }
    json.declareWritten(nameOf(method), result);
  }

  private static IllegalArgumentException refusal(Method method, String reason) {
    return new IllegalArgumentException(nameOf(method) + " " + reason);
  }

  private static String nameOf(Method method) {
    return method.getDeclaringClass().getSimpleName() + "." + method.getName();
  }
}
