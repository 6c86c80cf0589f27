package dev.aether.slice.test;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.aether.slice.ConsumerOptions;
import dev.aether.slice.Delivery;
import dev.aether.slice.Message;
import java.util.List;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class DeliveryTest {
  private static final ConsumerOptions AT_MOST_ONCE =
      ConsumerOptions.DEFAULT.withDelivery(Delivery.AT_MOST_ONCE).withConcurrency(1);

  @Test
  void aFailedMessageIsNotDeliveredAgain() throws Exception {
    var seen = new LinkedBlockingQueue<String>();
    Message.Handler<String> failing =
        message -> {
          seen.add(message.value());
          throw new IllegalStateException("the handler fails");
        };
    try (var platform = new TestPlatform()) {
      var queue = platform.queue("jobs", String.class);
      queue.consume(AT_MOST_ONCE, failing);
      for (String job : List.of("first", "second")) {
        queue.send(job).join();
        assertEquals(job, seen.poll(30, TimeUnit.SECONDS));
      }
    }
  }

  @Test
  void aStreamRejectsAtMostOnce() throws Exception {
    try (var platform = new TestPlatform()) {
      var stream = platform.stream("events", String.class);
      assertThrows(
          IllegalArgumentException.class, () -> stream.consume("audit", AT_MOST_ONCE, it -> {}));
    }
  }
}
