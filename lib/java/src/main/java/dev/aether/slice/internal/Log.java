package dev.aether.slice.internal;

/** Writes the library's log messages to standard error, which is the instance's log. */
final class Log {
  /** The message that a caller receives in place of the details of an unexpected exception. */
  static final String GENERIC_FAILURE = "the method failed; see the slice log for details";

  private Log() {}

  static void warn(String message) {
    System.err.println("WARN " + message);
  }

  static void failure(String operation, Throwable cause) {
    synchronized (System.err) {
      System.err.print("ERROR " + operation + " failed: ");
      cause.printStackTrace();
    }
  }
}
