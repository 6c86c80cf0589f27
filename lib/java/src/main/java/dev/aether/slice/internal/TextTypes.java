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
}
