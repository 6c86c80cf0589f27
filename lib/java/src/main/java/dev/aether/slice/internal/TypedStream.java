package dev.aether.slice.internal;

import dev.aether.slice.ConsumerOptions;
import dev.aether.slice.EventStream;
import dev.aether.slice.Message;
import dev.aether.slice.Subscription;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** A stream with typed values. */
record TypedStream<T>(Destination<T> stream) implements EventStream<T> {
  @Override
  public CompletableFuture<Position> append(String key, T value) {
    var messages = List.of(stream.sent(key, value, Map.of()));
    return stream.ask("/append", Map.of("messages", messages), it -> it.positions().get(0));
  }

  @Override
  public CompletableFuture<List<Message<T>>> read(int partition, long fromOffset, int max) {
    Map<String, Object> request = Map.of("partition", partition, "from", fromOffset, "max", max);
    return stream.ask("/read", request, stream::messagesIn);
  }

  @Override
  public Subscription consume(String group, ConsumerOptions options, Message.Handler<T> handler) {
    return stream.consume(pathOf(group), ConsumerLoop.Mode.ORDERED, options, handler);
  }

  @Override
  public CompletableFuture<Void> seek(String group, Position position) {
    Map<String, Object> request =
        Map.of("to", position.offset(), "partition", position.partition());
    return stream.tell(pathOf(group) + "/seek", request);
  }

  private static String pathOf(String group) {
    return "/groups/" + Destination.checked(group);
  }
}
