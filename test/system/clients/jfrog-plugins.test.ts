/** JFrog's real build plugins deploy to the URLs below `/artifactory/`. */
import { dirname, join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { type Actor, startCompany } from '../../node/access/fixture.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'
import { gradle } from './gradle.ts'
import { GROUP, GROUP_PATH, isInstalled, Maven, missingMaven, PLUGIN_CACHE } from './maven.ts'

const isRequired = process.env['AETHER_REQUIRE_CLIENTS'] === '1'
const isMissing = missingMaven() !== undefined || !isInstalled('which', 'gradle-current')

describe.skipIf(isMissing && !isRequired)("JFrog's plugin", () => {
  const directory = temporaryDirectory()
  const maven = new Maven(directory, '')
  let company: Awaited<ReturnType<typeof startCompany>>
  let ci: Actor

  beforeAll(async () => {
    company = await startCompany()
    ci = await company.admin.createToken('ci --role deploy')
  })
  afterAll(() => company?.server.stop())

  async function expectDeployed(artifactId: string, version: string, extensions: string[]) {
    const artifact = `public/${GROUP_PATH}/${artifactId}`
    const { text } = await ci.get(`${artifact}/maven-metadata.xml`)
    expect(text).toContain(`<version>${version}</version>`)
    for (const extension of extensions) {
      const path = `${artifact}/${version}/${artifactId}-${version}.${extension}`
      expect(await ci.status(path), path).toBe(200)
    }
  }

  function deployWithMaven(artifactId: string, version: string, publishBuildInfo = false) {
    const body = `<build><plugins><plugin>
      <groupId>org.jfrog.buildinfo</groupId><artifactId>artifactory-maven-plugin</artifactId><version>3.7.0</version>
      <executions><execution><goals><goal>publish</goal></goals><configuration><publisher>
        <contextUrl>${ci.url}/artifactory</contextUrl><username>ci</username><password>${ci.token}</password>
        <repoKey>releases</repoKey><snapshotRepoKey>snapshots</snapshotRepoKey>
        <publishBuildInfo>${publishBuildInfo}</publishBuildInfo>
      </publisher></configuration></execution></executions>
    </plugin></plugins></build>`
    const project = maven.project({
      'pom.xml': maven.pom({ artifactId, version, url: ci.url, body }),
    })
    return maven.mvn(project, ['deploy'], PLUGIN_CACHE)
  }

  test('for Maven deploys a SNAPSHOT', async () => {
    const { code, output } = await deployWithMaven('frog', '2.0-SNAPSHOT')
    expect(code, output).toBe(0)
    await expectDeployed('frog', '2.0-SNAPSHOT', ['jar', 'pom'])
  })

  test('for Maven stores a whole release, and is told to switch off build info', async () => {
    const { code, output } = await deployWithMaven('toad', '1.0', true)
    expect([code, output]).toEqual([1, expect.stringContaining('publishBuildInfo')])
    await expectDeployed('toad', '1.0', ['jar', 'pom'])
  })

  test('for Gradle deploys a release', async () => {
    const jars = await maven.fetchLibraries([
      'org.jfrog.buildinfo:build-info-extractor-gradle:6.0.4',
    ])
    const project = maven.project({
      'settings.gradle': "rootProject.name = 'newt'",
      'build.gradle': `buildscript { dependencies { classpath fileTree('${dirname(jars)}') } }
        apply plugin: 'java-library'
        apply plugin: 'maven-publish'
        apply plugin: 'com.jfrog.artifactory'
        group = '${GROUP}'
        version = '1.0'
        publishing { publications { library(MavenPublication) { from components.java } } }
        artifactory {
          publish {
            contextUrl = '${ci.url}/artifactory'
            repository { repoKey = 'releases'; username = 'ci'; password = '${ci.token}' }
            defaults { publications 'library' }
            publishBuildInfo = false
          }
        }`,
    })
    const home = join(directory, 'gradle')
    const { code, output } = await gradle(project, 'artifactoryPublish', home, 'gradle-current')
    expect(code, output).toBe(0)
    await expectDeployed('newt', '1.0', ['jar', 'pom', 'module'])
  })
})
