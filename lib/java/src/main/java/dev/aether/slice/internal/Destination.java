package dev.aether.slice.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.aether.slice.ConsumerOptions;
import dev.aether.slice.Message;
import dev.aether.slice.Subscription;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.regex.Pattern;

/** The logic shared by queues, topics and streams: a request path and typed values. */
final class Destination<T> {
  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9._-]{1,200}");

  final Messaging messaging;
  final String source;
  final String path;
  final TypedJson json;
  private final Class<T> type;

  Destination(Messaging messaging, TypedJson json, String kind, String name, Class<T> type) {
    this.messaging = messaging;
    this.source = kind + " '" + name + "'";
    this.path = "/" + kind + "s/" + checkName(name);
    this.json = json;
    this.type = type;
    json.declareStored(source, type);
  }

  static String checkName(String name) {
    if (!NAME.matcher(name).matches()) {
      throw new IllegalArgumentException(
          "a name must have at most 200 letters, digits, dots, _ and -, but got '" + name + "'");
    }
    return name;
  }

  Messaging.OutgoingMessage encode(String key, T value, Map<String, String> headers) {
    String text = new String(json.writeVerified(source, value, type), UTF_8);
    return new Messaging.OutgoingMessage(text, key, Map.copyOf(headers));
  }

  /** Serializes the reply to a request. Its type may differ from the destination's value type. */
  Messaging.OutgoingMessage encodeReply(Object value) {
    return new Messaging.OutgoingMessage(new String(json.write(value), UTF_8), null, Map.of());
  }

  /** Returns the outbox for {@code action}, which is appended to the destination's path. */
  Outbox outbox(String action) {
    return messaging.outbox(source, path + action);
  }

  /** Sends a request in the background. {@code action} is appended to the destination's path. */
  <R> CompletableFuture<R> post(
      String action, Map<String, Object> request, Function<Messaging.Response, R> readResponse) {
    return Operation.async(
        source, () -> readResponse.apply(messaging.post(path + action, request)));
  }

  CompletableFuture<Void> postIgnoringResponse(String action, Map<String, Object> request) {
    return post(action, request, _ -> null);
  }

  List<Message<T>> decodeMessages(Messaging.Response response) {
    return response.messages().stream().map(this::decode).toList();
  }

  Message<T> decode(Messaging.IncomingMessage message) {
    return new Message<>(
        decodeValue(message, type),
        Optional.ofNullable(message.key()),
        Objects.requireNonNullElse(message.headers(), Map.of()),
        message.partition(),
        message.offset(),
        Instant.ofEpochMilli(message.timestampMs()),
        Objects.requireNonNullElse(message.attempt(), 1));
  }

  <V> V decodeValue(Messaging.IncomingMessage message, Class<V> valueType) {
    String text = message.value();
    return text == null ? null : json.readStored(source, text.getBytes(UTF_8), valueType);
  }

  /** Starts a consumer. {@code consumerPath} is appended to the destination's path. */
  Subscription consume(
      String consumerPath,
      ConsumerLoop.Mode mode,
      ConsumerOptions options,
      Message.Handler<T> handler) {
    ConsumerLoop.RawHandler rawHandler = message -> handler.handle(decode(message));
    return messaging.start(
        new ConsumerLoop(messaging, path + consumerPath, mode, options, rawHandler));
  }
}
