/** The old program that `npm run test:fetch` builds. */
import { execFileSync } from 'node:child_process'
import { mkdirSync, readdirSync, readFileSync, realpathSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { dirname, join } from 'node:path'
import { describe, expect, onTestFinished, test } from 'vitest'
import { buildRelease } from '../../support/fixture/release-build.ts'
import {
  findRelease,
  PREVIOUS_RELEASE,
  unpackReleasedProgram,
} from '../../support/fixture/released.ts'
import { startServer, temporaryDirectory } from '../../support/fixture/server.ts'

test('the previous release serves what is deployed to it', async () => {
  const version = PREVIOUS_RELEASE
  const launcher = join(unpackReleasedProgram(version, temporaryDirectory()), 'bin/aether.mjs')
  expect(`${execFileSync(process.execPath, [launcher, '--version'])}`).toContain(version)
  const server = await startServer({ launcher })
  onTestFinished(() => server.stop())
  const url = `${server.url}/repository/releases/com/acme/lib/1/lib-1.txt`
  const headers = { authorization: `Bearer ${server.token}` }
  await fetch(url, { method: 'PUT', headers, body: version })
  expect(await (await fetch(url, { headers })).text()).toBe(version)
})

test('the previous release runs with its own storage and serialization packages', () => {
  const root = realpathSync(unpackReleasedProgram(PREVIOUS_RELEASE, temporaryDirectory()))
  const read = (path) => JSON.parse(readFileSync(join(root, path), 'utf8'))
  const { components } = read('dist/sbom/aether.cdx.json')
  const importers = {
    level: 'dist/cli/main.js',
    msgpackr: 'dist/cli/main.js',
    'classic-level': 'node_modules/level/index.js',
  }
  for (const [name, importer] of Object.entries(importers)) {
    const folder = `node_modules/${name}/`
    const { resolve } = createRequire(realpathSync(join(root, importer)))
    expect(resolve(name)).toContain(join(root, folder))
    const released = components.find((component) => component.name === name)
    expect(read(`${folder}package.json`).version).toBe(released.version)
  }
})

describe('a clone without the commit', () => {
  const SOURCE = 'lib/java/pom.xml'
  const LIBRARY = 'lib/maven/aether-slice-0.9.0.jar'

  function build(archives?: string) {
    const cache = temporaryDirectory()
    const sources = { repository: temporaryDirectory(), archives }
    return { cache, done: buildRelease(findRelease('0.9.0'), sources, join(cache, 'program')) }
  }

  function folderWithArchiveOf(...files: string[]): string {
    const folder = temporaryDirectory()
    for (const file of ['package.json', ...files]) {
      const path = join(folder, 'old/package', file)
      mkdirSync(dirname(path), { recursive: true })
      writeFileSync(path, '{}')
    }
    execFileSync('tar', ['-czf', 'aether-0.9.0.tgz', 'package'], { cwd: join(folder, 'old') })
    return folder
  }

  test('is told how to get the release', async () => {
    await expect(build().done).rejects.toThrow(/git fetch --unshallow.*RELEASE_ARCHIVES/)
  })

  test('takes the release from a folder of archives', async () => {
    const { cache, done } = build(folderWithArchiveOf(SOURCE, LIBRARY))
    await done
    expect(readdirSync(cache, { recursive: true })).toContain(`program/${LIBRARY}`)
  })

  test('keeps no program that lacks its Java library', async () => {
    const { cache, done } = build(folderWithArchiveOf(SOURCE))
    await expect(done).rejects.toThrow('JDK 17')
    expect(readdirSync(cache)).toEqual([])
  })
})
