package dev.aether.slice.internal;

import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Parses JSON (RFC 8259) into maps, lists, strings, booleans, null and numbers. */
final class JsonParser {
  /** Limit on a number's digits and exponent. Arithmetic on larger numbers can take seconds. */
  private static final int DIGITS_MAX = 1_000;

  private final String text;
  private int position;

  private JsonParser(String text) {
    this.text = text;
    // Skip a byte order mark.
    this.position = text.startsWith("\ufeff") ? 1 : 0;
  }

  static Object parse(String text) {
    var parser = new JsonParser(text);
    Object value = parser.parseValue(0);
    parser.skipSpace();
    if (parser.position < text.length()) {
      throw parser.expected("the end");
    }
    return value;
  }

  private Object parseValue(int depth) {
    if (depth > Json.DEPTH_MAX) {
      throw expected("at most " + Json.DEPTH_MAX + " levels");
    }
    skipSpace();
    return switch (peek()) {
      case '{' -> parseObject(depth);
      case '[' -> parseArray(depth);
      case '"' -> parseString();
      case 't' -> parseLiteral("true", true);
      case 'f' -> parseLiteral("false", false);
      case 'n' -> parseLiteral("null", null);
      default -> parseNumber();
    };
  }

  private Map<String, Object> parseObject(int depth) {
    var object = new LinkedHashMap<String, Object>();
    require('{');
    if (takeToken('}')) {
      return object;
    }
    do {
      String name = parseString();
      require(':');
      object.put(name, parseValue(depth + 1));
    } while (takeToken(','));
    require('}');
    return object;
  }

  private List<Object> parseArray(int depth) {
    var array = new ArrayList<Object>();
    require('[');
    if (takeToken(']')) {
      return array;
    }
    do {
      array.add(parseValue(depth + 1));
    } while (takeToken(','));
    require(']');
    return array;
  }

  private String parseString() {
    require('"');
    var string = new StringBuilder();
    while (true) {
      int start = position;
      while (peek() >= ' ' && peek() != '"' && peek() != '\\') {
        position++;
      }
      string.append(text, start, position);
      if (take('"')) {
        return string.toString();
      }
      if (!take('\\')) {
        throw expected("the end of the string");
      }
      string.append(parseEscape());
    }
  }

  private char parseEscape() {
    int escapeIndex = "\"\\/bfnrt".indexOf(peek());
    if (escapeIndex >= 0) {
      position++;
      return "\"\\/\b\f\n\r\t".charAt(escapeIndex);
    }
    if (!take('u')) {
      throw expected("an escape sequence");
    }
    int codeUnit = 0;
    for (int end = position + 4; position < end; position++) {
      // Accept only ASCII, because Character.digit also accepts the digits of other scripts.
      int digit = peek() < 128 ? Character.digit(peek(), 16) : -1;
      if (digit < 0) {
        throw expected("four hexadecimal digits");
      }
      codeUnit = codeUnit * 16 + digit;
    }
    return (char) codeUnit;
  }

  private Number parseNumber() {
    int start = position;
    take('-');
    if (!take('0')) {
      skipDigits(position == start ? "a value" : "a digit");
    }
    int integerEnd = position;
    if (take('.')) {
      skipDigits("a digit");
    }
    if (take('e') || take('E')) {
      if (!take('+')) {
        take('-');
      }
      skipDigits("a digit");
    }
    // An integer of up to 18 characters always fits into a long.
    if (position == integerEnd && position - start <= 18) {
      return Long.parseLong(text, start, position, 10);
    }
    BigDecimal number =
        position - start > DIGITS_MAX ? null : new BigDecimal(text.substring(start, position));
    if (number == null || Math.abs((long) number.scale()) > DIGITS_MAX) {
      throw expected("a number of at most " + DIGITS_MAX + " digits");
    }
    if (number.signum() == 0 && text.charAt(start) == '-') {
      // BigDecimal has no negative zero.
      return -0.0;
    }
    return number;
  }

  private void skipDigits(String description) {
    int start = position;
    while (peek() >= '0' && peek() <= '9') {
      position++;
    }
    if (position == start) {
      throw expected(description);
    }
  }

  private Object parseLiteral(String word, Object value) {
    if (!text.startsWith(word, position)) {
      throw expected("a value");
    }
    position += word.length();
    return value;
  }

  private void require(char token) {
    if (!takeToken(token)) {
      throw expected("'" + token + "'");
    }
  }

  private boolean takeToken(char token) {
    skipSpace();
    return take(token);
  }

  private boolean take(char character) {
    boolean isMatch = peek() == character;
    if (isMatch) {
      position++;
    }
    return isMatch;
  }

  private void skipSpace() {
    while (peek() == ' ' || peek() == '\n' || peek() == '\r' || peek() == '\t') {
      position++;
    }
  }

  /**
   * Returns the next character. At the end of the input it returns NUL, which is never valid JSON.
   */
  private char peek() {
    return position < text.length() ? text.charAt(position) : 0;
  }

  private IllegalArgumentException expected(String description) {
    return new IllegalArgumentException(
        "not valid JSON: expected " + description + " at position " + position);
  }
}
