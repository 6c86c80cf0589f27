import { expect } from 'vitest'
import { Upstream } from '../../../support/fixture/upstream.ts'
import { pomOf, stemOf, zipOf } from '../../search/on-nodes/fixture.ts'
import { propertiesOf } from '../contents/fixture.ts'
import { fileOf, indexed } from '../osv/fixture.ts'
import { affected, record } from '../osv/osv.ts'

export const TEXT = 'org.lib:text'

const OPTIONAL = `<dependencies>
  <dependency><groupId>org.lib</groupId><artifactId>extra</artifactId><version>1</version><optional>true</optional></dependency>
  <dependency><groupId>org.far</groupId><artifactId>unread</artifactId><version>1</version><optional>true</optional></dependency>
</dependencies>`

/**
 * Adds a proxy, through which builds have read the POM of `text` 1.0, and all of 2.0. That version
 * has a bundled and an optional library, each with an advisory. `com.acme:shop` uses it.
 */
export async function proxyLibraries(node): Promise<Upstream> {
  const upstream = await Upstream.start()
  await node.json('repo', 'add', 'central', '--url', upstream.url)
  const fetchThrough = async (name, ending, body) => {
    upstream.answer(stemOf(name) + ending, { body })
    expect((await node.send('GET', fileOf('public', name, ending))).status).toBe(200)
  }
  const versions = ['1.0', '2.0', '2.1', '3.0-beta1'].map((it) => `<version>${it}</version>`)
  upstream.answer('org/lib/text/maven-metadata.xml', {
    body: `<metadata><groupId>org.lib</groupId><artifactId>text</artifactId><versioning><versions>${versions.join('')}</versions></versioning></metadata>`,
  })
  const pom = pomOf(`${TEXT}:2.0`).replace('<dependencies></dependencies>', OPTIONAL)
  const jar = await zipOf({ ...propertiesOf(`${TEXT}:2.0`), ...propertiesOf('org.in:shaded:1') })
  await fetchThrough(`${TEXT}:1.0`, '.pom', pomOf(`${TEXT}:1.0`))
  await fetchThrough(`${TEXT}:2.0`, '.pom', pom)
  await fetchThrough(`${TEXT}:2.0`, '.jar', jar)
  const bom = pomOf('org.lib:lib-bom:1', { more: '<packaging>pom</packaging>' })
  await fetchThrough('org.lib:lib-bom:1', '.pom', bom)

  const shop = 'com.acme:shop:1'
  await node.send('PUT', fileOf('releases', shop), await zipOf(propertiesOf(shop)))
  await node.send(
    'PUT',
    fileOf('releases', shop, '.pom'),
    pomOf(shop, { needs: [`${TEXT}:2.0`], parent: 'org.lib:lib-bom:1' }),
  )
  await indexed(node)
  await node.load(
    record('X-own', 'MODERATE', [affected(TEXT, 'introduced 0', 'fixed 2.1')]),
    record('X-shaded', 'LOW', [affected('org.in:shaded', 'introduced 0')]),
    record('X-optional', 'CRITICAL', [affected('org.lib:extra', 'introduced 0')]),
  )
  return upstream
}
