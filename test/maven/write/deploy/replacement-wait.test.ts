import { hash } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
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

/** Begins an upload, whose bytes arrive one by one, whenever `send` is called. */
async function beginSlowUpload(path: string) {
  const { readable, writable } = new TransformStream()
  const writer = writable.getWriter()
  const { deployer, store } = startNode()
  const changes = vi.spyOn(store, 'changeFile')
  const stored = (await deployer.begin(requestFor(path))).value.receive(readable)
  return {
    async send() {
      await writer.write(Buffer.from('x'))
      // A stamp is written in the background, on a disk in memory.
      await sleep(5)
      await Promise.all(changes.mock.results.map(({ value }) => value))
    },
    end: () => writer.close().then(() => stored),
  }
}

test.each([
  [JAR, SOURCES],
  ['com.acme/app/1.0/jars/app.jar', 'com.acme/app/1.0/zips/app.zip'],
])('a slow upload on another node keeps %s from a second job', async (path, slowPath) => {
  await put(path, 'first')
  const slow = await beginSlowUpload(slowPath)
  expect(await put(path, 'second', { meanwhile: slow.send })).toEqual(['exists', WAIT_MS_MAX])
  expect(await put(path, 'third', { meanwhile: slow.send })).toEqual(['exists', WAIT_MS_MAX])
  // The upload stalls, so its deploy counts as dead.
  expect((await put(path, 'fourth'))[0]).toBe('replaced')
  await slow.end()
})

test.each([false, true])(
  'a repeated deploy does not wait for its own parallel upload; after a new file: %s',
  async (addsFile) => {
    await put(JAR, 'dead')
    nowMs += QUIET_MS
    if (addsFile) await put(JAVADOC, 'second')
    const slow = await beginSlowUpload(SOURCES)
    const [outcome, waitedMs] = await put(JAR, 'second', { meanwhile: slow.send })
    expect(outcome).toBe('replaced')
    expect(waitedMs).toBeLessThanOrEqual(QUIET_MS)
    await slow.end()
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
  ['com.acme/app/1.0/jars/app.jar', QUIET_MS],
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
