/** The README's `aether run shop.jar`, with a jar as Maven builds it for Spring Boot. */
import { chmodSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { aether } from '../cli/fixture.ts'
import { freePort } from '../support/fixture/port.ts'
import { startServer, temporaryDirectory } from '../support/fixture/server.ts'
import { missingMaven } from '../system/clients/maven.ts'
import { springBootJar } from '../system/clients/spring.ts'

const isRequired = process.env['AETHER_REQUIRE_CLIENTS'] === '1'

test.skipIf(missingMaven() !== undefined && !isRequired)(
  'a Spring Boot jar runs with one command, and answers at the address that is printed',
  { timeout: 900_000 },
  async () => {
    const jar = await springBootJar()
    const cwd = temporaryDirectory()
    chmodSync(cwd, 0o755)
    writeFileSync(join(cwd, 'aether.toml'), `[routing]\nport = ${await freePort()}\n`)
    const server = await startServer({ data: join(cwd, 'data'), cwd })
    const env = { AETHER_SERVER: server.url, AETHER_TOKEN: server.token }
    onTestFinished(() => aether(['stop'], { env }))
    const ran = await aether(['run', jar, '--start-timeout', '10m'], { env, cwd })
    expect(ran.exitCode, ran.stderr).toBe(0)
    const [address] = /http:\S+\/greeting\//.exec(ran.stdout)
    expect(await (await fetch(address)).text()).toBe('hello from 1.0')
    expect((await aether(['logs', 'greeting'], { env })).stdout).toContain('Started Greeting')
  },
)
