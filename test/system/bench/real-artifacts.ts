/** Twenty published artifacts of all shapes, which Maven fetches with their dependencies. */
import { spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

/** `group:artifact:version:extension[:classifier]`. They were chosen before any was compared. */
const NAMES = [
  'co.elastic.apm:elastic-apm-agent:1.26.0:jar',
  'com.github.tomakehurst:wiremock-jre8-standalone:2.31.0:jar',
  'io.hawt:hawtio-default:2.14.0:war',
  'io.swagger:swagger-codegen-cli:2.4.21:jar',
  'io.zipkin:zipkin-server:2.23.2:jar:exec',
  'org.apache.activemq:activemq-web-console:5.16.3:war',
  'org.apache.hadoop:hadoop-client-runtime:3.3.1:jar',
  'org.apache.hive:hive-exec:3.1.2:jar',
  'org.apache.karaf:apache-karaf:4.3.3:tar.gz',
  'org.apache.maven:apache-maven:3.6.3:zip:bin',
  'org.apache.maven:apache-maven:3.8.1:tar.gz:bin',
  'org.apache.tika:tika-app:2.1.0:jar',
  'org.apache.tomcat.embed:tomcat-embed-core:9.0.54:jar',
  'org.apache.tomcat:tomcat:8.5.72:zip',
  'org.apache.tomcat:tomcat:9.0.54:tar.gz',
  'org.eclipse.jetty:jetty-home:9.4.43.v20210629:zip',
  'org.jolokia:jolokia-war:1.7.1:war',
  'org.mock-server:mockserver-netty:5.11.2:jar:jar-with-dependencies',
  'org.openapitools:openapi-generator-cli:5.2.1:jar',
  'org.springframework.boot:spring-boot-cli:2.5.6:jar',
]

/** Maven's local repository, which is kept between runs. */
export const DOWNLOADS = join(tmpdir(), 'aether-real-artifacts')

/** Old POMs name repositories that are long gone, so only the default one is asked. */
const SETTINGS =
  '<settings><mirrors><mirror><id>none</id><mirrorOf>*,!central</mirrorOf>' +
  '<url>file:///nowhere</url></mirror></mirrors></settings>'

const GET = 'org.apache.maven.plugins:maven-dependency-plugin:3.6.1:get'

/** `path` and `pom` lie below `DOWNLOADS`. */
export function realArtifacts(): { gav: string; path: string; pom: string }[] {
  mkdirSync(DOWNLOADS, { recursive: true })
  writeFileSync(join(DOWNLOADS, 'settings.xml'), SETTINGS)
  return NAMES.map((name) => {
    const [groupId, artifactId, version, extension, classifier] = name.split(':')
    const stem = `${groupId.replaceAll('.', '/')}/${artifactId}/${version}/${artifactId}-${version}`
    const path = `${stem}${classifier ? `-${classifier}` : ''}.${extension}`
    const gav = `${groupId}:${artifactId}:${version}`
    if (!existsSync(join(DOWNLOADS, path))) {
      if (!fetchWithMaven(`${gav}:pom`, true))
        console.log(`Some dependencies of ${gav} are not to be had.`)
      if (!fetchWithMaven(name, false)) throw new Error(`Maven cannot fetch ${name}`)
    }
    return { gav, path, pom: `${stem}.pom` }
  })
}

function fetchWithMaven(name: string, isTransitive: boolean): boolean {
  const values = [
    `-Dmaven.repo.local=${DOWNLOADS}`,
    `-Dartifact=${name}`,
    `-Dtransitive=${isTransitive}`,
  ]
  return (
    spawnSync('mvn', ['-q', '-B', '-gs', 'settings.xml', GET, ...values], { cwd: DOWNLOADS })
      .status === 0
  )
}
