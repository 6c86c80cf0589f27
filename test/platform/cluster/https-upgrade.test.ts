/** A cluster of 0.9.0 gets ACME and its routers' own address in a rolling upgrade. */
import { appendFileSync, chmodSync, rmSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { PATIENCE, visit } from '../../node/acme/fixture.ts'
import { isPebbleMissing, startPebble } from '../../support/fixture/pebble.ts'
import { freePort, loopbackAddress } from '../../support/fixture/port.ts'
import { unpackReleasedProgram } from '../../support/fixture/released.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'
import { NODES, Site } from './site.ts'

const BLUEPRINT = `requires = ["http-routing"]
  [slices]
  "com.acme:web:1" = 1
  [routing]
  "shop.test/*" = "web"`

test.skipIf(isPebbleMissing)(
  'nothing is ordered before every node and router has ACME',
  async () => {
    const programs = temporaryDirectory()
    chmodSync(programs, 0o755)
    const released = unpackReleasedProgram('0.9.0', programs)
    for (const id of NODES) symlinkSync(released, join(programs, id))
    const site = new Site()
    await site.start(NODES, (id) => join(programs, id, 'bin/aether.mjs'))
    onTestFinished(() => site.close())
    await site.store('web', '1', 'export default () => new Response("hello")')
    expect(await site.apply('shop', BLUEPRINT)).toMatchObject({ exitCode: 0 })
    expect(await site.run(['route', 'list'])).toMatchObject({ exitCode: 0 })

    const host = await loopbackAddress()
    const httpPort = Number(new URL(site.router('n2')).port)
    const pebble = await startPebble({ address: host, httpPort })
    vi.stubEnv('NODE_EXTRA_CA_CERTS', pebble.apiCertificate)
    const httpsPorts = []
    const upgrade = async (id, { hasSettings }) => {
      const node = site.arena.node(id)
      await node.stop()
      rmSync(join(programs, id))
      symlinkSync(join(import.meta.dirname, '../../..'), join(programs, id))
      if (hasSettings) {
        httpsPorts.push(await freePort())
        const settings = `host = "${host}"
        https_port = ${httpsPorts.at(-1)}
        acme = true
        acme_directory = "${pebble.directory}"`
        appendFileSync(node.config, settings)
      }
      await site.restore()
    }
    const obstacle = async () => {
      const { stdout } = await site.run(['route', 'list', '--json'])
      return JSON.parse(stdout).certificates[0].obstacle.kind
    }

    await upgrade('n1', { hasSettings: true })
    await expect.poll(obstacle, PATIENCE).toBe('old-node')
    await upgrade('n2', { hasSettings: true })
    await upgrade('n3', { hasSettings: false })
    await expect.poll(obstacle, PATIENCE).toBe('old-router')
    expect(await site.run(['infra', 'upgrade', 'http-routing'])).toMatchObject({ exitCode: 0 })
    await expect.poll(obstacle, PATIENCE).toBe('settings')
    expect(pebble.log.requests).toBe(0)

    // The runners are still those of 0.9.0.
    await upgrade('n3', { hasSettings: true })
    for (const port of httpsPorts) {
      const page = () => visit('shop.test', { host, port, ca: pebble.root })
      await expect.poll(page, PATIENCE).toMatchObject({ body: 'hello' })
    }
    expect(pebble.log.orders).toBe(1)
  },
)
