import { hash } from 'node:crypto'
import { expect, test } from 'vitest'
import { AetherError } from '../../../src/base/fault.ts'
import { fileLookupMethod } from '../../../src/maven/admin/file-lookup.ts'
import { parseLayout } from '../../../src/maven/model/layout.ts'
import { recordKeyOf } from '../../../src/maven/store/partition-key.ts'
import { bodyKey } from '../../../src/maven/store/record.ts'
import { isBodyLost } from '../../../src/maven/write/deploy/redeploy-repair.ts'
import { createPrincipal } from '../../../src/slice/index.ts'
import { large, openLifecycle, unwrap } from '../lifecycle-fixture.ts'

const JAR = { partitionKey: 'r/com/acme/app', path: 'com/acme/app/1.0/app-1.0.jar' }

async function openWithJar() {
  const opened = await openLifecycle()
  await opened.put(JAR.path, 'small')
  const method = fileLookupMethod(() => ({ ...opened, keepsHistory: async () => true }))
  const permissions = [{ action: 'administer' }]
  const principal = createPrincipal({ name: 'alice', isAnonymous: false, permissions })
  async function lookUp() {
    const files = [{ repository: 'r', path: JAR.path }]
    const found = await method.invoke({ files }, { principal })
    return found.ok ? found.value.sha1s[0] : found.error.kind
  }
  return { ...opened, lookUp }
}

/** Makes every read of the jar's bytes end with `failure`. */
function failBodyReads({ artifacts }, failure) {
  const get = artifacts.get.bind(artifacts)
  artifacts.peek = () => undefined
  artifacts.get = (key, sortKey) => (sortKey === bodyKey(JAR.path) ? failure() : get(key, sortKey))
}

test('a small file without its bytes is missing until it is deployed again', async () => {
  const { store, put, lookUp } = await openWithJar()
  const deletion = { kind: 'delete', sortKey: bodyKey(JAR.path) }
  unwrap(await store.write(store.artifacts, JAR.partitionKey, [deletion]))
  expect(await lookUp()).toBe(null)
  await put(JAR.path, 'small')
  expect(await lookUp()).toBe(hash('sha1', 'small'))
})

test('a small file with damaged bytes is missing', async () => {
  const { store, lookUp } = await openWithJar()
  failBodyReads(store, () => Promise.reject(new AetherError('data-damaged', 'damaged', '')))
  expect(await lookUp()).toBe(null)
})

test('a failed read is an error, and does not report the file as missing', async () => {
  const { store, lookUp } = await openWithJar()
  failBodyReads(store, async () => ({ ok: false, error: { kind: 'unavailable', reason: 'down' } }))
  expect(await lookUp()).toBe('unavailable')
  failBodyReads(store, () => Promise.reject(new AetherError('disk-failed', 'EIO', '')))
  await expect(lookUp()).rejects.toMatchObject({ code: 'disk-failed' })
})

test.each([
  ['small', 'other bytes'],
  ['large', large('a')],
])('a file that a %s file has replaced concurrently is not lost', async (_size, bytes) => {
  const { store, put } = await openLifecycle()
  const path = 'notes/readme.txt'
  const key = recordKeyOf('r', parseLayout(path))
  await put(path, 'small')
  const before = unwrap(await store.file(key))
  expect(await put(path, bytes)).toBe('replaced')
  expect(unwrap(await isBodyLost(store, key, before))).toBe(false)
})
