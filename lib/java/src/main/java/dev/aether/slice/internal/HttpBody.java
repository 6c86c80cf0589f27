package dev.aether.slice.internal;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.ProtocolException;
import java.util.List;

/** The body of an HTTP message, delimited by its Content-Length or by chunked encoding. */
final class HttpBody extends InputStream {
  /** Length limit for a chunk size line, including its extensions, or a trailer line. */
  private static final int LINE_LENGTH_MAX = 4_096;

  /** Runs when the response to this request has been written. */
  Runnable afterResponse = () -> {};

  private final InputStream in;
  private boolean hasMoreChunks;
  private boolean isAfterChunk;
  private long remainingBytes;

  HttpBody(HttpHead head, InputStream in) throws ProtocolException {
    this.in = in;
    List<String> coding = head.headers().getOrDefault("transfer-encoding", List.of());
    List<String> length = head.headers().getOrDefault("content-length", List.of());
    // With several length headers, a proxy may have used a different one (request smuggling).
    if (coding.size() + length.size() > 1) {
      throw new ProtocolException("the length of the body is ambiguous");
    }
    hasMoreChunks = !coding.isEmpty();
    if (hasMoreChunks && !coding.get(0).equalsIgnoreCase("chunked")) {
      throw new ProtocolException("the only supported transfer coding is chunked");
    }
    remainingBytes = length.isEmpty() ? 0 : parseSize(length.get(0), 10);
  }

  boolean isAtEnd() {
    return remainingBytes == 0 && !hasMoreChunks;
  }

  @Override
  public int read() throws IOException {
    var buffer = new byte[1];
    return read(buffer, 0, 1) < 0 ? -1 : buffer[0] & 0xff;
  }

  @Override
  public int read(byte[] bytes, int offset, int length) throws IOException {
    if (length == 0) {
      return 0;
    }
    if (remainingBytes == 0 && hasMoreChunks) {
      beginChunk();
    }
    if (remainingBytes == 0) {
      return -1;
    }
    int count = in.read(bytes, offset, (int) Math.min(length, remainingBytes));
    if (count < 0) {
      throw new EOFException("the body has ended early");
    }
    remainingBytes -= count;
    return count;
  }

  private void beginChunk() throws IOException {
    if (isAfterChunk && !HttpHead.readLine(in, 1).isEmpty()) {
      throw new ProtocolException("a chunk is longer than its size");
    }
    isAfterChunk = true;
    remainingBytes = parseSize(HttpHead.readLine(in, LINE_LENGTH_MAX).split(";", 2)[0].trim(), 16);
    // A chunk of size zero is the last. Skip the trailer lines after it, up to the empty line.
    while (remainingBytes == 0 && hasMoreChunks) {
      hasMoreChunks = !HttpHead.readLine(in, LINE_LENGTH_MAX).isEmpty();
    }
  }

  private static long parseSize(String text, int radix) throws ProtocolException {
    try {
      if (!text.startsWith("+") && !text.startsWith("-")) {
        return Long.parseLong(text, radix);
      }
    } catch (NumberFormatException malformed) {
      // Fall through to the error below.
    }
    throw new ProtocolException("the length of the body is not a number");
  }

  /** Returns a stream that writes its data to {@code out} as chunks. Closing it does nothing. */
  static OutputStream chunked(OutputStream out) {
    return new OutputStream() {
      @Override
      public void write(int value) throws IOException {
        write(new byte[] {(byte) value});
      }

      @Override
      public void write(byte[] bytes, int offset, int length) throws IOException {
        if (length > 0) {
          out.write((Integer.toHexString(length) + "\r\n").getBytes(US_ASCII));
          out.write(bytes, offset, length);
          out.write(new byte[] {'\r', '\n'});
        }
      }

      @Override
      public void flush() throws IOException {
        out.flush();
      }
    };
  }
}
