import { expect } from 'vitest'
import { pomOf } from '../../maven/dependencies/poms.ts'
import type { Actor } from '../../node/access/fixture.ts'

/**
 * Deploys `com.acme:split:1-SNAPSHOT` in three jobs. Two deploy all of it, the first with the
 * classifier `linux`. The third adds only a classifier, as `deploy-file` does.
 */
export async function deploySplitSnapshot(actor: Actor): Promise<void> {
  const put = async (name, body) => {
    const { status } = await actor.send('PUT', `snapshots/com/acme/split/1-SNAPSHOT/${name}`, body)
    expect(status).toBeLessThan(300)
  }
  const emptyZip = `PK\x05\x06${'\0'.repeat(18)}`
  for (const build of ['20240101.100000-1', '20240101.100200-2']) {
    await put(`split-1-${build}.jar`, emptyZip)
    await put(`split-1-${build}.pom`, pomOf('com.acme:split:1-SNAPSHOT', {}))
  }
  await put('split-1-20240101.100000-1-linux.jar', emptyZip)
  await put('split-1-20240101.100500-3-windows.jar', emptyZip)
  const build = '<timestamp>20240101.100500</timestamp><buildNumber>3</buildNumber>'
  await put(
    'maven-metadata.xml',
    `<metadata><versioning><snapshot>${build}</snapshot></versioning></metadata>`,
  )
}
