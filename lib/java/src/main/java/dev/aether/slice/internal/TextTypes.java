package dev.aether.slice.internal;

import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.ZonedDateTime;
import java.util.Base64;
import java.util.Map;
import java.util.UUID;
import java.util.function.Function;

/** The types of the JDK that are a string in JSON. A class of its own, so that it loads late. */
final class TextTypes {
  static final Map<Class<?>, Function<String, Object>> PARSERS =
      Map.of(
          UUID.class, UUID::fromString,
          URI.class, URI::create,
          Instant.class, Instant::parse,
          Duration.class, Duration::parse,
          LocalDate.class, LocalDate::parse,
          LocalTime.class, LocalTime::parse,
          LocalDateTime.class, LocalDateTime::parse,
          OffsetDateTime.class, OffsetDateTime::parse,
          ZonedDateTime.class, ZonedDateTime::parse,
          byte[].class, Base64.getDecoder()::decode);

  private TextTypes() {}

  /** Times as RFC 3339 has them, always with seconds. Other values as they print themselves. */
  static String format(Object value) {
    if (value instanceof ZonedDateTime time) {
      return format(time.toOffsetDateTime());
    }
    if (value instanceof OffsetDateTime time) {
      requireRfc3339(time, time.getOffset().getTotalSeconds() % 60 == 0);
      return format(time.toLocalDateTime()) + time.getOffset();
    }
    if (value instanceof LocalDateTime time) {
      return format(time.toLocalDate()) + "T" + format(time.toLocalTime());
    }
    if (value instanceof LocalTime time && time.getSecond() == 0 && time.getNano() == 0) {
      return time + ":00";
    }
    String text = value.toString();
    if (value instanceof LocalDate || value instanceof Instant) {
      // Other years are printed with a sign.
      requireRfc3339(value, Character.isDigit(text.charAt(0)));
    }
    return text;
  }

  private static void requireRfc3339(Object time, boolean isValid) {
    if (!isValid) {
      throw new IllegalArgumentException(
          "RFC 3339 has the years 0 to 9999 and offsets in whole minutes, unlike " + time);
    }
  }
}
