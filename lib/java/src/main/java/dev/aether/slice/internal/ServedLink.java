package dev.aether.slice.internal;

import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.aether.slice.CallException;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;

/** The callee's side of a connection that uses the call protocol. */
final class ServedLink {
  private final Connection connection;
  private final Callee callee;
  private final FrameWriter writer;
  private final AtomicInteger activeCalls = new AtomicInteger();

  /** Accepts the upgrade. */
  ServedLink(Connection connection, Callee callee) throws IOException {
    this.connection = connection;
    this.callee = callee;
    this.writer = new FrameWriter(connection);
    String names = String.join(", ", callee.idempotentMethods());
    String head =
        "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\n"
            + ("Upgrade: " + Link.PROTOCOL + "\r\n")
            + (names.isEmpty() ? "" : "Aether-Idempotent: " + names + "\r\n");
    connection.out.write((head + "\r\n").getBytes(US_ASCII));
    connection.out.flush();
    connection.setReadTimeout(0);
  }

  /** Serves calls until the caller closes the connection or sends an invalid frame. */
  void run() {
    try (connection) {
      while (true) {
        Frame frame = Frame.read(connection.in);
        if (frame.kind() == Frame.CALL) {
          serve(frame);
        }
      }
    } catch (IOException ignored) {
      // The connection is closed, so pending responses are discarded.
    }
  }

  /**
   * Tells the caller to send new calls elsewhere. The caller closes the connection when it has
   * received all pending responses.
   */
  void announceShutdown() {
    writer.send(new Frame(Frame.END, 0, 0, "", new byte[0]), false);
  }

  private void serve(Frame call) throws IOException {
    if (writer.queuedBytes() > 4 * Link.QUEUED_BYTES_MAX) {
      throw new IOException("the caller does not read its responses");
    }
    activeCalls.incrementAndGet();
    long number = call.number();
    if (writer.queuedBytes() > Link.QUEUED_BYTES_MAX) {
      respond(number, Outcome.unsent(CallException.Kind.OVERLOADED, "too many pending responses"));
      return;
    }
    long deadlineNanos = CurrentCall.deadlineAfter(Duration.ofMillis(call.detail()));
    callee.call(call.name(), call.body(), deadlineNanos, outcome -> respond(number, outcome));
  }

  private void respond(long number, Outcome outcome) {
    boolean isResult = outcome.failure() == null;
    int kind = isResult ? Frame.RESULT : Frame.FAILURE;
    String name = isResult ? "" : outcome.failure().id();
    var frame = new Frame(kind, number, outcome.mayRepeat() ? 1 : 0, name, outcome.body());
    writer.send(frame, activeCalls.decrementAndGet() == 0);
  }
}
