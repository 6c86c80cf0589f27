package dev.aether.slice.internal;

import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;

/**
 * TLS for connections to a node. This is a separate class because the JDK's TLS classes are slow to
 * load.
 */
final class Tls {
  private static SSLContext loopbackContext;

  private Tls() {}

  static Socket handshake(Socket tcpSocket, URI url, boolean isOwnNode) throws IOException {
    try {
      boolean skipsVerification = isOwnNode && tcpSocket.getInetAddress().isLoopbackAddress();
      SSLSocketFactory factory =
          (skipsVerification ? loopbackContext() : SSLContext.getDefault()).getSocketFactory();
      var socket =
          (SSLSocket) factory.createSocket(tcpSocket, url.getHost(), tcpSocket.getPort(), true);
      if (!skipsVerification) {
        SSLParameters parameters = socket.getSSLParameters();
        parameters.setEndpointIdentificationAlgorithm("HTTPS");
        socket.setSSLParameters(parameters);
      }
      socket.startHandshake();
      return socket;
    } catch (GeneralSecurityException cause) {
      throw new IOException(cause);
    }
  }

  private static synchronized SSLContext loopbackContext() throws GeneralSecurityException {
    if (loopbackContext == null) {
      loopbackContext = SSLContext.getInstance("TLS");
      loopbackContext.init(null, new TrustManager[] {new LoopbackTrust()}, null);
    }
    return loopbackContext;
  }

  /** Accepts any certificate. Used only for an instance's own node, over the loopback interface. */
  private static final class LoopbackTrust implements X509TrustManager {
    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType) {}

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType) {}

    @Override
    public X509Certificate[] getAcceptedIssuers() {
      return new X509Certificate[0];
    }
  }
}
