package dev.aether.slice.internal;

import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.YearMonth;
import java.time.ZonedDateTime;
import java.util.Base64;
import java.util.Currency;
import java.util.Map;
import java.util.UUID;
import java.util.function.Function;

/**
 * The JDK types that are represented as JSON strings. This is a separate class so that it is loaded
 * only when needed.
 */
final class TextTypes {
  static final Map<Class<?>, Function<String, Object>> PARSERS =
      Map.ofEntries(
          parser(UUID.class, UUID::fromString),
          parser(URI.class, URI::create),
          parser(Currency.class, Currency::getInstance),
          parser(Instant.class, Instant::parse),
          parser(Duration.class, Duration::parse),
          parser(YearMonth.class, YearMonth::parse),
          parser(LocalDate.class, LocalDate::parse),
          parser(LocalTime.class, LocalTime::parse),
          parser(LocalDateTime.class, LocalDateTime::parse),
          parser(OffsetDateTime.class, OffsetDateTime::parse),
          parser(ZonedDateTime.class, ZonedDateTime::parse),
          parser(byte[].class, Base64.getDecoder()::decode));

  private TextTypes() {}

  private static Map.Entry<Class<?>, Function<String, Object>> parser(
      Class<?> type, Function<String, Object> parse) {
    return Map.entry(type, parse);
  }

  /**
   * Formats a value. Times use RFC 3339, always with seconds. Times outside its range, such as
   * {@code Instant.MAX}, use ISO 8601. Other values use {@code toString}.
   */
  static String format(Object value) {
    if (value instanceof ZonedDateTime time) {
      return format(time.toOffsetDateTime());
    }
    if (value instanceof OffsetDateTime time) {
      return format(time.toLocalDateTime()) + time.getOffset();
    }
    if (value instanceof LocalDateTime time) {
      return format(time.toLocalDate()) + "T" + format(time.toLocalTime());
    }
    if (value instanceof LocalTime time && time.getSecond() == 0 && time.getNano() == 0) {
      return time + ":00";
    }
    if (value instanceof YearMonth month && month.getYear() > 9_999) {
      // Unlike parse, toString omits the sign that ISO 8601 requires here.
      return "+" + month;
    }
    return value.toString();
  }
}
