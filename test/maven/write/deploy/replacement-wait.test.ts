import { hash } from 'node:crypto'
import { afterEach, beforeEach, expect, test } from 'vitest'
import {
  POLL_MS,
  QUIET_MS,
  WAIT_MS_MAX,
} from '../../../../src/maven/write/deploy/replacement-wait.ts'
import { deployerNamed, openRepository } from '../../fixture.ts'
import { metadataNaming } from '../../protocol/client.ts'

const JAR = 'com/acme/app/1.0/app-1.0.jar'
const SOURCES = 'com/acme/app/1.0/app-1.0-sources.jar'
const JAVADOC = 'com/acme/app/1.0/app-1.0-javadoc.jar'
const METADATA = 'com/acme/app/maven-metadata.xml'

let opened: Awaited<ReturnType<typeof openRepository>>
let nowMs: number

beforeEach(async () => {
  opened = await openRepository('any')
  nowMs = Date.UTC(2024, 0, 2)
})
afterEach(() => opened.close())

/** Starts a node whose clock is off by `skewMs`. `meanwhile` runs in each pause of an upload. */
function startNode({ skewMs = 0, meanwhile = (_waitedMs: number): unknown => undefined } = {}) {
  const startMs = nowMs
  const sleep = async (ms: number) => {
    nowMs += ms
    await meanwhile(nowMs - startMs)
  }
  return opened.startCore({ clock: { nowMs: () => nowMs + skewMs }, runtime: { sleep } })
}

const requestFor = (path) => ({ repository: opened.repository, path, actor: deployerNamed('ci') })
const bodyOf = (text: string) => ReadableStream.from([Buffer.from(text)])

/** Resolves with the outcome of an upload, and the time that it waited. */
async function put(path: string, text: string, { isAbandoned, ...node } = {}) {
  const startMs = nowMs
  const upload = await startNode(node).deployer.begin({ ...requestFor(path), isAbandoned })
  const stored = upload.ok ? await upload.value.receive(bodyOf(text)) : upload
  return [stored.value?.outcome ?? stored.error.kind, nowMs - startMs]
}

test.each([0, 4_000, -60_000])(
  'a live deploy keeps its files from a node %i ms ahead',
  async (skewMs) => {
    await put(JAR, 'first')
    const meanwhile = async (waitedMs: number) => {
      if (waitedMs === 7_500) await put(SOURCES, 'first')
      if (waitedMs === 15_000) await put(METADATA, metadataNaming('1.0'))
    }
    expect(await put(JAR, 'second', { skewMs, meanwhile })).toEqual(['exists', 15_000])
    expect(await put(JAR, 'first')).toEqual(['unchanged', 0])
  },
)

test('a version that stays busy rejects a replacement at the time limit', async () => {
  await put(JAR, 'first')
  const meanwhile = (ms) => ms % 5_000 === 0 && put(JAR.replace('.jar', `-p${ms}.jar`), 'part')
  expect(await put(JAR, 'second', { meanwhile })).toEqual(['exists', WAIT_MS_MAX])
})

test.each([0, -60_000])('a repeated deploy waits once on a node %i ms ahead', async (skewMs) => {
  for (const path of [JAR, SOURCES, JAVADOC]) await put(path, 'dead')
  for (const run of ['second', 'third']) {
    expect(await put(JAR, run, { skewMs })).toEqual(['replaced', QUIET_MS])
    nowMs += 100
    expect(await put(SOURCES, run, { skewMs })).toEqual(['replaced', 0])
    expect(await put(JAVADOC, run)).toEqual(['replaced', 0])
  }
})

test('of two repetitions that wait together, one wins', async () => {
  await put(JAR, 'dead')
  expect(await put(JAR, 'second', { meanwhile: () => put(JAR, 'third') })).toContain('exists')
  expect(await put(JAR, 'third')).toEqual(['unchanged', 0])
})

test('a late checksum of the dead deploy does not fail its repetition', async () => {
  await put(JAR, 'dead')
  const meanwhile = (ms) => ms === POLL_MS && put(`${JAR}.sha1`, hash('sha1', 'dead'))
  expect(await put(JAR, 'second', { meanwhile })).toEqual(['replaced', QUIET_MS])
})

test('the files of a form share one wait', async () => {
  const { deployer } = startNode()
  const files = []
  for (const path of [JAR, SOURCES, JAVADOC]) {
    await put(path, 'dead')
    const { value: content } = await deployer.receiveBody(bodyOf('second'))
    files.push({ request: requestFor(path), content })
  }
  const startMs = nowMs
  expect((await deployer.storeAll(files)).value).toHaveLength(3)
  expect(nowMs - startMs).toBe(QUIET_MS)
})

test('a client that leaves during the wait replaces nothing', async () => {
  await put(JAR, 'first')
  expect(await put(JAR, 'second', { isAbandoned: () => true })).toEqual(['interrupted', POLL_MS])
  expect(await put(JAR, 'first')).toEqual(['unchanged', 0])
})

test.each([
  ['com/acme/tool_2.12_1.0/1.3/tool-1.3.jar', QUIET_MS],
  ['site/index.html', 0],
])('replacing %s waits %i ms', async (path, waitMs) => {
  await put(path, 'first')
  expect(await put(path, 'second')).toEqual(['replaced', waitMs])
})

test('neither a hidden file nor that of a long quiet version waits', async () => {
  await put(JAR, 'damaged')
  await put(`${JAR}.sha1`, hash('sha1', 'first'))
  expect(await put(JAR, 'first')).toEqual(['replaced', 0])
  nowMs += 15_000
  await put('com/acme/app/1.0.1/app-1.0.1.jar', 'another version')
  expect(await put(JAR, 'second')).toEqual(['replaced', 0])
})
