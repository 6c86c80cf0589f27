package dev.aether.slice;

import java.util.List;
import java.util.concurrent.CompletableFuture;

/** The Maven repository of the cluster, with the rights that the blueprint or token has there. */
public interface ArtifactRepository {
  /** Stores a file. A release is never replaced; sending the same bytes again is no error. */
  CompletableFuture<Void> deploy(Artifact artifact, byte[] content);

  /** The bytes of a file. Fails with {@link CallException.Kind#UNKNOWN} when there is none. */
  CompletableFuture<byte[]> resolve(Artifact artifact);

  /** The versions of which any file was deployed, ascending. */
  CompletableFuture<List<String>> versions(String groupId, String artifactId);

  /** Whether there is such a file. */
  CompletableFuture<Boolean> exists(Artifact artifact);
}
