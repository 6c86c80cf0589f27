/** The Maven projects of a small company, which are built once and kept from run to run. */
import { hash } from 'node:crypto'
import { existsSync, mkdirSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { withLock } from '../../support/fixture/port.ts'
import { run } from '../../system/clients/maven.ts'
import { kotlinLibrary } from './kotlin-library.ts'

/** What the builds have downloaded. The test's proxy uses it as its upstream. */
export const DOWNLOADS = join(tmpdir(), 'aether-test-company', 'downloads')

const KOTLIN = '2.4.21'
const STDLIB = `org.jetbrains.kotlin:kotlin-stdlib:${KOTLIN}`
const BOOT = 'org.springframework.boot:spring-boot'
const START = 'org.springframework.boot.SpringApplication.run(Main.class, args);'
const YAML = { 'src/main/resources/application.yml': 'greeting: hello\n' }

function idsOf(name: string): string {
  const [group, artifact, version] = name.split(':')
  const ids = `<groupId>${group}</groupId><artifactId>${artifact}</artifactId>`
  return version ? `${ids}<version>${version}</version>` : ids
}

const plugin = (name, goal, configuration = '') => `<plugin>${idsOf(name)}
  <executions><execution><goals><goal>${goal}</goal></goals></execution></executions>
  <configuration>${configuration}</configuration></plugin>`

const dependencies = (names, more = '') =>
  `<dependencies>${names.map((it) => `<dependency>${idsOf(it)}${more}</dependency>`).join('')}</dependencies>`

const managed = (names, more = '') =>
  `<dependencyManagement>${dependencies(names, more)}</dependencyManagement>`

const shade = (more = '') =>
  plugin('org.apache.maven.plugins:maven-shade-plugin:3.5.3', 'shade', more)
const FAT = plugin(`${BOOT}-maven-plugin:2.7.18`, 'repackage')
const KOTLINC = plugin(`org.jetbrains.kotlin:kotlin-maven-plugin:${KOTLIN}`, 'compile')

/** `main` is the body of an application's main method. */
export const APPLICATIONS = {
  orders: {
    plugins: FAT,
    needs: ['com.acme:starter', `${BOOT}-starter:2.6.14`],
    files: YAML,
    main: `${START} new Money().times(2);`,
  },
  catalog: {
    plugins: FAT,
    needs: ['com.acme:starter', `${BOOT}-starter:2.6.14`],
    main: `${START} new Money().cents();`,
  },
  search: {
    plugins: FAT,
    needs: [`${BOOT}-starter:2.7.18`, 'com.google.guava:guava:20.0'],
    files: YAML,
    main: `${START} com.google.common.collect.ImmutableList.of(1);`,
  },
  billing: { needs: ['com.acme:starter'], main: 'new com.acme.starter.Price().times(2);' },
  exports: { needs: ['com.acme:money-json'], main: 'com.acme.json.Json.write(new Money());' },
  reports: {
    needs: ['com.google.guava:guava:20.0', 'org.yaml:snakeyaml:1.33'],
    main: 'com.google.common.base.Objects.toStringHelper(""); new org.yaml.snakeyaml.Yaml().load("a: 1");',
  },
  audit: {
    needs: ['org.slf4j:slf4j-api:1.7.36'],
    main: 'new org.slf4j.event.SubstituteLoggingEvent().getMarker();',
  },
  legacy: {
    needs: ['org.slf4j:jcl-over-slf4j:1.5.11', 'org.slf4j:slf4j-jdk14:1.5.11'],
    main: 'org.apache.commons.logging.LogFactory.getLog("a").info("started");',
  },
  importer: {
    plugins: shade(),
    needs: [
      'com.acme:money',
      'org.yaml:snakeyaml:1.26',
      'com.fasterxml.jackson.core:jackson-core:2.18.1',
    ],
    main: 'new org.yaml.snakeyaml.constructor.SafeConstructor(); new Money().times(2);',
  },
  locks: {
    plugins: shade(),
    needs: ['org.apache.curator:curator-framework:2.7.1'],
    main: 'new org.apache.curator.framework.listen.ListenerContainer<String>().addListener("");',
  },
  agent: {
    plugins: shade(
      '<relocations><relocation><pattern>com.acme.money</pattern></relocation></relocations>',
    ),
    needs: ['com.acme:money'],
    main: 'new Money().times(2);',
  },
  ledger: {
    plugins: KOTLINC,
    needs: ['com.acme:starter', 'com.acme:rules:1.0'],
    files: {
      'src/main/java/Main.kt':
        '@file:JvmName("Main")\npackage com.acme.ledger\nfun main() { com.acme.money.Money() * 2 }',
    },
  },
}

function java(name: string, declaration: string) {
  const text = `${name.replace(/(.*)\./, 'package $1; public class ')} ${declaration}`
  return { [`src/main/java/${name.replaceAll('.', '/')}.java`]: text }
}

/** The modules that are released together. In the next release, `times` takes a `long`. */
function libraries(version: string, factor: string) {
  return {
    money: {
      files: java(
        'com.acme.money.Money',
        `{ public void times(${factor} factor) {} public void cents() {} }`,
      ),
    },
    'money-json': {
      needs: [`com.acme:money:${version}`],
      files: java(
        'com.acme.json.Json',
        '{ public static void write(com.acme.money.Money it) { it.times(1); } }',
      ),
    },
    rules: {
      plugins: KOTLINC,
      needs: [STDLIB],
      files: kotlinLibrary(version === '1.0' ? 'Old' : 'New'),
    },
  }
}

function reactor(version: string, modules): Record<string, string> {
  const parent = idsOf(`com.acme:parent:${version}`)
  const project = (body) => `<project><modelVersion>4.0.0</modelVersion>${body}</project>`
  const files = {
    'pom.xml': project(`${parent}<packaging>pom</packaging>
      <properties><maven.compiler.source>8</maven.compiler.source><maven.compiler.target>8</maven.compiler.target></properties>
      <modules>${Object.keys(modules)
        .map((name) => `<module>${name}</module>`)
        .join('')}</modules>`),
  }
  for (const [name, module] of Object.entries(modules)) {
    const { needs = [], plugins = '', more = '' } = module
    files[`${name}/pom.xml`] = project(`<parent>${parent}</parent><artifactId>${name}</artifactId>
      ${more}${dependencies(needs)}<build><plugins>${plugins}</plugins></build>`)
    for (const [path, text] of Object.entries(module.files ?? {})) files[`${name}/${path}`] = text
  }
  return files
}

/** Returns the reactor's directory. Its release is in `deployed`, and each module has `class-path`. */
async function build(files: Record<string, string>): Promise<string> {
  const cwd = join(dirname(DOWNLOADS), hash('sha1', JSON.stringify(files)))
  if (existsSync(join(cwd, 'finished'))) return cwd
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(cwd, path)), { recursive: true })
    writeFileSync(join(cwd, path), text)
  }
  const args = [
    '-q',
    '-B',
    'deploy',
    'org.apache.maven.plugins:maven-dependency-plugin:3.6.1:build-classpath',
    '-Dmdep.outputFile=class-path',
    '-Dmaven.install.skip',
    '-Dmaven.test.skip',
    // The daemon would outlive the tests.
    '-Dkotlin.compiler.daemon=false',
    `-Dmaven.repo.local=${DOWNLOADS}`,
    `-DaltDeploymentRepository=here::default::file://${cwd}/deployed`,
  ]
  const { code, output } = await run('mvn', args, { cwd })
  if (code !== 0) throw new Error(output)
  writeFileSync(join(cwd, 'finished'), '')
  return cwd
}

export function buildCompany() {
  const own = ['money', 'money-json', 'starter'].map((name) => `com.acme:${name}:1.0`)
  const modules = {
    ...libraries('1.0', 'int'),
    bom: { more: `<packaging>pom</packaging>${managed(own)}` },
    starter: {
      needs: ['com.acme:money:1.0'],
      files: java('com.acme.starter.Price', 'extends com.acme.money.Money {}'),
    },
  }
  const more = managed(['com.acme:bom:1.0'], '<type>pom</type><scope>import</scope>')
  for (const [name, { main, files, ...module }] of Object.entries(APPLICATIONS)) {
    const body = main?.replace('new Money', 'new com.acme.money.Money')
    const source =
      body &&
      java(`com.acme.${name}.Main`, `{ public static void main(String[] args) { ${body} } }`)
    modules[name] = { ...module, more, files: { ...files, ...source } }
  }
  return withLock('company', async () => ({
    released: await build(reactor('1.0', modules)),
    next: await build(reactor('2.0', libraries('2.0', 'long'))),
  }))
}
