package dev.aether.slice;

import dev.aether.slice.internal.Clients;
import dev.aether.slice.internal.NodePlatform;
import dev.aether.slice.internal.TypedJson;
import java.net.URI;

/**
 * The platform for a program that is not a slice, such as a Spring Boot service. Make one and share
 * it; connections are opened on first use.
 */
public interface AetherClient extends Aether, AutoCloseable {
  /**
   * For a program that Aether runs, with the rights and the data of its blueprint.
   *
   * @throws IllegalStateException when the variable {@code AETHER_URL} is not set
   */
  static AetherClient connect() {
    return connect(JsonCodec.BUILT_IN);
  }

  /** The same with another library for JSON, such as the program's own Jackson. */
  static AetherClient connect(JsonCodec codec) {
    return new Clients(NodePlatform.of(System.getenv()), new TypedJson(codec));
  }

  /**
   * For a program elsewhere, with the rights of a token. It has calls and artifacts; maps, caches
   * and messages belong to blueprints.
   */
  static AetherClient connect(URI node, String token) {
    return connect(node, token, JsonCodec.BUILT_IN);
  }

  /** The same with another library for JSON. */
  static AetherClient connect(URI node, String token, JsonCodec codec) {
    return new Clients(NodePlatform.remote(node, token), new TypedJson(codec));
  }

  /** Ends its consumers, and closes its connections. */
  @Override
  void close();
}
