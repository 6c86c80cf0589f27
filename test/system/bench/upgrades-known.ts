/** The applications and upgrades with which the comparison was developed. */
export const BOOT = 'org.springframework.boot:spring-boot-starter'

/** Returns a class `Main` that runs `body`, and then exits in spite of other threads. */
export function mainOf(body: string, members = ''): string {
  return `public class Main { ${members}
    public static void main(String[] args) {
      try { ${body} } catch (Throwable error) { error.printStackTrace(); System.exit(1); }
      System.exit(0);
    }
    static void get(Object port) throws Exception {
      var connection = new java.net.URL("http://127.0.0.1:" + port + "/").openConnection();
      connection.setReadTimeout(60000);
      connection.getInputStream().readAllBytes();
    }
  }`
}

export function bootOf(body = '', members = ''): string {
  const start = `var context = org.springframework.boot.SpringApplication.run(
    Main.class, "--server.port=0", "--server.address=127.0.0.1");
    org.slf4j.LoggerFactory.getLogger("main").warn("started", new Exception());`
  return `@org.springframework.boot.autoconfigure.SpringBootApplication ${mainOf(start + body, members)}`
}

export const KNOWN_APPLICATIONS = [
  {
    name: 'log4j',
    parent: `${BOOT}-parent:2.5.6`,
    needs: [BOOT, `${BOOT}-log4j2`],
    excluded: `${BOOT}-logging`,
    source: bootOf(),
  },
  {
    name: 'web',
    parent: `${BOOT}-parent:2.6.14`,
    needs: [`${BOOT}-web`],
    source: `@org.springframework.web.bind.annotation.RestController ${bootOf(
      'get(context.getEnvironment().getProperty("local.server.port"));',
      `@org.springframework.web.bind.annotation.GetMapping("/")
       public Object today() { return java.util.Map.of("day", java.time.LocalDate.now()); }`,
    )}`,
  },
  {
    name: 'tar',
    needs: ['org.apache.commons:commons-compress:1.25.0'],
    source: `import org.apache.commons.compress.archivers.tar.*; ${mainOf(`
      var tar = new TarArchiveOutputStream(new java.io.ByteArrayOutputStream());
      tar.putArchiveEntry(new TarArchiveEntry("a")); tar.closeArchiveEntry(); tar.close();`)}`,
  },
  {
    name: 'text',
    parent: `${BOOT}-parent:2.7.18`,
    needs: [BOOT, 'org.apache.commons:commons-text:1.9'],
    source: bootOf('org.apache.commons.text.StringEscapeUtils.escapeXml11("<");'),
  },
  {
    name: 'vertx',
    needs: ['io.vertx:vertx-core:4.4.1', 'com.fasterxml.jackson.core:jackson-databind:2.14.0'],
    source: mainOf(`
      var json = new com.fasterxml.jackson.databind.ObjectMapper().readTree("[1]").toString();
      get(io.vertx.core.Vertx.vertx().createHttpServer().requestHandler(it -> it.response().end(json))
        .listen(0, "127.0.0.1").toCompletionStage().toCompletableFuture().get().actualPort());`),
  },
  {
    name: 'minio',
    needs: ['io.minio:minio:8.5.17'],
    source: mainOf(`
      io.minio.MinioClient.builder().endpoint("http://127.0.0.1:9").credentials("a", "b").build();`),
  },
]

/** Each of these crashes an application, because the new version needs a newer or absent jar. */
export const CRASHES = {
  log4j: 'org.apache.logging.log4j:log4j-core:2.25.4',
  web: 'ch.qos.logback:logback-classic:1.2.13',
  tar: 'org.apache.commons:commons-compress:1.26.0',
  text: 'org.apache.commons:commons-text:1.11.0',
  vertx: 'com.fasterxml.jackson.core:jackson-databind:2.15.0',
}

export const KNOWN_UPGRADES = [
  ...Object.values(CRASHES),
  // Its OkHttp 5 is a jar without classes, unless the build reads Gradle's metadata.
  'io.minio:minio:8.6.0',
  'org.apache.tomcat.embed:tomcat-embed-core:9.0.110',
  'org.springframework:spring-core:5.3.39',
  'org.springframework:spring-web:5.3.39',
  'org.yaml:snakeyaml:1.33',
  'org.apache.commons:commons-lang3:3.18.0',
  'com.fasterxml.jackson.core:jackson-core:2.18.2',
  'io.netty:netty-handler:4.1.118.Final',
  'io.netty:netty-common:4.1.118.Final',
  'io.vertx:vertx-core:4.5.11',
  `${BOOT}-parent:2.7.18`,
]
