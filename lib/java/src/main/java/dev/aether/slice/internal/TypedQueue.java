package dev.aether.slice.internal;

import dev.aether.slice.CallException;
import dev.aether.slice.ConsumerOptions;
import dev.aether.slice.Message;
import dev.aether.slice.MessageQueue;
import dev.aether.slice.Subscription;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Semaphore;
import java.util.function.Supplier;

/** A queue with typed values. */
record TypedQueue<T>(Destination<T> queue) implements MessageQueue<T> {
  /**
   * Permits for the connections that wait for replies. They are separate, so that waiting requests
   * cannot take the connections that their responders need.
   */
  private static final Semaphore REQUEST_CONNECTIONS = new Semaphore(512, true);

  @Override
  public CompletableFuture<Void> send(T value, Map<String, String> headers) {
    return outbox().send(List.of(queue.encode(null, value, headers)), true, _ -> null);
  }

  @Override
  public CompletableFuture<Void> sendAll(List<T> values) {
    var messages = values.stream().map(value -> queue.encode(null, value, Map.of())).toList();
    return messages.isEmpty()
        ? CompletableFuture.completedFuture(null)
        : outbox().send(messages, true, _ -> null);
  }

  @Override
  public CompletableFuture<Void> sendAndForget(T value) {
    return outbox().send(List.of(queue.encode(null, value, Map.of())), false, _ -> null);
  }

  @Override
  public <R> CompletableFuture<R> request(T value, Class<R> replyType, Duration timeout) {
    queue.json.declareRead(queue.source, replyType);
    Map<String, Object> request =
        Map.of("message", queue.encode(null, value, Map.of()), "timeoutMs", timeout.toMillis());
    Supplier<R> post =
        () -> {
          Messaging.Response response =
              queue.messaging.post(queue.path + "/request", request, timeout);
          return queue.decodeValue(response.message(), replyType);
        };
    // The service responds only with the reply, so later messages do not wait for a request.
    return Operation.admit(
        queue.source,
        operation -> operation.start(outbox().lastSend(), REQUEST_CONNECTIONS, post, () -> {}));
  }

  private Outbox outbox() {
    return queue.outbox("/send");
  }

  @Override
  public Subscription consume(ConsumerOptions options, Message.Handler<T> handler) {
    return queue.consume("", ConsumerLoop.Mode.SHARED, options, handler);
  }

  @Override
  public Subscription respond(ConsumerOptions options, Message.Responder<T> responder) {
    ConsumerLoop.RawHandler handler =
        request -> {
          var reply = new HashMap<>(runResponder(request, responder));
          if (request.replyTo() != null) {
            reply.put("replyTo", request.replyTo());
            queue.messaging.post(queue.path + "/reply", reply);
          }
        };
    return queue.messaging.start(
        new ConsumerLoop(queue.messaging, queue.path, ConsumerLoop.Mode.SHARED, options, handler));
  }

  private Map<String, Object> runResponder(
      Messaging.IncomingMessage request, Message.Responder<T> responder) {
    try {
      Object result = responder.respond(queue.decode(request));
      Object value =
          result instanceof CompletionStage<?> future ? future.toCompletableFuture().get() : result;
      return Map.of("message", queue.encodeReply(value));
    } catch (Exception thrown) {
      Throwable failure = Threads.unwrap(thrown);
      if (failure instanceof CallException callException && callException.source().isEmpty()) {
        return Map.of("error", String.valueOf(callException.getMessage()));
      }
      Log.failure("the responder of " + queue.source, failure);
      return Map.of("error", Log.GENERIC_FAILURE);
    }
  }

  @Override
  public CompletableFuture<List<Message<T>>> deadLetters() {
    return queue.post("/dead-letters", Map.of(), queue::decodeMessages);
  }

  @Override
  public CompletableFuture<Long> redrive() {
    return queue.post("/redrive", Map.of(), Messaging.Response::count);
  }
}
