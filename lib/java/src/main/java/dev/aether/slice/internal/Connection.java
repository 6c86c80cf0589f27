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
  /**
   * Timeout for connecting and for each read of the TLS handshake. It allows several round trips to
   * a remote node.
   */
  private static final int CONNECT_TIMEOUT_MS = 5_000;

  final InputStream in;
  final OutputStream out;
  private final Socket socket;

  /** The raw TCP socket beneath {@code socket}. Without TLS, both are the same object. */
  private final Socket tcpSocket;

  Connection(Socket tcpSocket, Socket socket) throws IOException {
    tcpSocket.setTcpNoDelay(true);
    this.tcpSocket = tcpSocket;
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
    Socket tcpSocket = SocketChannel.open().socket();
    try {
      tcpSocket.connect(new InetSocketAddress(url.getHost(), port), CONNECT_TIMEOUT_MS);
      tcpSocket.setSoTimeout(CONNECT_TIMEOUT_MS);
      return new Connection(
          tcpSocket, isSecure ? Tls.handshake(tcpSocket, url, isOwnNode) : tcpSocket);
    } catch (IOException failure) {
      tcpSocket.close();
      throw failure;
    }
  }

  /** Sets the timeout of each read. Zero means no timeout. */
  void setReadTimeout(int timeoutMs) throws IOException {
    socket.setSoTimeout(timeoutMs);
  }

  /** Reports, without blocking, whether an idle connection from {@link #open} is still alive. */
  boolean isUsable() {
    SocketChannel channel = tcpSocket.getChannel();
    try {
      channel.configureBlocking(false);
      int bytesRead = channel.read(ByteBuffer.allocate(1));
      channel.configureBlocking(true);
      // An idle connection has nothing to read. Both data and end of stream make it unusable.
      return bytesRead == 0;
    } catch (IOException failure) {
      return false;
    }
  }

  /** Closes only the output, so that a peer that is still sending can read all that was sent. */
  void shutdownOutput() throws IOException {
    tcpSocket.shutdownOutput();
  }

  @Override
  public void close() {
    try {
      tcpSocket.close();
    } catch (IOException ignored) {
      // The connection is unusable whether or not closing succeeded.
    }
  }
}
