import { chmodSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { aether } from '../cli/fixture.ts'
import { startServer, temporaryDirectory } from '../support/fixture/server.ts'
import { missingMaven } from '../system/clients/maven.ts'
import { compile, sliceFiles } from './fixture.ts'

const isMissing = missingMaven() !== undefined && process.env['AETHER_REQUIRE_CLIENTS'] !== '1'

/** Stands for the address of a network interface: its text is not that of a loopback address. */
const HOST = '::ffff:127.0.0.1'

const BLUEPRINT = `[blueprint]
name = "java"
min_healthy_time = 0

[slices."com.acme:probe:1.0"]
memory = "192MB"
`

test.skipIf(isMissing)(
  'a Java slice reports metrics to a node that is bound to one address',
  async () => {
    const directory = temporaryDirectory()
    chmodSync(directory, 0o755)
    const classes = join(directory, 'classes')
    compile(join(import.meta.dirname, 'slices'), classes)
    const { url, token } = await startServer({ data: join(directory, 'data'), host: HOST })
    const headers = { Authorization: `Bearer ${token}` }
    const files = await sliceFiles('probe', classes, 'Slice-Class: ProbeSlice')
    for (const [extension, body] of Object.entries(files)) {
      const path = `/repository/releases/com/acme/probe/1.0/probe-1.0.${extension}`
      expect((await fetch(url + path, { method: 'PUT', headers, body })).status).toBe(201)
    }
    writeFileSync(join(directory, 'java.toml'), BLUEPRINT)
    const env = { AETHER_SERVER: url, AETHER_TOKEN: token }
    const applied = await aether(['blueprint', 'apply', 'java.toml'], { env, cwd: directory })
    expect(applied, applied.stderr).toMatchObject({ exitCode: 0 })

    await fetch(`${url}/api/v1/call/java/probe/echo`, { method: 'POST', headers, body: '1' })
    const metrics = async () => (await fetch(`${url}/metrics`, { headers })).text()
    await expect.poll(metrics).toMatch(/^probe_calls_total{method="echo"/m)
  },
)
