/**
 * The API for writing Aether slices, and a client for other programs.
 *
 * <p>Start with {@link dev.aether.slice.Slice} or {@link dev.aether.slice.AetherClient}. All
 * objects in this package are thread-safe. Futures fail with a {@link
 * dev.aether.slice.CallException}, and callbacks chained to them may block.
 *
 * <p>Values are sent as JSON. The supported types are records, classes with a constructor without
 * parameters, enums, collections, arrays, maps, {@code Optional}, strings, numbers, {@code UUID},
 * {@code URI}, the common {@code java.time} types in ISO 8601, and {@code byte[]} in Base64.
 * Unknown fields are ignored. A record can validate its input by throwing in its constructor.
 */
package dev.aether.slice;
