import type { Project } from './poms.ts'

const BOOT = 'org.springframework.boot'
const BOOT_VERSION = '3.5.0'

function springBoot(starters: string[], ...others: string[]): Project {
  return {
    parent: `${BOOT}:spring-boot-starter-parent:${BOOT_VERSION}`,
    dependencies: [...starters.map((name) => `${BOOT}:spring-boot-starter-${name}`), ...others],
  }
}

function using(...dependencies: string[]): Project {
  return { dependencies }
}

/** Applications of libraries from Maven Central, with few and small jars. */
export const FEW_PROJECTS: Record<string, Project> = {
  'spring-web': springBoot(['web']),
  netty: using('io.netty:netty-codec-http2:4.2.21.Final'),
  'kafka-clients': using('org.apache.kafka:kafka-clients:4.4.0'),
  hibernate: using('org.hibernate.orm:hibernate-core:7.4.17.Final'),
  grpc: using('io.grpc:grpc-netty:1.85.1', 'io.grpc:grpc-protobuf:1.85.1'),
}

/** With scopes, exclusions, properties, a BOM, classifiers, ranges, a relocation and profiles. */
export const VARIED_PROJECTS: Record<string, Project> = {
  ...FEW_PROJECTS,
  'spring-tested': springBoot(
    [],
    `${BOOT}:spring-boot-starter-test scope=test`,
    `${BOOT}:spring-boot-starter-web`,
  ),
  'spring-jpa': springBoot(['data-jpa', 'validation'], 'org.postgresql:postgresql scope=runtime'),
  'spring-jetty': springBoot(
    ['jetty'],
    `${BOOT}:spring-boot-starter-web -${BOOT}:spring-boot-starter-tomcat`,
  ),
  'spring-kafka': {
    ...springBoot(['amqp', 'json'], 'org.springframework.kafka:spring-kafka'),
    properties: { 'kafka.version': '4.4.0' },
  },
  'spring-bom': {
    imports: [`${BOOT}:spring-boot-dependencies:${BOOT_VERSION}`],
    dependencies: [`${BOOT}:spring-boot-starter-batch`, 'io.grpc:grpc-netty:1.85.1'],
  },
  'netty-all': using('io.netty:netty-all:4.2.21.Final'),
  'hadoop-provided': using(
    'org.apache.hadoop:hadoop-common:3.5.0 scope=provided',
    'org.apache.avro:avro:1.12.2',
    'org.apache.curator:curator-recipes:5.9.0',
  ),
  'rest-assured': using(
    'io.rest-assured:rest-assured:6.3.0 scope=test',
    'org.apache.calcite:calcite-core:1.42.0',
  ),
  'bouncy-castle': using('org.bouncycastle:bcpkix-jdk18on:1.87'),
  'mysql-relocated': using('mysql:mysql-connector-java:8.0.33'),
  'javafx-profiles': using('org.openjfx:javafx-controls:21.0.12'),
}

export const ALL_PROJECTS: Record<string, Project> = {
  ...VARIED_PROJECTS,
  'spring-webflux': springBoot(['webflux', 'actuator', 'data-redis']),
  'spring-security': springBoot(['security', 'oauth2-client', 'thymeleaf']),
  'reactor-netty': using('io.projectreactor.netty:reactor-netty-http:1.4.0'),
  'kafka-broker': using('org.apache.kafka:kafka_2.13:4.4.0 -org.rocksdb:*'),
  'hibernate-validator': using('org.hibernate.validator:hibernate-validator:9.2.0.Final'),
  'grpc-services': using('io.grpc:grpc-services:1.85.1', 'com.google.guava:guava:33.8.0-jre'),
  hadoop: using('org.apache.hadoop:hadoop-client:3.5.0'),
  zookeeper: using('org.apache.zookeeper:zookeeper:3.9.6'),
  vertx: using('io.vertx:vertx-web:5.2.3'),
  dropwizard: using('io.dropwizard:dropwizard-core:5.0.2'),
  javalin: using('io.javalin:javalin:7.3.0'),
  aws: using('software.amazon.awssdk:s3:2.59.7'),
  'google-cloud': using('com.google.cloud:google-cloud-storage:2.78.0'),
  azure: using('com.azure:azure-identity:1.18.4'),
  elasticsearch: using('co.elastic.clients:elasticsearch-java:9.5.6'),
  poi: using('org.apache.poi:poi-ooxml:6.0.0'),
  camel: using('org.apache.camel:camel-core:4.22.3'),
  cxf: using('org.apache.cxf:cxf-rt-frontend-jaxws:4.2.4'),
  jersey: using('org.glassfish.jersey.core:jersey-server:4.0.2'),
  quarkus: using('io.quarkus:quarkus-core:3.33.2'),
  micronaut: using('io.micronaut:micronaut-http-server-netty:4.10.15'),
  activemq: using('org.apache.activemq:activemq-broker:6.3.3'),
  migrations: using('org.flywaydb:flyway-core:13.13.0', 'org.liquibase:liquibase-core:4.33.0'),
  redis: using('org.redisson:redisson:4.8.0', 'io.lettuce:lettuce-core:7.9.0.RELEASE'),
  opentelemetry: using('io.opentelemetry:opentelemetry-exporter-otlp:1.68.0'),
  maven: using('org.apache.maven:maven-core:3.10.2'),
  cassandra: using('com.datastax.oss:java-driver-core:4.17.0'),
  ktor: using('io.ktor:ktor-server-netty-jvm:3.6.1'),
  fop: using('org.apache.xmlgraphics:fop:2.12'),
  kubernetes: using('io.fabric8:kubernetes-client:8.0.0'),
  cucumber: using('io.cucumber:cucumber-java:8.1.0'),
  jetty: using('org.eclipse.jetty:jetty-server:12.1.15'),
}
