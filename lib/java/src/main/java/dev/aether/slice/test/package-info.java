/** Runs slices in a unit test, without a node. */
package dev.aether.slice.test;
