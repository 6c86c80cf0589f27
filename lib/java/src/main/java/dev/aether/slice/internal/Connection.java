package dev.aether.slice.internal;

import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;

/** A TCP connection with buffered streams. */
final class Connection implements AutoCloseable {
  /** On one machine it takes a millisecond, elsewhere some round trips. */
  private static final int CONNECT_MS = 5_000;

  final InputStream in;
  final OutputStream out;
  private final Socket socket;

  /** Below the TLS, if there is any. */
  private final Socket plain;

  Connection(Socket plain, Socket socket) throws IOException {
    plain.setTcpNoDelay(true);
    this.plain = plain;
    this.socket = socket;
    this.in = new BufferedInputStream(socket.getInputStream());
    this.out = new BufferedOutputStream(socket.getOutputStream());
  }

  /** {@code isOwnNode}: the certificate is not checked, as it is for the names that clients use. */
  static Connection open(URI url, boolean isOwnNode) throws IOException {
    boolean isSecure = "https".equals(url.getScheme()) || "rediss".equals(url.getScheme());
    int port = url.getPort() >= 0 ? url.getPort() : isSecure ? 443 : 80;
    Socket plain = SocketChannel.open().socket();
    try {
      plain.connect(new InetSocketAddress(url.getHost(), port), CONNECT_MS);
      plain.setSoTimeout(CONNECT_MS);
      return new Connection(plain, isSecure ? Tls.over(plain, url, isOwnNode) : plain);
    } catch (IOException failure) {
      plain.close();
      throw failure;
    }
  }

  /** How long each read may wait; zero for ever. */
  void readTimeout(int ms) throws IOException {
    socket.setSoTimeout(ms);
  }

  /** Whether an idle connection of {@link #open} is still there. It never waits. */
  boolean isUsable() {
    SocketChannel channel = plain.getChannel();
    try {
      channel.configureBlocking(false);
      int read = channel.read(ByteBuffer.allocate(1));
      channel.configureBlocking(true);
      return read == 0;
    } catch (IOException lost) {
      return false;
    }
  }

  /** Lets the other side read all that was sent, although it is still sending. */
  void shutdownOutput() throws IOException {
    plain.shutdownOutput();
  }

  @Override
  public void close() {
    try {
      plain.close();
    } catch (IOException ignored) {
      // It is of no use either way.
    }
  }
}
