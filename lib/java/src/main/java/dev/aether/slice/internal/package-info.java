/** The implementation of the library. It is not an API, and may change with any release. */
package dev.aether.slice.internal;
