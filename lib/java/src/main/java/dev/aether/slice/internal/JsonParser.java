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
  private int at;

  private JsonParser(String text) {
    this.text = text;
    this.at = text.startsWith("\ufeff") ? 1 : 0;
  }

  static Object parse(String text) {
    var parser = new JsonParser(text);
    Object value = parser.value(0);
    parser.skipSpace();
    if (parser.at < text.length()) {
      throw parser.expected("the end");
    }
    return value;
  }

  private Object value(int depth) {
    if (depth > Json.DEPTH_MAX) {
      throw expected("at most " + Json.DEPTH_MAX + " levels");
    }
    skipSpace();
    return switch (peek()) {
      case '{' -> object(depth);
      case '[' -> array(depth);
      case '"' -> string();
      case 't' -> literal("true", true);
      case 'f' -> literal("false", false);
      case 'n' -> literal("null", null);
      default -> number();
    };
  }

  private Map<String, Object> object(int depth) {
    var object = new LinkedHashMap<String, Object>();
    require('{');
    if (takeToken('}')) {
      return object;
    }
    do {
      String name = string();
      require(':');
      object.put(name, value(depth + 1));
    } while (takeToken(','));
    require('}');
    return object;
  }

  private List<Object> array(int depth) {
    var array = new ArrayList<Object>();
    require('[');
    if (takeToken(']')) {
      return array;
    }
    do {
      array.add(value(depth + 1));
    } while (takeToken(','));
    require(']');
    return array;
  }

  private String string() {
    require('"');
    var string = new StringBuilder();
    while (true) {
      int start = at;
      while (peek() >= ' ' && peek() != '"' && peek() != '\\') {
        at++;
      }
      string.append(text, start, at);
      if (take('"')) {
        return string.toString();
      }
      if (!take('\\')) {
        throw expected("the end of the string");
      }
      string.append(escaped());
    }
  }

  private char escaped() {
    int simple = "\"\\/bfnrt".indexOf(peek());
    if (simple >= 0) {
      at++;
      return "\"\\/\b\f\n\r\t".charAt(simple);
    }
    if (!take('u')) {
      throw expected("an escape sequence");
    }
    int unit = 0;
    for (int end = at + 4; at < end; at++) {
      int digit = peek() < 128 ? Character.digit(peek(), 16) : -1;
      if (digit < 0) {
        throw expected("four hexadecimal digits");
      }
      unit = unit * 16 + digit;
    }
    return (char) unit;
  }

  private Number number() {
    int start = at;
    take('-');
    if (!take('0')) {
      digits(at == start ? "a value" : "a digit");
    }
    int integerEnd = at;
    if (take('.')) {
      digits("a digit");
    }
    if (take('e') || take('E')) {
      if (!take('+')) {
        take('-');
      }
      digits("a digit");
    }
    if (at == integerEnd && at - start <= 18) {
      return Long.parseLong(text, start, at, 10);
    }
    BigDecimal number = at - start > DIGITS_MAX ? null : new BigDecimal(text.substring(start, at));
    if (number == null || Math.abs((long) number.scale()) > DIGITS_MAX) {
      throw expected("a number of at most " + DIGITS_MAX + " digits");
    }
    if (number.signum() == 0 && text.charAt(start) == '-') {
      // BigDecimal has no negative zero.
      return -0.0;
    }
    return number;
  }

  private void digits(String what) {
    int start = at;
    while (peek() >= '0' && peek() <= '9') {
      at++;
    }
    if (at == start) {
      throw expected(what);
    }
  }

  private Object literal(String word, Object value) {
    if (!text.startsWith(word, at)) {
      throw expected("a value");
    }
    at += word.length();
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

  private boolean take(char wanted) {
    boolean isThere = peek() == wanted;
    if (isThere) {
      at++;
    }
    return isThere;
  }

  private void skipSpace() {
    while (peek() == ' ' || peek() == '\n' || peek() == '\r' || peek() == '\t') {
      at++;
    }
  }

  /**
   * Returns the next character. At the end of the input it returns NUL, which is never valid JSON.
   */
  private char peek() {
    return at < text.length() ? text.charAt(at) : 0;
  }

  private IllegalArgumentException expected(String what) {
    return new IllegalArgumentException("not valid JSON: expected " + what + " at position " + at);
  }
}
