package dev.aether.slice.internal;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.ProtocolException;
import java.nio.ByteBuffer;

/**
 * A frame of the call protocol, version 1.
 *
 * @param number the call ID, which the caller chooses and the response repeats
 * @param detail in a call, the caller's timeout in milliseconds; in a response, 1 if the call may
 *     be retried
 */
record Frame(int kind, long number, long detail, String name, byte[] body) {
  static final int CALL = 1;
  static final int RESULT = 2;
  static final int FAILURE = 3;
  static final int END = 4;
  static final int PORTS = 5;

  /**
   * Size of the fields after the length prefix: kind (1 byte), name length (1), call ID (6) and
   * detail (4). The first three are read and written as one big-endian long.
   */
  private static final int FIELD_BYTES = 12;

  private static final int NAME_LENGTH_MAX = 255;

  /** Reports whether a name fits into a frame, and has only visible ASCII characters. */
  static boolean isValidName(String name) {
    boolean isValid = name.length() <= NAME_LENGTH_MAX;
    for (int i = 0; i < name.length(); i++) {
      isValid &= name.charAt(i) > ' ' && name.charAt(i) < 0x7f;
    }
    return isValid;
  }

  static Frame read(InputStream in) throws IOException {
    ByteBuffer fields = ByteBuffer.wrap(readFully(in, Integer.BYTES + FIELD_BYTES));
    long length = Integer.toUnsignedLong(fields.getInt());
    long packed = fields.getLong();
    int kind = (int) (packed >>> 56);
    int nameLength = (int) (packed >>> 48) & 0xff;
    long bodyLength = length - FIELD_BYTES - nameLength;
    if (kind < CALL || kind > PORTS || bodyLength < 0 || bodyLength > Outcome.BYTES_MAX) {
      throw new ProtocolException("invalid frame");
    }
    long detail = Integer.toUnsignedLong(fields.getInt());
    String name = new String(readFully(in, nameLength), US_ASCII);
    return new Frame(
        kind, packed & 0xffff_ffff_ffffL, detail, name, readFully(in, (int) bodyLength));
  }

  private static byte[] readFully(InputStream in, int length) throws IOException {
    var bytes = new byte[length];
    if (in.readNBytes(bytes, 0, length) < length) {
      throw new EOFException("the connection was closed");
    }
    return bytes;
  }

  byte[] encode() {
    int length = FIELD_BYTES + name.length() + body.length;
    return ByteBuffer.allocate(Integer.BYTES + length)
        .putInt(length)
        .putLong((long) kind << 56 | (long) name.length() << 48 | number)
        .putInt((int) detail)
        .put(name.getBytes(US_ASCII))
        .put(body)
        .array();
  }
}
