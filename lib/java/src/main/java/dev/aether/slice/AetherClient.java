package dev.aether.slice;

import dev.aether.slice.internal.Clients;
import dev.aether.slice.internal.NodePlatform;
import dev.aether.slice.internal.TypedJson;
import java.net.URI;

/**
 * A platform client for a program that is not a slice, such as a Spring Boot service. Create one
 * client and share it. Connections are opened on first use.
 */
public interface AetherClient extends Aether, AutoCloseable {
  /**
   * Creates a client for a program that Aether runs. The client has the permissions and the data of
   * the program's blueprint.
   *
   * @throws IllegalStateException if the environment variable {@code AETHER_URL} is not set
   */
  static AetherClient connect() {
    return connect(JsonCodec.BUILT_IN);
  }

  /** Creates a client like {@link #connect()}, with a custom JSON library such as Jackson. */
  static AetherClient connect(JsonCodec codec) {
    return new Clients(NodePlatform.of(System.getenv()), new TypedJson(codec));
  }

  /**
   * Creates a client for a program that runs outside Aether, with the permissions of a token. The
   * client supports only calls and artifacts, because maps, caches and messages belong to
   * blueprints.
   */
  static AetherClient connect(URI node, String token) {
    return connect(node, token, JsonCodec.BUILT_IN);
  }

  /** Creates a client like {@link #connect(URI, String)}, with a custom JSON library. */
  static AetherClient connect(URI node, String token, JsonCodec codec) {
    return new Clients(NodePlatform.remote(node, token), new TypedJson(codec));
  }

  /** Stops the client's consumers and closes its connections. */
  @Override
  void close();
}
