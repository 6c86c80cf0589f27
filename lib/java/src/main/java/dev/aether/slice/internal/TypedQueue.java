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

/** A queue with typed values. */
record TypedQueue<T>(Destination<T> queue) implements MessageQueue<T> {
  @Override
  public CompletableFuture<Void> send(T value, Map<String, String> headers) {
    return queue.tell("/send", Map.of("messages", List.of(queue.sent(null, value, headers))));
  }

  @Override
  public CompletableFuture<Void> sendAll(List<T> values) {
    var messages = values.stream().map(value -> queue.sent(null, value, Map.of())).toList();
    return messages.isEmpty()
        ? CompletableFuture.completedFuture(null)
        : queue.tell("/send", Map.of("messages", messages));
  }

  @Override
  public CompletableFuture<Void> sendAndForget(T value) {
    var messages = List.of(queue.sent(null, value, Map.of()));
    return queue.tell("/send", Map.of("messages", messages, "confirm", false));
  }

  @Override
  public <R> CompletableFuture<R> request(T value, Class<R> replyType, Duration timeout) {
    queue.json.declareRead(queue.source, replyType);
    Map<String, Object> request =
        Map.of("message", queue.sent(null, value, Map.of()), "timeoutMs", timeout.toMillis());
    return Threads.async(
        Threads.REQUESTS,
        queue.source,
        () -> {
          Messaging.Answer answer = queue.messaging.ask(queue.path + "/request", request, timeout);
          return queue.valueOf(answer.message(), replyType);
        });
  }

  @Override
  public Subscription consume(ConsumerOptions options, Message.Handler<T> handler) {
    return queue.consume("", ConsumerLoop.Mode.SHARED, options, handler);
  }

  @Override
  public Subscription respond(ConsumerOptions options, Message.Responder<T> responder) {
    ConsumerLoop.Work work =
        request -> {
          var reply = new HashMap<>(replyTo(request, responder));
          if (request.replyTo() != null) {
            reply.put("replyTo", request.replyTo());
            queue.messaging.ask(queue.path + "/reply", reply);
          }
        };
    return queue.messaging.start(
        new ConsumerLoop(queue.messaging, queue.path, ConsumerLoop.Mode.SHARED, options, work));
  }

  private Map<String, Object> replyTo(Messaging.Received request, Message.Responder<T> responder) {
    try {
      Object result = responder.respond(queue.typed(request));
      Object value =
          result instanceof CompletionStage<?> it ? it.toCompletableFuture().get() : result;
      return Map.of("message", queue.reply(value));
    } catch (Exception thrown) {
      Throwable failure = Threads.unwrap(thrown);
      if (failure instanceof CallException own && own.source().isEmpty()) {
        return Map.of("error", String.valueOf(own.getMessage()));
      }
      Log.failure("the responder of " + queue.source, failure);
      return Map.of("error", Log.HIDDEN);
    }
  }

  @Override
  public CompletableFuture<List<Message<T>>> deadLetters() {
    return queue.ask("/dead-letters", Map.of(), queue::messagesIn);
  }

  @Override
  public CompletableFuture<Long> redrive() {
    return queue.ask("/redrive", Map.of(), Messaging.Answer::count);
  }
}
