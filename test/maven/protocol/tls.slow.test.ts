import { execFile } from 'node:child_process'
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll, describe, expect, it } from 'vitest'
import { cleanEnvironment } from '../../support/fixture/environment.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'
import { useServer } from './server.ts'

const ROOT = join(import.meta.dirname, '../../..')
const CERTIFICATE = join(ROOT, 'test/support/fixture/tls/localhost.pem')

/** As an operator has it: settings and certificate in the directory where the node is started. */
function directoryOfOperator(): string {
  const directory = temporaryDirectory()
  for (const kind of ['pem', 'key']) {
    copyFileSync(
      join(ROOT, `test/support/fixture/tls/localhost.${kind}`),
      join(directory, `tls.${kind}`),
    )
  }
  const settings = 'tls_certificate = "tls.pem"\ntls_key = "tls.key"\n'
  writeFileSync(join(directory, 'aether.toml'), settings)
  return directory
}

describe('a node whose aether.toml names a certificate', () => {
  const cwd = directoryOfOperator()
  const { server } = useServer({ cwd })
  let url: string
  beforeAll(() => {
    url = `https://localhost:${server.port}`
    writeFileSync(join(cwd, 'app.txt'), 'the bytes of app')
  })

  /** Runs the command line as a user does, who trusts the certificate or does not. */
  function aether(args: readonly string[], trusted = true) {
    const trust = trusted ? { NODE_EXTRA_CA_CERTS: CERTIFICATE } : {}
    const env = { ...cleanEnvironment(), ...trust }
    return new Promise<{ error: unknown; stdout: string; stderr: string }>((resolve) => {
      const command = [join(ROOT, 'bin/aether.mjs'), ...args]
      execFile(process.execPath, command, { cwd, env }, (error, stdout, stderr) =>
        resolve({ error, stdout, stderr }),
      )
    })
  }

  it('shows an address and snippets for https', () => {
    expect(server.output.stdout).toContain(`is up at https://127.0.0.1:${server.port}\n`)
    expect(server.output.stdout).not.toMatch(/http:|allowInsecureProtocol/)
  })

  it('takes a file and gives it back to clients that trust the certificate', async () => {
    const name = ['--group', 'org.tls', '--artifact', 'app', '--version', '1.0']
    const deployed = await aether(['deploy', 'app.txt', ...name, '--server', url])
    expect(deployed).toMatchObject({ error: null, stdout: expect.stringContaining(url) })
    const resolved = await aether(['resolve', 'org.tls:app:1.0@txt', '--server', url])
    expect(resolved).toMatchObject({ error: null })
    expect(readFileSync(join(cwd, 'app-1.0.txt'), 'utf8')).toBe('the bytes of app')
  })

  it('tells others what they lack', async () => {
    const versions = ['versions', 'org.tls:app', '--server']
    expect((await aether([...versions, url], false)).stderr).toContain('NODE_EXTRA_CA_CERTS')
    const plain = await aether([...versions, url.replace('https:', 'http:')])
    expect(plain.stderr).toContain('If the server uses TLS, use https://')
  })
})
