/** Real nodes of this version and of the previous release that miss more writes than a log retains. */
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { hex } from '../../../src/base/bytes.ts'
import { isTombstone } from '../../../src/cluster/map/entry.ts'
import { partitionRange, tryParseEntryKey } from '../../../src/cluster/map/key.ts'
import { RECORDS_RETAINED } from '../../../src/cluster/map/replica/index.ts'
import { localDisk } from '../../../src/storage/disk.ts'
import { openLevelStore } from '../../../src/storage/level.disk.ts'
import { openStorage } from '../../../src/storage/storage.disk.ts'
import { ClusterFixture, sendRequest } from '../../support/fixture/cluster.ts'
import { PREVIOUS_RELEASE, unpackReleasedProgram } from '../../support/fixture/released.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'

const CURRENT = join(import.meta.dirname, '../../..')
const ARTIFACT = 'releases/com/acme/app'

test.each([{ older: ['n1', 'n2'] }, { older: ['n3'] }, { older: [] }])(
  'n3 catches up on deploys and deletes, with $older of the previous release',
  async ({ older }) => {
    const directory = temporaryDirectory()
    const released = unpackReleasedProgram(PREVIOUS_RELEASE, directory)
    const launcher = (id: string) => join(older.includes(id) ? released : CURRENT, 'bin/aether.mjs')
    const cluster = await ClusterFixture.found(['n1', 'n2', 'n3'], { directory, launcher })
    onTestFinished(() => cluster.close())
    const nodes = [...cluster.nodes.values()]
    await Promise.all(nodes.map((node) => node.start().then(() => node.ready(90_000))))
    await cluster.authorize()
    const send = async (method: string, path: string, body?: string) => {
      const url = `${cluster.node('n1').origin}/repository/${ARTIFACT}/${path}`
      const answer = await sendRequest(url, {
        method,
        body,
        headers: cluster.credentials,
        timeoutMs: 30_000,
      })
      expect(answer.status, answer.body).toBeLessThan(300)
    }
    const deploy = (version: number) =>
      send('PUT', `${version}/app-${version}.jar`, `jar ${version}`)
    for (let version = 0; version < 10; version++) await deploy(version)
    await cluster.node('n3').stop()
    await send('DELETE', '3/app-3.jar')
    for (let version = 10; version < 20 + RECORDS_RETAINED; version++) await deploy(version)
    await cluster.node('n3').start()
    await cluster.node('n3').ready(90_000)
    // Acknowledged only when n3 has it, and everything before it.
    await cluster.node('n2').stop()
    await deploy(1_000)
    await cluster.close()

    const [first, third] = [await entriesOf(nodes[0].data), await entriesOf(nodes[2].data)]
    expect(first.length).toBeGreaterThan(RECORDS_RETAINED)
    expect(third).toEqual(first)
  },
)

/** The live entries of the artifact; a purge may be under way when the nodes end. */
async function entriesOf(directory: string): Promise<string[]> {
  const storage = await openStorage({ disk: localDisk, directory, openStore: openLevelStore })
  const range = { gte: partitionRange(0).start, lt: partitionRange(2_047).end, limit: 100_000 }
  const found = await storage.engine.scan(range).finally(() => storage.close())
  return found
    .filter(
      ({ key, value }) => tryParseEntryKey(key).partitionKey === ARTIFACT && !isTombstone(value),
    )
    .map(({ key, value }) => `${hex(key)} ${hex(value)}`)
}
