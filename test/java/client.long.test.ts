/** The library in a program that is no slice. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll, describe, expect, test } from 'vitest'
import { VERSION } from '../../src/base/program-version.disk.ts'
import { SHORT_LIVED } from '../support/fixture/jvm.ts'
import { startServer, temporaryDirectory } from '../support/fixture/server.ts'
import { missingMaven, run } from '../system/clients/maven.ts'
import { compile, LIBRARY_JAR } from './fixture.ts'

const isMissing = missingMaven() !== undefined && process.env['AETHER_REQUIRE_CLIENTS'] !== '1'

const CLIENT = `import dev.aether.slice.*;
import java.net.URI;
import java.util.Map;

public class Client {
  public static void main(String[] args) {
    try (var aether = args.length == 0 ? AetherClient.connect() : AetherClient.connect(URI.create(args[0]), args[1])) {
      var wanted = Map.of("artifact", "dev.aether:aether-slice");
      System.out.println(aether.invoker().invoke("artifact-repo", "versions", wanted, Object.class).join());
      System.out.println(aether.artifacts().exists(Artifact.parse("com.acme:none:1")).join());
    }
  }
}`

const directory = temporaryDirectory()

async function client(args: readonly string[], env = {}): Promise<string> {
  const flags = [...SHORT_LIVED, '-cp', `${LIBRARY_JAR}:${directory}`]
  return (await run('java', [...flags, 'Client', ...args], { cwd: directory, env })).output
}

describe.skipIf(isMissing)('a plain client', () => {
  beforeAll(() => {
    writeFileSync(join(directory, 'Client.java'), CLIENT)
    compile(directory, directory)
  })

  test('calls a node with the rights of its token', async () => {
    const { url, token } = await startServer()
    expect(await client([url, token])).toBe(`[${VERSION}]\nfalse\n`)
    expect(await client([url, 'aether_wrong'])).toContain('CallException: artifact-repo.versions')
    expect(await client([])).toMatch(/Exception: .*AETHER_URL/)
  })

  test('takes any certificate from its own node, and from no other', async () => {
    const file = (name: string) => join(import.meta.dirname, '../support/fixture/tls', name)
    const tls = {
      AETHER_TLS_CERTIFICATE: file('localhost.pem'),
      AETHER_TLS_KEY: file('localhost.key'),
    }
    const { port, token } = await startServer({ env: tls })
    const url = `https://127.0.0.1:${port}`
    expect(await client([], { AETHER_URL: url, AETHER_TOKEN: token })).toBe(`[${VERSION}]\nfalse\n`)
    expect(await client([url, token])).toContain('SSLHandshakeException')
  })
})
