package dev.aether.slice.internal;

import dev.aether.slice.Artifact;
import dev.aether.slice.CallException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * A repository on the node. Files are transferred with Maven's protocol, which has no size limit.
 *
 * @param repository the repository name, or null for the default repositories
 */
record HttpArtifacts(NodePlatform platform, String repository) implements Platform.ArtifactStore {
  /** Transfer timeout. It is long because a proxy repository may have to fetch the file first. */
  private static final Duration TRANSFER_TIMEOUT = Duration.ofMinutes(2);

  @Override
  public void deploy(Artifact artifact, byte[] content) {
    String defaultRepository = artifact.version().endsWith("-SNAPSHOT") ? "snapshots" : "releases";
    transfer("PUT", defaultRepository, artifact, content);
  }

  @Override
  public byte[] resolve(Artifact artifact) {
    return transfer("GET", "public", artifact, null);
  }

  @Override
  public List<String> versions(String groupId, String artifactId) {
    return List.of(call("versions", groupId + ":" + artifactId, String[].class));
  }

  @Override
  public boolean exists(Artifact artifact) {
    return call("exists", artifact.toString(), Boolean.class);
  }

  private byte[] transfer(
      String method, String defaultRepository, Artifact artifact, byte[] content) {
    String classifier = artifact.classifier().isEmpty() ? "" : "-" + artifact.classifier();
    String name = artifact.artifactId() + "-" + artifact.version() + classifier;
    var parts =
        new ArrayList<>(List.of("repository", repository == null ? defaultRepository : repository));
    parts.addAll(List.of(artifact.groupId().split("\\.")));
    parts.addAll(
        List.of(artifact.artifactId(), artifact.version(), name + "." + artifact.extension()));
    String path = parts.stream().map(HttpClient::encode).collect(Collectors.joining("/", "/", ""));
    var request = new HttpClient.Request(Artifacts.SOURCE, method, path, content);
    HttpClient.Response response =
        platform.node.send(request, CurrentCall.deadlineAfter(TRANSFER_TIMEOUT));
    if (response.status() >= 300) {
      throw response.failure(Artifacts.SOURCE);
    }
    return response.body();
  }

  private <T> T call(String method, String artifact, Class<T> resultType) {
    var input =
        Map.of("artifact", artifact, "repository", repository == null ? "public" : repository);
    long deadlineNanos = CurrentCall.deadlineAfter(HttpClient.DEFAULT_TIMEOUT);
    Outcome outcome = platform.post(Artifacts.SOURCE, method, Json.bytes(input), deadlineNanos);
    if (outcome.failure() != null) {
      throw new CallException(outcome.failure(), Artifacts.SOURCE, outcome.reason());
    }
    return Json.read(outcome.body(), resultType);
  }
}
