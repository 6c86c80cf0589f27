/** Encryption at rest on one node, in this process and on a disk twin. */
import { setImmediate as turn } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { utf8 } from '../../../src/base/bytes.ts'
import { outdatedValues } from '../../../src/cluster/control/encrypted-value.ts'
import { Keyring } from '../../../src/cluster/control/keyring.driver.ts'
import { ControlMachine } from '../../../src/cluster/control/machine.ts'
import { ENCRYPTION_FORMAT, LEVEL } from '../../../src/cluster/feature.ts'
import { openConsensusDirectory } from '../../../src/cluster/membership/consensus-directory.driver.ts'
import { DiskTwin } from '../../support/twin/disk.ts'
import { openTwinStorage } from '../fixture.ts'

const [FIRST, SECOND] = ['1', '2'].map((digit) => utf8(digit.repeat(32)))

let requests = 0

async function open(disk: DiskTwin, current?: Uint8Array, previous?: Uint8Array) {
  const storage = await openTwinStorage(disk)
  const keyring = new Keyring(current && { current, previous })
  const { consensus } = await openConsensusDirectory({
    disk,
    directory: '/data',
    storage,
    cluster: 'test',
    self: 'n1',
    founding: { kind: 'form', founders: new Map([['n1', '']]) },
    meter: { applied() {}, synced() {}, saved() {} },
    keyring,
  }).catch(async (cause) => {
    await storage.close()
    throw cause
  })
  consensus.start({ send() {}, applied() {}, violated() {}, ticked() {}, restMs() {} })
  const { control, machine } = consensus
  await control.execute({ kind: 'announce', node: 'n1', knows: LEVEL })
  await control.execute({ kind: 'enable', upTo: LEVEL })
  const write = (operation) => control.write([operation], { requestId: `r${++requests}` })
  return {
    consensus,
    control,
    machine,
    put: (key: string, value: string) => write({ kind: 'put', key, value }),
    remove: (key: string) => write({ kind: 'delete', key }),
    read: async (key: string) => (await control.get(key)).value,
    /** One command with at most `count` values. */
    encrypt(count = Infinity) {
      const keyId = keyring.currentId
      const values = outdatedValues(machine.state, keyId)
        .slice(0, count)
        .map((it) => ({
          ...it,
          value: keyring.encrypt(keyId, it.key, keyring.decrypt(it.key, it.value)),
        }))
      return control.execute({ kind: 'encrypt', format: ENCRYPTION_FORMAT, keyId, values })
    },
    purge: () =>
      expect
        .poll(() => consensus.purge(machine.encryption.completeSlot), { interval: 5 })
        .toBe(true),
    async close() {
      await consensus.close()
      await storage.close()
    },
  }
}

/** The snapshot and all segments of the log. */
async function stored(disk: DiskTwin): Promise<string> {
  const segments = (await disk.list('/data/consensus/log')).map((name) => `log/${name}`)
  let text = ''
  for (const name of ['snapshot', ...segments]) {
    const file = await disk.open(`/data/consensus/${name}`, 'read')
    const bytes = Buffer.alloc(1_024 * 1_024)
    text += bytes.toString('latin1', 0, await file.read(bytes, 0)).replaceAll('\0', '')
    await file.close()
  }
  return text
}

test('no value stays in the clear, not even a replaced or deleted one, and no revision changes', async () => {
  const disk = new DiskTwin()
  const node = await open(disk, FIRST)
  await node.put('secret/a', 'clear: replaced')
  await node.put('secret/a', 'clear: current')
  await node.put('secret/b', 'clear: deleted')
  await node.remove('secret/b')
  await node.put('cluster/table', 'members')
  const before = [await node.read('secret/a'), node.control.writesAfter(0)]
  expect(await stored(disk)).toContain('clear: deleted')

  await node.encrypt(1)
  expect(node.machine.encryption.completeSlot).toBeUndefined()
  await node.encrypt()
  await node.purge()
  expect([await node.read('secret/a'), node.control.writesAfter(0)]).toEqual(before)
  await node.put('secret/c', 'clear: later')
  expect(await stored(disk)).not.toContain('clear: ')
  expect(await stored(disk)).toContain('members')
  const changes = node.control.watch('secret/', 0)[Symbol.asyncIterator]()
  expect((await changes.next()).value.value).toBe('clear: replaced')
  expect((await node.control.list('secret/')).value.map(({ value }) => value)).toEqual([
    'clear: current',
    'clear: later',
  ])
  await node.close()
})

