package dev.aether.slice.test;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.aether.slice.CallException;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class ScalarInputTest {
  record Lookup(String id) {}

  interface Finder<I> {
    String find(I id);
  }

  interface Untyped extends Finder<Object> {}

  interface ByNumber extends Finder<Long> {}

  interface ByUuid extends Finder<UUID> {}

  interface ByRecord extends Finder<Lookup> {}

  @AutoClose private final TestPlatform platform = new TestPlatform();

  private String find(String service, Object input) {
    return platform.service(service, Untyped.class).find(input);
  }

  @Test
  void aScalarParameterReceivesTheOnlyParameterOfARoute() {
    platform.stub("numbers", ByNumber.class, id -> "next " + (id + 1));
    platform.stub("uuids", ByUuid.class, UUID::toString);
    String uuid = new UUID(1, 2).toString();
    assertEquals("next 8", find("numbers", Map.of("id", "7")));
    assertEquals("next 8", find("numbers", 7));
    assertEquals(uuid, find("uuids", Map.of("id", uuid)));
  }

  @Test
  void otherParametersReceiveTheObject() {
    platform.stub("records", ByRecord.class, Lookup::id);
    platform.stub("objects", Untyped.class, Object::toString);
    assertEquals("7", find("records", Map.of("id", "7")));
    assertEquals("{id=7}", find("objects", Map.of("id", "7")));
  }

  @Test
  void otherInputsAreRejected() {
    platform.stub("numbers", ByNumber.class, Object::toString);
    Object[] inputs = {"7", Map.of(), Map.of("id", "seven"), Map.of("id", "7", "page", "1")};
    for (Object input : inputs) {
      var failure = assertThrows(CallException.class, () -> find("numbers", input));
      assertEquals(CallException.Kind.REFUSED_INPUT, failure.kind());
    }
  }
}
