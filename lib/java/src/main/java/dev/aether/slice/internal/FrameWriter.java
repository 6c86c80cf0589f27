package dev.aether.slice.internal;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Sends frames without blocking their senders on a slow receiver. */
final class FrameWriter {
  /** Size limit for direct writes. It is far below a socket's buffer size, so they do not block. */
  private static final int DIRECT_BYTES_MAX = 1_024;

  private final Connection connection;
  private List<byte[]> queue = new ArrayList<>();
  private long queuedBytes;
  private boolean isWriting;

  FrameWriter(Connection connection) {
    this.connection = connection;
  }

  synchronized long queuedBytes() {
    return queuedBytes;
  }

  /**
   * Sends a frame. If {@code isOnlyCall} is true, the calling thread writes a small frame directly,
   * which avoids waking another thread. Otherwise frames are queued and written in batches.
   */
  void send(Frame frame, boolean isOnlyCall) {
    byte[] bytes = frame.encode();
    boolean isDirect = isOnlyCall && bytes.length <= DIRECT_BYTES_MAX;
    synchronized (this) {
      if (isWriting || !isDirect) {
        queue.add(bytes);
        queuedBytes += bytes.length;
      }
      if (isWriting) {
        return;
      }
      isWriting = true;
    }
    if (isDirect) {
      // An interrupt that the application left would close the connection of all calls.
      boolean wasInterrupted = Thread.interrupted();
      write(List.of(bytes));
      if (wasInterrupted) {
        Thread.currentThread().interrupt();
      }
    }
    if (!stopWritingIfEmpty()) {
      Threads.start("aether-frames", this::drain);
    }
  }

  private void drain() {
    do {
      write(takeAll());
    } while (!stopWritingIfEmpty());
  }

  private synchronized List<byte[]> takeAll() {
    List<byte[]> frames = queue;
    queue = new ArrayList<>();
    queuedBytes = 0;
    return frames;
  }

  private synchronized boolean stopWritingIfEmpty() {
    isWriting = !queue.isEmpty();
    return !isWriting;
  }

  private void write(List<byte[]> frames) {
    try {
      for (byte[] frame : frames) {
        connection.out.write(frame);
      }
      connection.out.flush();
    } catch (IOException failure) {
      // Closing makes the connection's reader fail the calls in progress.
      connection.close();
    }
  }
}
