import { cachedJar } from './cached-jar.ts'
import { Maven, run } from './maven.ts'

const QUARKUS = '3.33.2'
/** Quarkus needs a newer Maven than Debian has. */
const MAVEN = '3.9.16'

const pomOf = (
  name: string,
  extensions: readonly string[],
) => `<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>com.example</groupId><artifactId>${name}</artifactId><version>1.0</version>
  <properties>
    <maven.compiler.release>17</maven.compiler.release>
    <quarkus.package.jar.type>uber-jar</quarkus.package.jar.type>
    <quarkus.analytics.disabled>true</quarkus.analytics.disabled>
  </properties>
  <dependencyManagement><dependencies><dependency>
    <groupId>io.quarkus</groupId><artifactId>quarkus-bom</artifactId><version>${QUARKUS}</version>
    <type>pom</type><scope>import</scope>
  </dependency></dependencies></dependencyManagement>
  <dependencies>
    ${extensions.map((it) => `<dependency><groupId>io.quarkus</groupId><artifactId>quarkus-${it}</artifactId></dependency>`).join('')}
  </dependencies>
  <build><plugins><plugin>
    <groupId>io.quarkus</groupId><artifactId>quarkus-maven-plugin</artifactId><version>${QUARKUS}</version>
    <executions><execution><goals><goal>build</goal></goals></execution></executions>
  </plugin></plugins></build>
</project>`

const VISITS = `package com.example;

import io.quarkus.redis.datasource.RedisDataSource;
import jakarta.inject.Inject;
import jakarta.ws.rs.GET;
import jakarta.ws.rs.Path;

@Path("/")
public class Visits {
  @Inject RedisDataSource redis;

  @GET
  @Path("count/{name}")
  public String count(@jakarta.ws.rs.PathParam("name") String name) {
    return "" + redis.value(Long.class).incr(name);
  }
}
`

const VISITS_EXTENSIONS = ['rest', 'redis-client', 'smallrye-health']
const VISITS_SOURCES = { 'src/main/java/com/example/Visits.java': VISITS }

/** The files of that service, by path. */
export const QUARKUS_PROJECT = { 'pom.xml': pomOf('visits', VISITS_EXTENSIONS), ...VISITS_SOURCES }

/** Builds the uber-jar of a Quarkus service that counts in Redis, and has no settings. It is kept. */
export function quarkusJar(): Promise<string> {
  return buildQuarkus('visits', VISITS_EXTENSIONS, VISITS_SOURCES)
}

export function buildQuarkus(
  name: string,
  extensions: readonly string[],
  sources: Readonly<Record<string, string>>,
): Promise<string> {
  const files = { 'pom.xml': pomOf(name, extensions), ...sources }
  return cachedJar(`${name}-1.0-runner.jar`, files, async (cwd) => {
    const { program } = await new Maven(cwd, 'http://127.0.0.1').fetchMaven(MAVEN)
    return run(program, ['-q', '-B', 'package'], { cwd })
  })
}