test('a write in the clear that is ordered after the switch has the encryption completed again', async () => {
  const disk = new DiskTwin()
  const node = await open(disk, FIRST)
  await node.encrypt()
  await node.purge()
  const operations = [{ kind: 'put', key: 'secret/a', value: 'clear: refused' }]
  const preconditions = [{ key: 'secret/a', revision: 77 }]
  await node.control.execute({ kind: 'write', operations, preconditions, requestId: 'late' })
  expect(node.machine.encryption.completeSlot).toBeUndefined()
  await node.encrypt()
  await node.purge()
  expect(await stored(disk)).not.toContain('clear: ')
  await node.close()
})

test('a replica that is restored from a snapshot has the same one as its source', async () => {
  const node = await open(new DiskTwin(), FIRST)
  // Encrypted, these no longer fit into the retained history.
  for (let at = 0; at < 60; at++) await node.put(`large/${at % 3}`, 'v'.repeat(65_536))
  await node.encrypt()
  const copy = new ControlMachine()
  copy.restore(node.machine.snapshot())
  expect(copy.snapshot() === node.machine.snapshot()).toBe(true)
  expect((await node.read('large/0')).value).toHaveLength(65_536)
  await node.close()
})

test('a node without the key, or with another, says so and writes nothing', async () => {
  const disk = new DiskTwin()
  const node = await open(disk, FIRST)
  await node.put('secret/a', 'a')
  await node.encrypt()
  await node.put('secret/b', 'b')
  await node.close()
  const before = await stored(disk)
  await expect(open(disk)).rejects.toThrow(/encrypted with the key \w{12}, but this node has none/)
  await expect(open(disk, SECOND)).rejects.toThrow(/but this node has only \w{12}/)
  expect(await stored(disk)).toBe(before)
})

test('the previous key is needed until the last value has the new one', async () => {
  const disk = new DiskTwin()
  let node = await open(disk, FIRST)
  for (const key of ['a', 'b']) await node.put(key, key)
  await node.encrypt()
  await node.close()
  node = await open(disk, SECOND, FIRST)
  await node.encrypt(1)
  await node.put('c', 'c')
  await node.close()
  await expect(open(disk, SECOND)).rejects.toThrow('encrypted with the key')
  node = await open(disk, SECOND, FIRST)
  await node.encrypt()
  await node.purge()
  await node.close()
  expect(await stored(disk)).not.toContain(new Keyring({ current: FIRST }).currentId)
  node = await open(disk, SECOND)
  expect((await node.control.list('')).value.map(({ value }) => value)).toEqual(['a', 'b', 'c'])
  await node.close()
})

test('a power cut at any step of the purge loses nothing, and the next start finishes it', async () => {
  for (let steps = 0, isDone = false; !isDone; steps++) {
    let left = Infinity
    let cut: DiskTwin | undefined
    const disk = new DiskTwin({
      seed: steps,
      before: () => {
        if (left-- === 0) cut = disk.crash()
      },
    })
    const node = await open(disk, FIRST)
    await node.put('secret/a', 'clear: a')
    await node.encrypt()
    await node.put('secret/b', 'clear: b')
    left = steps
    while (cut === undefined && !isDone) {
      isDone = node.consensus.purge(node.machine.encryption.completeSlot)
      await turn()
    }
    left = Infinity
    const after = cut ?? disk.crash()
    void node.consensus.close().catch(() => {})
    const again = await open(after, FIRST)
    await again.purge()
    expect([await again.read('secret/a'), await again.read('secret/b')]).toMatchObject([
      { value: 'clear: a' },
      { value: 'clear: b' },
    ])
    await again.close()
    expect(await stored(after)).not.toContain('clear: ')
  }
})

test('a value cannot be moved to another control key, and a clear one is never taken for encrypted', () => {
  const keyring = new Keyring({ current: FIRST })
  const encrypted = keyring.encrypt(keyring.currentId, 'a', 'ünïcödé')
  expect(keyring.decrypt('a', encrypted)).toBe('ünïcödé')
  expect(() => keyring.decrypt('b', encrypted)).toThrow('was altered')
  expect(encrypted.isWellFormed()).toBe(false)
})
