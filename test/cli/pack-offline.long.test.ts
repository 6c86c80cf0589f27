import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { temporaryDirectory } from './fixture.ts'

const SCRIPT = resolve('scripts/pack-offline.ts')
const PLATFORM = `${process.platform}-${process.arch}`

/** What every system has, and no Node. */
const TOOLS = ['sh', 'readlink']

test('the archive runs where there is nothing but a shell', { timeout: 180_000 }, async () => {
  const home = temporaryDirectory()
  const options = { cwd: home, encoding: 'utf8' } as const
  const archive = execFileSync(process.execPath, [SCRIPT, PLATFORM], options).trim()
  execFileSync('tar', ['xf', archive], options)
  const [name = ''] = /^aether-[\d.]+/.exec(archive) ?? []
  const readme = readFileSync(join(home, name, 'README.md'), 'utf8')
  const linked = [...readme.matchAll(/\]\((?!https?:)([^)#]+)/g)].map(([, file]) => file)
  expect(linked).toContain('docs/README.md')
  expect(linked.filter((file) => !existsSync(join(home, name, file)))).toEqual([])
  const sbom = JSON.parse(readFileSync(join(home, name, 'dist/sbom/aether.cdx.json'), 'utf8'))
  const nodeVersion = execFileSync(join(home, name, 'node/bin/node'), ['--version'], options)
  expect(sbom.components[0]).toMatchObject({ name: 'node', version: nodeVersion.trim().slice(1) })
  for (const tool of TOOLS) {
    const found = execFileSync('sh', ['-c', `command -v ${tool}`], options).trim()
    symlinkSync(found, join(home, tool))
  }
  // A link, as somebody makes it who updates by changing it.
  symlinkSync(name, join(home, 'current'))
  symlinkSync('current/bin/aether', join(home, 'aether'))
  const env = { PATH: home, HOME: home, AETHER_STOP_DELAY_SECONDS: '0' }
  const flags = ['start', '--json', '--port', '0', '--data', 'data']
  const node = spawn(join(home, 'aether'), flags, {
    cwd: home,
    env,
    stdio: ['ignore', 'pipe', 'ignore'],
  })
  onTestFinished(() => void node.kill('SIGKILL'))
  const [started] = await once(node.stdout, 'data')
  const { url, token } = JSON.parse(String(started))
  const aether = (...args: readonly string[]) =>
    execFileSync(join(home, 'aether'), args, {
      ...options,
      env: { ...env, AETHER_SERVER: url, AETHER_TOKEN: token },
    })
  writeFileSync(join(home, 'notes.txt'), 'what was deployed')
  aether('deploy', 'notes.txt', '--group', 'com.acme', '--artifact', 'notes', '--version', '1.0')
  expect(aether('resolve', 'com.acme:notes:txt:1.0', '-o', '-')).toBe('what was deployed')
  node.kill('SIGTERM')
  expect(await once(node, 'exit')).toEqual([0, null])
})
