package com.acme.orders;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;

/** Background work, which instances do, but the migration task must not. */
@Component
class BackOffice {
  private static final Logger log = LoggerFactory.getLogger(BackOffice.class);

  private final JdbcClient database;

  BackOffice(JdbcClient database) {
    this.database = database;
  }

  @KafkaListener(topics = "placed", groupId = "packing", properties = "auto.offset.reset=earliest")
  void pack(String orderId) {
    log.info("Packing order {}", orderId);
  }

  @Scheduled(fixedDelayString = "1m")
  void reportOrders() {
    long count = database.sql("select count(*) from orders").query(Long.class).single();
    log.info("Orders so far: {}", count);
  }
}
