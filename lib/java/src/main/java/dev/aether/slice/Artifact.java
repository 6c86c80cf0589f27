package dev.aether.slice;

import java.util.List;
import java.util.regex.Pattern;

/**
 * The coordinates of a file in a Maven repository.
 *
 * @param groupId the group ID, such as {@code com.acme}
 * @param artifactId the artifact ID, such as {@code shop}
 * @param extension the file extension, such as {@code jar}
 * @param classifier the classifier, or empty for the main file
 * @param version the version; a SNAPSHOT version refers to its newest build
 */
public record Artifact(
    String groupId, String artifactId, String extension, String classifier, String version) {

  private static final Pattern PART = Pattern.compile("[^\\s:/\\\\.][^\\s:/\\\\]*");

  /**
   * Rejects parts that are empty, start with a dot, or contain a slash, backslash, colon or white
   * space. Only the classifier may be empty.
   */
  public Artifact {
    for (String part : List.of(groupId, artifactId, extension, version)) {
      check(part);
    }
    if (!classifier.isEmpty()) {
      check(classifier);
    }
  }

  /** Parses {@code groupId:artifactId[:extension[:classifier]]:version}. */
  public static Artifact parse(String coordinates) {
    String[] parts = coordinates.split(":", -1);
    if (parts.length < 3 || parts.length > 5) {
      throw new IllegalArgumentException(
          "'" + coordinates + "' is not groupId:artifactId[:extension[:classifier]]:version");
    }
    String extension = parts.length > 3 ? parts[2] : "jar";
    String classifier = parts.length > 4 ? parts[3] : "";
    return new Artifact(parts[0], parts[1], extension, classifier, parts[parts.length - 1]);
  }

  /** Returns the coordinates in the format that {@link #parse} accepts. */
  @Override
  public String toString() {
    String kind = classifier.isEmpty() ? extension : extension + ":" + classifier;
    return String.join(":", groupId, artifactId, kind, version);
  }

  private static void check(String part) {
    if (!PART.matcher(part).matches()) {
      throw new IllegalArgumentException("'" + part + "' cannot be a part of coordinates");
    }
  }
}
