import { spawnSync } from 'node:child_process'
import { hash, randomBytes } from 'node:crypto'
import { cpSync, readdirSync, readFileSync, statSync, truncateSync, writeFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { beforeAll, expect, onTestFinished, test } from 'vitest'
import { describeLosses } from '../../../../src/cli/commands/salvage/losses.ts'
import { cleanEnvironment } from '../../../support/fixture/environment.ts'
import { startServer, temporaryDirectory } from '../../../support/fixture/server.ts'

const LAUNCHER = fileURLToPath(new URL('../../../../bin/aether.mjs', import.meta.url))

/** The bytes of each file by its path: in turn inside LevelDB, in a value file, and a chunk. */
const FILES = new Map(
  Array.from({ length: 60 }, (_, at) => [
    `releases/com/acme/app${at}/1.0/app${at}-1.0.jar`,
    randomBytes([200, 5_000, 70_000][at % 3]),
  ]),
)

let intact: string
let token: string

function put(server, path: string) {
  const headers = { Authorization: `Bearer ${server.token ?? token}` }
  return fetch(`${server.url}/repository/${path}`, {
    method: 'PUT',
    headers,
    body: FILES.get(path),
  })
}

/** Half of the files are in a table of LevelDB, the others in its log. */
beforeAll(async () => {
  for (const paths of [[...FILES.keys()].slice(0, 30), [...FILES.keys()].slice(30)]) {
    const server = await startServer({ data: intact })
    intact = server.data
    token ??= server.token
    for (const path of paths) expect((await put(server, path)).status).toBe(201)
    await server.stop()
  }
})

function aether(...args: string[]) {
  const options = { env: cleanEnvironment(), cwd: temporaryDirectory(), encoding: 'utf8' } as const
  return spawnSync(process.execPath, [LAUNCHER, ...args], options)
}

function filesIn(directory: string): string[] {
  const paths = readdirSync(directory, { recursive: true }).map((name) => `${directory}/${name}`)
  return paths.filter((path) => statSync(path).isFile()).sort()
}

/** Salvages a copy of the data, in which `damage` has changed the largest file that matches. */
function salvage(file: RegExp, damage: (path: string) => void) {
  const [from, to] = [`${temporaryDirectory()}/data`, `${temporaryDirectory()}/new`]
  cpSync(intact, from, { recursive: true })
  const matching = filesIn(from).filter((path) => file.test(path))
  damage(matching.sort((a, b) => statSync(b).size - statSync(a).size)[0])
  const digests = () => filesIn(from).map((path) => [path, hash('sha256', readFileSync(path))])
  const before = digests()
  const { status, stdout, stderr } = aether('salvage', to, '--data', from, '--json')
  expect(status, stderr).toBe(0)
  expect(digests()).toEqual(before)
  return JSON.parse(stdout)
}

function zeroSector(path: string, sector = Math.floor(statSync(path).size / 8_192)): void {
  writeFileSync(path, readFileSync(path).fill(0, 4_096 * sector, 4_096 * (sector + 1)))
}

/** The files that a node on the copy does not serve. It is whole once they are deployed again. */
async function missingOn({ to, intactFiles }): Promise<string[]> {
  const server = await startServer({ data: to })
  const missing = async () => {
    const paths = []
    for (const [path, bytes] of FILES) {
      const body = await fetch(`${server.url}/repository/${path}`)
        .then((response) => response.bytes())
        .catch(() => Buffer.of())
      if (!bytes.equals(body)) paths.push(path)
    }
    return paths.sort()
  }
  const lost = await missing()
  expect(intactFiles).toBeGreaterThanOrEqual(FILES.size - lost.length)
  for (const path of lost) expect((await put(server, path)).ok, path).toBe(true)
  expect(await missing()).toEqual([])
  const verified = aether('verify', '--server', server.url, '--token', server.token ?? token)
  expect(verified.status, verified.stdout + verified.stderr).toBe(0)
  await server.stop()
  return lost
}

test('an intact directory is copied whole', async () => {
  const report = salvage(/./, () => {})
  expect(report).toMatchObject({
    lostFiles: [],
    lostOthers: [],
    outdated: [],
    lostWrites: 0,
    unreadable: [],
  })
  expect(readFileSync(`${report.to}/salvage-report.txt`, 'utf8')).toContain(
    describeLosses(report, Number.POSITIVE_INFINITY),
  )
  expect(await missingOn(report)).toEqual([])
})

test('a bad sector in a table loses the files that are listed, and no others', async () => {
  const report = salvage(/\.ldb$/, (path) => zeroSector(path, 1))
  expect(report.unreadable).toHaveLength(1)
  // The sector may also hold the record of a service that the node has stored itself.
  const lostFiles = report.lostFiles.filter((path) => !path.startsWith('infra/'))
  expect(lostFiles.length).toBeGreaterThan(0)
  expect(await missingOn(report)).toEqual(lostFiles)
})

const CHUNK = new RegExp(hash('sha256', [...FILES.values()][2]))

/** Where one of these files begins. The node stores its own services among them, at any time. */
function offsetOfFile(path: string, indexes: readonly number[]): number {
  const [stored, files] = [readFileSync(path), [...FILES.values()]]
  const offsets = indexes.map((index) => stored.indexOf(files[index].subarray(0, 16)))
  return offsets.find((offset) => offset >= 0) ?? expect.unreachable(`none is in ${path}`)
}

test.each([
  [/\/values\//, (path) => zeroSector(path, Math.ceil(offsetOfFile(path, [16, 46]) / 4_096))],
  [CHUNK, zeroSector],
])('so does one in %s', async (file, damage) => {
  const report = salvage(file, damage)
  const lostFiles = report.lostFiles.filter((path) => FILES.has(path))
  expect(lostFiles.length).toBeGreaterThan(0)
  expect(await missingOn(report)).toEqual(lostFiles)
})

test('a node whose log is cut off names the command, which counts the lost writes', async () => {
  const report = salvage(/engine\/\d+\.log$/, (path) =>
    truncateSync(path, offsetOfFile(path, [45, 48])),
  )
  await expect(startServer({ data: report.from })).rejects.toThrow(/damaged.*aether salvage/s)
  const lost = await missingOn(report)
  expect(lost.length).toBeGreaterThan(0)
  expect(report.lostWrites).toBeGreaterThanOrEqual(lost.length)
})

test.each([
  ['earlier', /0\.segment$/, (path) => zeroSector(path, 4)],
  ['lost', /consensus\/snapshot$/, (path) => truncateSync(path, 5)],
])('all files outlive a control state that is %s', async (control, file, damage) => {
  const report = salvage(file, damage)
  expect(report.control).toBe(control)
  expect(await missingOn(report)).toEqual([])
})

test('refuses a running node, and a target that is in use or inside the directory', async () => {
  const used = temporaryDirectory()
  writeFileSync(`${used}/notes`, '')
  expect(aether('salvage', used, '--data', intact).stderr).toMatch(
    new RegExp(`aether: ${used} .*empty`),
  )
  expect(aether('salvage', `${intact}/new`, '--data', intact).stderr).toMatch(
    new RegExp(`aether: ${intact}/new .*inside`),
  )
  const server = await startServer()
  const refused = aether('salvage', `${used}/new`, '--data', server.data)
  expect([refused.status, refused.stderr]).toEqual([
    1,
    expect.stringContaining(`aether stop --data ${server.data}`),
  ])
  await server.stop()
})

test('refuses while the services of a node that has ended hold their ports', async () => {
  const server = await startServer()
  onTestFinished(() => void aether('stop', '--data', server.data))
  const blueprint = `${temporaryDirectory()}/shop.toml`
  writeFileSync(blueprint, '[blueprint]\nname = "shop"\nrequires = ["files"]\n[slices]\n')
  const admin = ['--server', server.url, '--token', server.token]
  expect(aether('infra', 'install', 'files', ...admin).status).toBe(0)
  expect(aether('blueprint', 'apply', blueprint, ...admin).status).toBe(0)
  await server.kill()
  const to = `${temporaryDirectory()}/new`
  const refused = aether('salvage', to, '--data', server.data)
  expect(refused.stderr).toContain(`aether stop --data ${server.data}`)
  expect(refused.status).toBe(1)
  expect(aether('stop', '--data', server.data).status).toBe(0)
  expect(aether('salvage', to, '--data', server.data).status).toBe(0)
})
