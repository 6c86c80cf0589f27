package dev.aether.slice;

import dev.aether.slice.internal.SliceProcess;
import java.lang.reflect.Constructor;

/**
 * The main class of a slice's process. Aether starts it for a jar that has a {@code Slice-Class}.
 */
public final class SliceHost {
  private SliceHost() {}

  /** Runs the slice class named by the first argument, until the process receives SIGTERM. */
  public static void main(String[] args) {
    if (args.length == 0 || System.getenv("AETHER_URL") == null || System.getenv("PORT") == null) {
      System.err.println("A slice must be started by Aether. Run it with: aether slice dev");
      System.exit(2);
    }
    try {
      SliceProcess.run(instantiate(args[0]), System.getenv());
    } catch (SliceProcess.Refused startupError) {
      System.err.println(startupError.getMessage());
      System.exit(1);
    } catch (Exception | LinkageError failure) {
      // Exit explicitly, because threads that the slice started would keep the process alive.
      failure.printStackTrace();
      System.exit(1);
    }
  }

  private static Slice instantiate(String name) throws ReflectiveOperationException {
    try {
      Class<?> type = Class.forName(name);
      if (!Slice.class.isAssignableFrom(type)) {
        throw new SliceProcess.Refused(name + " does not implement " + Slice.class.getName());
      }
      Constructor<?> constructor = type.getDeclaredConstructor();
      constructor.setAccessible(true);
      return (Slice) constructor.newInstance();
    } catch (ClassNotFoundException missing) {
      throw new SliceProcess.Refused("Slice-Class is " + name + ", which is not in its jar");
    } catch (NoSuchMethodException missing) {
      throw new SliceProcess.Refused(name + " needs a constructor without parameters");
    }
  }
}
