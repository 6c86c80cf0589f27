/** Services with a migration and a scheduled job, for the manual's recipes. */
import { readFileSync } from 'node:fs'
import { buildQuarkus } from '../../system/clients/quarkus.ts'
import { build } from '../../system/clients/spring.ts'

const EXAMPLE_POM = new URL('../../../examples/spring-orders/pom.xml', import.meta.url)
const [, NEWEST_SPRING_BOOT] = /<version>(.+)</.exec(readFileSync(EXAMPLE_POM, 'utf8'))

/** Records who has migrated. The application's own user may only read. */
const MIGRATION = `create table migrated as select current_user as name;
create user app password 'app';
grant select on migrated to app;`

const METHODS = `
  void work() {
    System.out.println("the job has run");
  }

  String users() throws Exception {
    try (var connection = database.getConnection()) {
      var rows = connection.createStatement().executeQuery("select name, current_user from migrated");
      rows.next();
      return rows.getString(1) + " " + rows.getString(2);
    }
  }`

const SPRING = `package com.example;

import org.springframework.scheduling.annotation.*;
import org.springframework.web.bind.annotation.*;
import org.springframework.web.servlet.support.ServletUriComponentsBuilder;

@org.springframework.boot.autoconfigure.SpringBootApplication
@EnableScheduling
@RestController
public class Web {
  @org.springframework.beans.factory.annotation.Autowired javax.sql.DataSource database;

  public static void main(String[] args) {
    org.springframework.boot.SpringApplication.run(Web.class, args);
  }

  @GetMapping("/users")
  String get() throws Exception {
    return users();
  }

  @GetMapping("/link")
  String link() {
    return ServletUriComponentsBuilder.fromCurrentContextPath().path("/users").toUriString();
  }

  @Scheduled(fixedRate = 1000)${METHODS}
}`

const QUARKUS = `package com.example;

@jakarta.ws.rs.Path("/users")
public class Web {
  @jakarta.inject.Inject javax.sql.DataSource database;

  @jakarta.ws.rs.GET
  public String get() throws Exception {
    return users();
  }

  @io.quarkus.scheduler.Scheduled(every = "1s")${METHODS}
}`

const RESOURCES = 'src/main/resources'
const STARTER = 'org.springframework.boot:spring-boot-starter'
const FLYWAY_FILES = { [`${RESOURCES}/db/migration/V1__users.sql`]: MIGRATION }

function springJar(tool, files, springBoot) {
  const dependencies = [`${STARTER}-web`, `${STARTER}-jdbc`, 'com.h2database:h2', tool]
  return build({ name: 'web', dependencies, source: SPRING, files, springBoot })
}

/** Uses Spring Boot 3.5. The order system covers Flyway with the newest version. */
export function springFlywayJar() {
  const settings = { [`${RESOURCES}/application.properties`]: 'spring.flyway.enabled=false' }
  return springJar('org.flywaydb:flyway-core', { ...FLYWAY_FILES, ...settings })
}

export function springLiquibaseJar() {
  const files = {
    [`${RESOURCES}/changes.sql`]: `--liquibase formatted sql\n--changeset shop:1\n${MIGRATION}`,
    [`${RESOURCES}/application.properties`]: `spring.liquibase.enabled=false
      server.request.header.forwarded.strategy=framework
      spring.main.lazy-initialization=true
      spring.liquibase.analytics-enabled=false
      spring.liquibase.change-log=classpath:changes.sql`,
  }
  return springJar(`${STARTER}-liquibase`, files, NEWEST_SPRING_BOOT)
}

export function quarkusFlywayJar() {
  return buildQuarkus('web', ['rest', 'flyway', 'jdbc-h2', 'scheduler'], {
    ...FLYWAY_FILES,
    'src/main/java/com/example/Web.java': QUARKUS,
    [`${RESOURCES}/application.properties`]: 'quarkus.datasource.db-kind=h2',
  })
}
