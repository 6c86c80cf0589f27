package dev.aether.slice.internal;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.ProtocolException;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class WireTest {
  private static final String REQUEST =
      "POST /a HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n"
          + "2;x=y\r\nab\r\n1\r\nc\r\n0\r\nTrailer: t\r\n\r\n";

  private static final Frame CALL =
      new Frame(Frame.CALL, 1, 10_000, "reserve", "{\"item\":\"book\"}".getBytes(UTF_8));

  private static byte[] bodyOf(InputStream in) throws IOException {
    return new HttpBody(HttpHead.read(in), in).readAllBytes();
  }

  private static InputStream streamOf(String text) {
    return new ByteArrayInputStream(text.getBytes(ISO_8859_1));
  }

  @Test
  void writesTheFrameThatTheProtocolShows() {
    String shown =
        "00000022 01 07 000000000001 00002710 72657365727665 7b226974656d223a22626f6f6b227d";
    assertEquals(shown.replace(" ", ""), HexFormat.of().formatHex(CALL.encode()));
  }

  @Test
  void readsChunkedRequestsOneAfterTheOther() throws IOException {
    InputStream in = streamOf(REQUEST + REQUEST);
    assertEquals("abc", new String(bodyOf(in), UTF_8));
    assertEquals("abc", new String(bodyOf(in), UTF_8));
    assertEquals(-1, in.read());
  }

  @Test
  void refusesABodyWhoseLengthIsInDoubt() {
    for (String header :
        List.of(
            "Content-Length: 1\r\nTransfer-Encoding: chunked",
            "Content-Length: 1\r\nContent-Length: 2",
            "Content-Length: -1",
            "Content-Length : 1",
            "Transfer-Encoding: gzip")) {
      InputStream in = streamOf("POST / HTTP/1.1\r\n" + header + "\r\n\r\nab");
      assertThrows(ProtocolException.class, () -> bodyOf(in), header);
    }
  }

  @Test
  void failsWithNothingButIoExceptionsOnDamagedInput() {
    var random = new Random(Long.getLong("seed", 1));
    int refused = 0;
    for (int round = 0; round < 4_000; round++) {
      boolean isFrame = round % 2 == 0;
      byte[] bytes = isFrame ? CALL.encode() : REQUEST.getBytes(ISO_8859_1);
      bytes[random.nextInt(bytes.length)] = (byte) random.nextInt();
      var in = new ByteArrayInputStream(bytes, 0, bytes.length - random.nextInt(2));
      try {
        byte[] body = isFrame ? Frame.read(in).body() : bodyOf(in);
        assertTrue(body.length < bytes.length);
      } catch (IOException expected) {
        refused++;
      }
    }
    assertTrue(refused > 1_000 && refused < 4_000, refused + " were refused");
  }
}
