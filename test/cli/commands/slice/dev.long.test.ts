import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { expect, test } from 'vitest'
import { cleanEnvironment } from '../../../support/fixture/environment.ts'
import { freePort } from '../../../support/fixture/port.ts'
import { temporaryDirectory } from '../../fixture.ts'

const PROGRAM = join(import.meta.dirname, '../../../../bin/aether.mjs')
const WAIT = { timeout: 120_000 }

const BLUEPRINT = `[blueprint]
name = "shop"

[slices."com.acme:cart:1.0"]
[slices."com.acme:stock:1.0"]
`

const source = (text: string) => `export default () => new Response('${text}')\n`

test('after a failed upload, the next change to any slice uploads all pending builds', async () => {
  const root = temporaryDirectory()
  const write = (path: string, text: string) => {
    mkdirSync(dirname(join(root, path)), { recursive: true })
    writeFileSync(join(root, path), text)
  }
  const names = ['cart', 'stock']
  for (const name of names) {
    const manifest = { name, version: '1.0', files: ['data.txt'], aether: { group: 'com.acme' } }
    write(`shop/${name}/package.json`, JSON.stringify(manifest))
    write(`shop/${name}/index.mjs`, source('one'))
  }
  write('shop/shop.toml', BLUEPRINT)
  const url = `http://127.0.0.1:${await freePort()}`
  const child = spawn(process.execPath, [PROGRAM, 'slice', 'dev'], {
    cwd: join(root, 'shop'),
    env: { ...cleanEnvironment(), AETHER_SERVER: url, XDG_CONFIG_HOME: root },
  })
  const exited = once(child, 'exit')
  let stderr = ''
  child.stderr.on('data', (bytes) => (stderr += bytes))
  try {
    await expect.poll(() => stderr, WAIT).toContain('data.txt')
    for (const name of names) write(`shop/${name}/data.txt`, '')
    write('shop/cart/index.mjs', source('two'))
    await expect.poll(() => stderr, WAIT).toContain('running after')
  } finally {
    child.kill('SIGINT')
    await exited
  }
})
