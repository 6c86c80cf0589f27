/** Maven's archetype plugin finds a deployed archetype in the catalog of a group. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, onTestFinished, test } from 'vitest'
import { startCompany } from '../../node/access/fixture.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'
import { Upstream } from '../../support/fixture/upstream.ts'
import { GROUP, Maven, missingMaven, PLUGIN_CACHE } from './maven.ts'

const VERSION = '3.4.1'
const PLUGIN = `org.apache.maven.plugins:maven-archetype-plugin:${VERSION}`

const PACKAGING = `<build>
  <extensions><extension><groupId>org.apache.maven.archetype</groupId><artifactId>archetype-packaging</artifactId><version>${VERSION}</version></extension></extensions>
  <plugins><plugin><artifactId>maven-archetype-plugin</artifactId><version>${VERSION}</version></plugin></plugins>
</build>`

const UPSTREAM_CATALOG =
  '<archetype-catalog><archetypes><archetype><groupId>org.other</groupId><artifactId>app</artifactId><version>1</version></archetype></archetypes></archetype-catalog>'

const isRequired = process.env['AETHER_REQUIRE_CLIENTS'] === '1'

describe.skipIf(missingMaven() !== undefined && !isRequired)('archetype:generate', () => {
  test('takes the version of a hosted archetype from the catalog', async () => {
    const [{ server, admin }, upstream] = await Promise.all([startCompany(), Upstream.start()])
    onTestFinished(() => Promise.all([server.stop(), upstream.close()]))
    upstream.answer('archetype-catalog.xml', { body: UPSTREAM_CATALOG })
    await admin.ok(`repo add central --url ${upstream.url}`)
    const maven = new Maven(temporaryDirectory(), server.url)
    const login = `<username>ci</username><password>${admin.token}</password>`
    // The plugin reads the catalog of the repository with the id `archetype`, or else Central's.
    const repository = `<id>archetype</id><url>${server.url}/repository/public</url><releases><checksumPolicy>fail</checksumPolicy></releases>`
    const settings = `<settings>
      <servers><server><id>aether</id>${login}</server><server><id>archetype</id>${login}</server></servers>
      <profiles><profile><id>own</id><repositories><repository>${repository}</repository></repositories></profile></profiles>
      <activeProfiles><activeProfile>own</activeProfile></activeProfiles>
    </settings>`
    const template = maven.project({
      'settings.xml': settings,
      'pom.xml': maven.pom({
        artifactId: 'template',
        version: '2.5',
        packaging: 'maven-archetype',
        body: PACKAGING,
      }),
      'src/main/resources/META-INF/maven/archetype-metadata.xml':
        '<archetype-descriptor name="t"/>',
      'src/main/resources/archetype-resources/pom.xml': `<project><artifactId>\${artifactId}</artifactId></project>`,
    })
    const deployed = await maven.mvn(template, ['-s', 'settings.xml', 'deploy'], PLUGIN_CACHE)
    expect(deployed.code, deployed.output).toBe(0)

    const cwd = maven.project({ 'settings.xml': settings })
    const properties = {
      archetypeGroupId: GROUP,
      archetypeArtifactId: 'template',
      groupId: 'com.shop',
      artifactId: 'shop',
    }
    const flags = Object.entries(properties).map(([name, value]) => `-D${name}=${value}`)
    const { code, output } = await maven.mvn(cwd, [
      '-s',
      'settings.xml',
      `${PLUGIN}:generate`,
      ...flags,
    ])
    expect([code, output]).toEqual([
      0,
      expect.stringContaining('template:2.5] found in catalog remote'),
    ])
    expect(readFileSync(join(cwd, 'shop/pom.xml'), 'utf8')).toContain('<artifactId>shop<')
  })
})
