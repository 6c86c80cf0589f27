/** One endpoint as two Maven projects: a slice in a thin jar, and Spring Boot in a fat one. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { VERSION } from '../../../src/base/program-version.disk.ts'
import { javaProjectFiles } from '../../../src/cli/commands/slice/java-template.ts'

export type Contender = 'slice' | 'spring'

/** Writes the project whose `POST /<name>` answers an order with its item and `mark`. */
export function writeProject(folder: string, name: Contender, serverUrl: string, mark: number) {
  const pom = javaProjectFiles({ name, version: VERSION, serverUrl })['pom.xml']
  const files =
    name === 'slice'
      ? { 'pom.xml': pom, 'src/main/java/org/example/SliceSlice.java': slice(mark) }
      : { 'pom.xml': springPom(serverUrl), 'src/main/java/org/example/Orders.java': spring(mark) }
  for (const [file, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, file)), { recursive: true })
    writeFileSync(join(folder, file), text)
  }
}

const RECORDS = `record Order(String item) {}
  record Placed(String item, int mark) {}`

const slice = (mark: number) => `package org.example;
import dev.aether.slice.*;
public class SliceSlice implements Slice {
  ${RECORDS}
  public void start(SliceContext context) {
    context.http().register(Route.post("/slice").handler(this::place).binding(Order.class));
  }
  Placed place(Order order) { return new Placed(order.item(), ${mark}); }
}`

const spring = (mark: number) => `package org.example;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.web.bind.annotation.*;
@SpringBootApplication
@RestController
public class Orders {
  ${RECORDS}
  public static void main(String[] args) { SpringApplication.run(Orders.class, args); }
  @PostMapping({"/", "/spring"})
  Placed place(@RequestBody Order order) { return new Placed(order.item(), ${mark}); }
}`

const springPom = (serverUrl: string) => `<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-parent</artifactId>
    <version>3.5.16</version><relativePath/>
  </parent>
  <groupId>org.example</groupId><artifactId>spring</artifactId><version>1.0.0-SNAPSHOT</version>
  <dependencies><dependency>
    <groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-web</artifactId>
  </dependency></dependencies>
  <build><plugins><plugin>
    <groupId>org.springframework.boot</groupId><artifactId>spring-boot-maven-plugin</artifactId>
  </plugin></plugins></build>
  <distributionManagement><snapshotRepository>
    <id>aether</id><url>${serverUrl}/repository/snapshots</url>
  </snapshotRepository></distributionManagement>
</project>`
