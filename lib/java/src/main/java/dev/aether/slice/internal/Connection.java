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
  /** Connect timeout. Connecting takes a millisecond locally, and a few round trips remotely. */
  private static final int CONNECT_MS = 5_000;

  final InputStream in;
  final OutputStream out;
  private final Socket socket;

  /** The raw TCP socket beneath {@code socket}. Without TLS, both are the same object. */
  private final Socket plain;

  Connection(Socket plain, Socket socket) throws IOException {
    plain.setTcpNoDelay(true);
    this.plain = plain;
    this.socket = socket;
    this.in = new BufferedInputStream(socket.getInputStream());
    this.out = new BufferedOutputStream(socket.getOutputStream());
  }

  /**
   * Opens a connection. If {@code isOwnNode} is true, the certificate of a loopback peer is not
   * verified, because it is issued for the host names that external clients use.
   */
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

  /** Sets the timeout of each read. Zero means no timeout. */
  void readTimeout(int ms) throws IOException {
    socket.setSoTimeout(ms);
  }

  /** Reports, without blocking, whether an idle connection from {@link #open} is still alive. */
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

  /** Closes only the output, so that a peer that is still sending can read all that was sent. */
  void shutdownOutput() throws IOException {
    plain.shutdownOutput();
  }

  @Override
  public void close() {
    try {
      plain.close();
    } catch (IOException ignored) {
      // The connection is unusable whether or not closing succeeded.
    }
  }
}
