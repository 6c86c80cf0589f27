import { expect } from 'vitest'
import { pomOf } from '../../maven/dependencies/poms.ts'
import type { Actor } from '../../node/access/fixture.ts'

/** Deploys `com.acme:split:1-SNAPSHOT`, and adds the classifier `linux` as `deploy-file` does. */
export async function deploySplitSnapshot(actor: Actor): Promise<void> {
  const put = async (name, body) => {
    const { status } = await actor.send('PUT', `snapshots/com/acme/split/1-SNAPSHOT/${name}`, body)
    expect(status).toBeLessThan(300)
  }
  const emptyZip = `PK\x05\x06${'\0'.repeat(18)}`
  await put('split-1-20240101.100000-1.jar', emptyZip)
  await put('split-1-20240101.100000-1.pom', pomOf('com.acme:split:1-SNAPSHOT', {}))
  await put('split-1-20240101.100500-2-linux.jar', emptyZip)
  const build = '<timestamp>20240101.100500</timestamp><buildNumber>2</buildNumber>'
  await put(
    'maven-metadata.xml',
    `<metadata><versioning><snapshot>${build}</snapshot></versioning></metadata>`,
  )
}
