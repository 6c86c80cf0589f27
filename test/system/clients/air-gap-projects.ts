/** Two real projects, the changes that developers make to them, and an upstream with their files. */
import { hash } from 'node:crypto'
import { existsSync, globSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { withLock } from '../../support/fixture/port.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'
import { GRADLE_OPTS, JVM_OPTS } from './gradle.ts'
import { run } from './maven.ts'
import { GREETING, pomOf } from './spring.ts'

const STARTER = 'org.springframework.boot:spring-boot-starter'

export const MAVEN_PROJECT = {
  command: ['mvn', '-B', '-q', 'verify'],
  buildFile: 'pom.xml',
  files: {
    'pom.xml': pomOf({
      name: 'app',
      springBoot: '3.4.5',
      dependencies: [`${STARTER}-web`, `${STARTER}-test`, 'org.apache.poi:poi-ooxml:5.2.3'],
    }),
    'src/main/java/com/example/Greeting.java': GREETING,
    'src/test/java/AppTest.java': 'class AppTest { @org.junit.jupiter.api.Test void runs() {} }',
  },
  changes: {
    'a new Spring starter': [
      '</dependencies>',
      '<dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-data-jpa</artifactId></dependency>$&',
    ],
    'a newer library': ['5.2.3', '5.4.0'],
    'a new plugin': [
      '</plugins>',
      `<plugin><groupId>org.jacoco</groupId><artifactId>jacoco-maven-plugin</artifactId><version>0.8.12</version>
        <executions><execution><goals><goal>prepare-agent</goal><goal>report</goal></goals></execution></executions>
      </plugin>$&`,
    ],
    'a newer Spring Boot parent, with a newer Surefire': ['3.4.5', '3.5.6'],
  },
}

export const GRADLE_PROJECT = {
  command: ['gradle-current', '-q', 'installDist'],
  buildFile: 'build.gradle',
  files: {
    'settings.gradle': `pluginManagement { repositories { mavenCentral() } }
      rootProject.name = 'app'`,
    'gradle.properties': `org.gradle.jvmargs=${JVM_OPTS}`,
    'build.gradle': `plugins { id 'application' }
      repositories { mavenCentral() }
      application { mainClass = 'App' }
      dependencies {
        implementation 'com.squareup.okhttp3:okhttp:4.12.0'
        implementation 'com.fasterxml.jackson.core:jackson-databind:2.15.2'
        implementation 'com.fasterxml.jackson.datatype:jackson-datatype-jsr310:2.15.2'
      }`,
    'src/main/java/App.java': 'class App { okhttp3.OkHttpClient client; }',
  },
  changes: {
    'a new plugin': ["id 'application'", "$&; id 'org.springframework.boot' version '3.5.0'"],
    'a Kotlin Multiplatform library': [
      'dependencies {',
      "$&\nimplementation 'io.ktor:ktor-client-core:3.1.3'",
    ],
    // Its platform also raises the other Jackson module.
    'a newer library': ['databind:2.15.2', 'databind:2.18.2'],
  },
}

function write(path: string, content: string | Buffer): void {
  mkdirSync(dirname(path), { recursive: true })
  writeFileSync(path, content)
}

export function createProject({ files }): string {
  const directory = temporaryDirectory()
  for (const [name, text] of Object.entries(files)) write(join(directory, name), text)
  return directory
}

export function applyChange({ buildFile, changes }, name: string, directory: string): void {
  const path = join(directory, buildFile)
  write(path, readFileSync(path, 'utf8').replace(...changes[name]))
}

/**
 * Lets the build tool download what the project needs before and after each change. Resolves with a
 * directory in Maven's layout, which is kept from run to run.
 */
export function downloadFilesOf(project): Promise<string> {
  const cache = join(tmpdir(), 'aether-test-air-gap')
  const repository = join(cache, 'repository')
  const marker = join(cache, hash('sha1', JSON.stringify(project)))
  const [program, ...args] = project.command
  const flags =
    program === 'mvn'
      ? [`-Dmaven.repo.local=${repository}`, 'clean:help', 'install:help', 'deploy:help']
      : ['--no-daemon', '--gradle-user-home', join(cache, 'gradle')]
  return withLock('air-gap-files', async () => {
    if (existsSync(marker)) return repository
    const cwd = createProject(project)
    for (const change of [undefined, ...Object.keys(project.changes)]) {
      if (change !== undefined) applyChange(project, change, cwd)
      const built = await run(program, [...args, ...flags], { cwd, env: { GRADLE_OPTS } })
      if (built.code !== 0) throw new Error(built.output)
    }
    copyGradleCache(join(cache, 'gradle/caches/modules-2/files-2.1'), repository)
    write(marker, '')
    return repository
  })
}

function copyGradleCache(cache: string, repository: string): void {
  for (const file of globSync('*/*/*/*/*', { cwd: cache })) {
    const [group, artifact, version, , name] = file.split('/')
    // The cache has a file under its name in the module metadata, which may differ from its URL.
    const [module] = globSync(join(cache, group, artifact, version, '*/*.module'))
    const variants = module ? JSON.parse(readFileSync(module, 'utf8')).variants : []
    const url = variants.flatMap(({ files = [] }) => files).find((it) => it.name === name)?.url
    const path = join(repository, ...group.split('.'), artifact, version, url ?? name)
    const bytes = readFileSync(join(cache, file))
    write(path, bytes)
    write(`${path}.sha1`, hash('sha1', bytes))
  }
}
