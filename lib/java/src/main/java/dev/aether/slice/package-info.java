/**
 * Slices for Aether, and a client for other programs.
 *
 * <p>Begin with {@link dev.aether.slice.Slice} or {@link dev.aether.slice.AetherClient}. All
 * objects of this package may be used by several threads at once. Futures fail with a {@link
 * dev.aether.slice.CallException}, and what is chained to them may block.
 *
 * <p>Values travel as JSON: records, classes with a constructor without parameters, enums,
 * collections, arrays, maps, {@code Optional}, texts, numbers, {@code UUID}, {@code URI}, the
 * common types of {@code java.time} in ISO 8601, and {@code byte[]} in Base64. Unknown fields are
 * ignored. A record checks its input by throwing in its constructor.
 */
package dev.aether.slice;
