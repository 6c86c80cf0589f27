package dev.aether.slice.internal;

/** What the library has to say goes to the standard error, which is the log of an instance. */
final class Log {
  /** All that a caller learns of an exception that was not meant for it. */
  static final String HIDDEN = "the method failed; see the slice log for details";

  private Log() {}

  static void warn(String message) {
    System.err.println("WARN " + message);
  }

  static void failure(String what, Throwable cause) {
    synchronized (System.err) {
      System.err.print("ERROR " + what + " failed: ");
      cause.printStackTrace();
    }
  }
}
