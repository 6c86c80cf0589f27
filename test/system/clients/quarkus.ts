import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Maven, run } from './maven.ts'

const QUARKUS = '3.33.2'
/** Quarkus needs a newer Maven than Debian has. */
const MAVEN = '3.9.16'

const EXTENSIONS = ['rest', 'redis-client', 'smallrye-health']

const POM = `<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>com.example</groupId><artifactId>visits</artifactId><version>1.0</version>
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
    ${EXTENSIONS.map((it) => `<dependency><groupId>io.quarkus</groupId><artifactId>quarkus-${it}</artifactId></dependency>`).join('')}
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

/** Builds the uber-jar of a Quarkus service that counts in Redis, and has no settings. It is kept. */
export async function quarkusJar(): Promise<string> {
  const kept = join(tmpdir(), `aether-test-quarkus-${QUARKUS}`)
  const jar = join(kept, 'visits-1.0-runner.jar')
  if (existsSync(jar)) return jar
  mkdirSync(kept, { recursive: true })
  const project = mkdtempSync(join(kept, 'build-'))
  const sources = join(project, 'src/main/java/com/example')
  mkdirSync(sources, { recursive: true })
  writeFileSync(join(project, 'pom.xml'), POM)
  writeFileSync(join(sources, 'Visits.java'), VISITS)
  const { program } = await new Maven(project, 'http://127.0.0.1').fetchMaven(MAVEN)
  const env = { MAVEN_OPTS: '-XX:TieredStopAtLevel=1 -XX:+UseSerialGC' }
  const { code, output } = await run(program, ['-q', '-B', 'package'], { cwd: project, env })
  if (code !== 0) throw new Error(output)
  renameSync(join(project, 'target/visits-1.0-runner.jar'), jar)
  rmSync(project, { recursive: true })
  return jar
}
